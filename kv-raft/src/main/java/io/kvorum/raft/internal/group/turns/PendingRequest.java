// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.turns;

import io.kvorum.api.KeyRange;
import io.kvorum.api.Mutation;
import io.kvorum.api.Update;
import io.kvorum.api.internal.range.Ranges;
import io.kvorum.fsm.wire.TransactionRequest;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** A request in the {@link Tail}. A write that cannot conflict is a blind transaction here. */
public final class PendingRequest {

  static final long NOT_COMMITTED = Long.MAX_VALUE;

  static final long NOWHERE = -1;

  /** What a request and a key cost in memory, beside their bytes. */
  private static final long REQUEST_OVERHEAD = 256;

  private static final int KEY_OVERHEAD = 64;

  /** So a stream of readers cannot hold a write back. */
  private static final int MAX_OVERTAKEN = 16;

  enum Kind {
    WRITE,
    ONE_PHASE,
    /** A prepare that commits at once. */
    DECISION,
    /** Its writes take effect with a later {@link #COMMIT}. */
    PREPARE,
    COMMIT
  }

  /** A session with a sequence number, or the id of a transaction over several groups. */
  record RequestName(Kind kind, long high, long low) {}

  /**
   * The last write of a key, and the updates that the log applies after it.
   *
   * @param write null: the updates meet the earlier value
   */
  record Change(@Nullable Mutation write, List<Update> updates) {}

  final RequestName id;
  final TransactionRequest transaction;
  final long bytes;

  /** Whether only the store can tell that it takes effect. */
  final boolean isConditional;

  final NavigableMap<byte[], Change> changes = new TreeMap<>(Arrays::compareUnsigned);
  final CompletableFuture<Boolean> proposed = new CompletableFuture<>();

  /** Completes, and never fails, when its outcome can be read or the tail has dropped it. */
  final CompletableFuture<Boolean> ended = new CompletableFuture<>();

  // of the owner of the pipeline
  private @Nullable Predicate<byte[]> checked;
  private boolean isTaken;
  long place = NOWHERE;
  long shownAt = NOWHERE; // the place of its writes in the tree
  long index; // of its entry, once a follower has appended it
  long commitTs = NOT_COMMITTED;
  boolean isDoomed;
  int overtaken; // by so many later requests
  @Nullable RequestName passed; // the first of the requests that it has overtaken

  PendingRequest(RequestName id, TransactionRequest transaction) {
    this.id = id;
    this.transaction = transaction;
    this.bytes = bytesOf(transaction);
    this.isConditional = transaction.updates().stream().anyMatch(one -> !one.kind().isNumeric());
    for (Mutation write : transaction.mutations()) {
      changes.put(write.key(), new Change(write, new ArrayList<>()));
    }
    for (Update update : transaction.updates()) {
      changes
          .computeIfAbsent(update.key(), key -> new Change(null, new ArrayList<>()))
          .updates()
          .add(update);
    }
  }

  static long bytesOf(TransactionRequest transaction) {
    // A copy is as long as its source, and only the store has that.
    long bytes = REQUEST_OVERHEAD + (transaction.copies().isEmpty() ? 0 : Tail.MAX_REQUEST_BYTES);
    for (KeyRange range : transaction.readRanges()) {
      bytes += KEY_OVERHEAD + Ranges.bytesOf(range);
    }
    for (Mutation write : transaction.assumed()) {
      bytes += KEY_OVERHEAD + TailView.size(write);
    }
    for (Mutation write : transaction.mutations()) {
      bytes += KEY_OVERHEAD + TailView.size(write);
    }
    for (Update update : transaction.updates()) {
      bytes += KEY_OVERHEAD + update.key().length + update.value().length;
    }
    for (byte[] key : transaction.readKeys()) {
      bytes += KEY_OVERHEAD + key.length;
    }
    return bytes;
  }

  /** Tells the keys whose change would defeat it. The result keeps none of its values. */
  Predicate<byte[]> checkedKeys() {
    if (checked == null) {
      Set<byte[]> keys = new TreeSet<>(Arrays::compareUnsigned);
      keys.addAll(transaction.readKeys());
      transaction.mutations().forEach(write -> keys.add(write.key()));
      List<KeyRange> ranges = transaction.readRanges();
      checked = key -> keys.contains(key) || ranges.stream().anyMatch(one -> one.contains(key));
    }
    return checked;
  }

  boolean changesOneOf(Predicate<byte[]> keys) {
    return changes.keySet().stream().anyMatch(keys);
  }

  /** Whether its writes will probably take effect, or have. */
  boolean isLive() {
    return !isDoomed && id.kind() != Kind.PREPARE && (!isConditional || commitTs != NOT_COMMITTED);
  }

  boolean isBlind() {
    return transaction.startTs() == TransactionRequest.BLIND;
  }

  /** The snapshot that it has read; {@link TransactionRequest#BLIND} if it has read none. */
  long startTs() {
    return transaction.startTs();
  }

  /** The leader has put it into an entry, which is on its way to the followers. */
  public void proposed() {
    proposed.complete(true);
  }

  /** The leader has closed the entry that will carry it. */
  public void taken() {
    isTaken = true;
  }

  /** Whether it is probably still in the leader's queue. Before a commit, its keys are locked. */
  boolean mayBeOvertaken() {
    boolean waits = !isTaken && index == 0 && commitTs == NOT_COMMITTED;
    return waits && id.kind() != Kind.COMMIT && overtaken < MAX_OVERTAKEN;
  }

  /** Once it is admitted: whether it is to stand before an earlier request in the queue. */
  public boolean overtakes() {
    return passed != null;
  }

  /** Whether that is this one. */
  public boolean overtakes(@Nullable PendingRequest earlier) {
    return earlier != null && earlier.id.equals(passed);
  }
}
