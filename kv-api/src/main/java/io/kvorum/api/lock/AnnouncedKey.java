// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.lock;

import io.kvorum.api.DiskFullException;
import io.kvorum.api.Guard;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.OutcomeUnknownException;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.internal.lock.LeaseStep;
import io.kvorum.api.internal.lock.StepResult;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** One value of a user's key that lives as long as its lease. A new value is a new entry. */
final class AnnouncedKey extends Entry {

  /** This many of the longest keys fit into a transaction. */
  private static final int CHECKED_AT_ONCE = 500;

  /** Completes when the value is written for the first time. */
  final CompletableFuture<Void> written = new CompletableFuture<>();

  private final MapEntryBytes bytes;
  private final Map<ByteBuffer, AnnouncedKey> newest;
  private final long begun = System.nanoTime();
  private @Nullable AnnouncedKey predecessor;
  private boolean isWritten;
  private boolean isChecking;

  /**
   * @param newest the lease's most recently started entry for each key
   */
  AnnouncedKey(LeaseRenewer renewer, MapEntryBytes bytes, Map<ByteBuffer, AnnouncedKey> newest) {
    super(renewer, renewer.nextId());
    this.bytes = bytes;
    this.newest = newest;
  }

  private ByteBuffer key() {
    return ByteBuffer.wrap(bytes.key());
  }

  void start() {
    predecessor = newest.put(key(), this);
    var _ = left.thenRun(() -> renewer.run(this::forget));
    if (predecessor == null) {
      renewer.send(this);
    } else { // in the order of the calls
      predecessor.isReplaced = true;
      var _ = predecessor.written.whenComplete((done, why) -> renewer.send(this));
    }
  }

  /* If this entry was never written, the earlier value stays announced. */
  private void forget() {
    AnnouncedKey earlier = predecessor;
    while (earlier != null && earlier.isLeaving) {
      earlier = earlier.predecessor;
    }
    if (newest.remove(key(), this) && earlier != null) {
      newest.put(key(), earlier);
      earlier.isReplaced = false;
    }
  }

  @Override
  KeyRange keys() {
    return KeyRange.only(bytes.key());
  }

  @Override
  @Nullable Guard guard() {
    return bytes.guard();
  }

  @Override
  LeaseStep stay() {
    return new LeaseStep.Announce(id, bytes.key(), bytes.value(), !isWritten);
  }

  @Override
  LeaseStep leave() {
    return new LeaseStep.Withdraw(id, bytes.key(), bytes.value());
  }

  @Override
  void answered(StepResult result, Validity validity) {
    if (result.kind() != StepResult.Kind.DONE) {
      renewer.leave(this); // the guard failed, or another program has written
    } else if (!isWritten) {
      isWritten = true;
      for (AnnouncedKey old = predecessor; old != null; old = old.predecessor) {
        renewer.remove(old);
      }
      predecessor = null;
      written.complete(null);
    }
  }

  @Override
  void failed(RuntimeException why) {
    if (!isWritten
        && (!renewer.mayPass(why)
            || why instanceof DiskFullException
            || renewer.isTimedOut(begun))) {
      giveUp(why);
    }
  }

  private void giveUp(RuntimeException why) {
    var _ = left.thenRun(() -> written.completeExceptionally(why));
    renewer.leave(this);
  }

  @Override
  void tick() {
    if (!isWritten && renewer.isTimedOut(begun)) {
      String why = "the store did not answer in time";
      written.completeExceptionally(
          isUnderWay || mayBeStored
              ? new OutcomeUnknownException(
                  why + "; the announcement may have been stored, and is being withdrawn",
                  renewer.trouble())
              : new UnavailableException(why, renewer.trouble()));
      renewer.leave(this);
    }
  }

  /**
   * No renewal checks the announced keys, so a read finds out whether another program has changed
   * them.
   *
   * @param entries of one group
   */
  static void check(LeaseRenewer renewer, List<Entry> entries) {
    List<AnnouncedKey> due = new ArrayList<>();
    for (Entry entry : entries) {
      if (entry instanceof AnnouncedKey one
          && one.isAttached
          && !one.isSending
          && !one.isChecking
          && !one.isLeaving) {
        due.add(one);
      }
    }
    for (int from = 0; from < due.size(); from += CHECKED_AT_ONCE) {
      List<AnnouncedKey> some = due.subList(from, Math.min(due.size(), from + CHECKED_AT_ONCE));
      some.forEach(one -> one.isChecking = true);
      List<byte[]> keys = some.stream().map(one -> one.bytes.key()).toList();
      CompletableFuture<?> _ =
          LeaseRenewer.caught(() -> renewer.kv.transactAsync(tx -> tx.getAll(keys)))
              .whenComplete((found, error) -> renewer.run(() -> checked(some, found)));
    }
  }

  /* After a failed read, the next period reads again. */
  private static void checked(List<AnnouncedKey> entries, @Nullable List<KeyValue> found) {
    entries.forEach(one -> one.isChecking = false);
    if (found != null) {
      Map<ByteBuffer, KeyValue> stored = new HashMap<>();
      found.forEach(entry -> stored.put(ByteBuffer.wrap(entry.key()), entry));
      entries.forEach(one -> one.found(stored.get(one.key())));
    }
  }

  private void found(@Nullable KeyValue stored) {
    boolean differs =
        stored == null || stored.isLarge() || !Arrays.equals(stored.value(), bytes.value());
    if (differs && newest.get(key()) == this) {
      renewer.send(this);
    }
  }

  @Override
  void close() {
    if (isWritten) {
      renewer.leave(this);
    } else {
      giveUp(Lease.closed());
    }
  }
}
