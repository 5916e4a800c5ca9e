// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.lock;

import io.kvorum.api.DiskFullException;
import io.kvorum.api.Guard;
import io.kvorum.api.KeyRange;
import io.kvorum.api.LargeValueException;
import io.kvorum.api.OutcomeUnknownException;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.internal.LeaseStep;
import io.kvorum.api.internal.StepResult;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** One value of a user's key that lives as long as its lease. A new value is a new entry. */
final class AnnouncedKey extends Entry {

  /** Completes when the value is written for the first time. */
  final CompletableFuture<Void> written = new CompletableFuture<>();

  private final MapEntryBytes bytes;
  private final Map<ByteBuffer, AnnouncedKey> newest;
  private final long begun = System.nanoTime();
  private @Nullable AnnouncedKey predecessor;
  private boolean isWritten;
  private boolean isChecking;
  private long checked;

  /**
   * @param newest the lease's most recently started entry for each key
   */
  AnnouncedKey(Keeper keeper, MapEntryBytes bytes, Map<ByteBuffer, AnnouncedKey> newest) {
    super(keeper);
    this.bytes = bytes;
    this.newest = newest;
    this.checked = keeper.now();
  }

  private ByteBuffer key() {
    return ByteBuffer.wrap(bytes.key());
  }

  void start() {
    predecessor = newest.put(key(), this);
    var unused = left.thenRun(() -> keeper.run(this::forget));
    if (predecessor == null) {
      keeper.send(this);
    } else { // in the order of the calls
      var unusedToo = predecessor.written.whenComplete((done, why) -> keeper.send(this));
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
      keeper.leave(this); // the guard failed, or another program has written
    } else if (!isWritten) {
      isWritten = true;
      for (AnnouncedKey old = predecessor; old != null; old = old.predecessor) {
        keeper.remove(old);
      }
      predecessor = null;
      written.complete(null);
    }
  }

  @Override
  void failed(RuntimeException why) {
    if (!isWritten
        && (!keeper.mayPass(why) || why instanceof DiskFullException || keeper.isTimedOut(begun))) {
      giveUp(why);
    }
  }

  private void giveUp(RuntimeException why) {
    var unused = left.thenRun(() -> written.completeExceptionally(why));
    keeper.leave(this);
  }

  /* No renewal checks the key, so a read finds out whether another program has removed the key. */
  @Override
  void tick(long now) {
    if (!isWritten && keeper.isTimedOut(begun)) {
      String why = "the store did not answer in time";
      written.completeExceptionally(
          isUnderWay || mayBeStored
              ? new OutcomeUnknownException(why + "; the entry is withdrawn", keeper.trouble())
              : new UnavailableException(why, keeper.trouble()));
      keeper.leave(this);
      return;
    } else if (!isAttached || isSending || isChecking || !keeper.isRenewalDue(checked, now)) {
      return;
    }
    isChecking = true;
    CompletableFuture<?> unused =
        Keeper.caught(() -> keeper.kv.getAsync(bytes.key()))
            .whenComplete((value, error) -> keeper.run(() -> found(value, error)));
  }

  private void found(byte @Nullable [] value, @Nullable Throwable error) {
    isChecking = false;
    checked = keeper.now();
    boolean differs =
        error == null
            ? !Arrays.equals(value, bytes.value())
            : Keeper.cause(error) instanceof LargeValueException;
    if (differs && newest.get(key()) == this) {
      keeper.send(this);
    }
  }

  @Override
  void close() {
    if (isWritten) {
      keeper.leave(this);
    } else {
      giveUp(Lease.closed());
    }
  }
}
