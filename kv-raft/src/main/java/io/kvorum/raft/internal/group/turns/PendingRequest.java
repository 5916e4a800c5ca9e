// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.turns;

import io.kvorum.api.KeyRange;
import io.kvorum.api.Mutation;
import io.kvorum.api.Update;
import io.kvorum.fsm.wire.TransactionRequest;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A request in the {@link Tail}. A write that cannot conflict is a blind transaction here. */
public final class PendingRequest {

  static final long NOT_COMMITTED = Long.MAX_VALUE;

  /** What a key costs in memory, beside its bytes. */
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
  final CompletableFuture<Boolean> ended = new CompletableFuture<>();

  /** Of the changed keys, and of the other keys that it has read or assumed. */
  final int[] changedHashes;

  final int[] readHashes;

  /** A Bloom filter of the changed keys. */
  private final long filter;

  private volatile boolean isTaken;

  // guarded by the tail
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
    this.changedHashes = changes.keySet().stream().mapToInt(Arrays::hashCode).toArray();
    this.readHashes =
        Stream.concat(
                transaction.readKeys().stream(), transaction.assumed().stream().map(Mutation::key))
            .filter(key -> !changes.containsKey(key))
            .mapToInt(Arrays::hashCode)
            .toArray();
    long bits = 0;
    for (int hash : changedHashes) {
      bits |= bitsOf(hash);
    }
    this.filter = bits;
  }

  static long bytesOf(TransactionRequest transaction) {
    long bytes = 0;
    for (KeyRange range : transaction.readRanges()) {
      bytes += KEY_OVERHEAD + lengthOf(range.start()) + lengthOf(range.end());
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

  private static int lengthOf(byte @Nullable [] bound) {
    return bound == null ? 0 : bound.length;
  }

  static long bitsOf(byte[] key) {
    return bitsOf(Arrays.hashCode(key));
  }

  private static long bitsOf(int hash) {
    int mixed = hash * 0x9E3779B9;
    return 1L << (mixed >>> 26) | 1L << (mixed >>> 20);
  }

  /**
   * Null if the request leaves the key alone.
   *
   * @param bits {@link #bitsOf(byte[])} the key
   */
  @Nullable Change changeOf(byte[] key, long bits) {
    return (filter & bits) == bits ? changes.get(key) : null;
  }

  boolean isBlind() {
    return transaction.startTs() == TransactionRequest.BLIND;
  }

  /** The snapshot that it has read; {@link TransactionRequest#BLIND} if it has read none. */
  long startTs() {
    return transaction.startTs();
  }

  /** One of the keys that it changes; there must be one. */
  byte[] firstKey() {
    return changes.firstKey();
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

  /** Completes, and never fails, when its outcome can be read or the tail has dropped it. */
  CompletableFuture<Boolean> ended() {
    return ended.copy();
  }
}
