// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.chaos;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.api.LockLostException;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.lock.HeldLock;
import io.kvorum.api.lock.Lease;
import java.time.Duration;
import java.util.Objects;
import java.util.UUID;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Holds a lock permanently, and writes under that lock. The holder is healthy while these writes
 * are acknowledged without a long gap, and a healthy holder must keep its lock. So a machine that
 * is too busy to renew a lease breaks no promise. Thread-safe.
 */
final class LockHolder {

  private static final Duration TIME_TO_LIVE = Duration.ofSeconds(30);
  private static final long MAX_GAP_NANOS = TIME_TO_LIVE.toNanos() / 6;

  /* Covers all renewal attempts: from a third of the time to live to three quarters of it. */
  private static final long HEALTHY_NANOS = TIME_TO_LIVE.toNanos() / 2;

  private static final byte[] KEY = "lock-holder".getBytes(UTF_8); // in the group of the locks

  private record Held(Lease lease, HeldLock lock) {}

  private final LongSupplier nanos;

  // guarded by this
  private @Nullable Held held;
  private long lastWrite;
  private long healthySince;

  LockHolder(LongSupplier nanos) {
    this.nanos = nanos;
  }

  /**
   * Writes once, and first takes a lock if this holder has none.
   *
   * @throws IllegalStateException if the holder was healthy and has lost its lock
   */
  synchronized void write(ReplicatedKv kv) {
    if (held == null) {
      held = take(kv);
      healthySince = nanos.getAsLong();
      lastWrite = healthySince;
    }
    try {
      var _ = kv.guardedBy(held.lock()).put(KEY, new byte[0]);
      noteAnswer();
    } catch (LockLostException e) {
      noteAnswer();
      held.lease().close();
      held = null;
      if (lastWrite - healthySince >= HEALTHY_NANOS) {
        throw new IllegalStateException(
            "a lock was lost unexpectedly: its lease ended although the cluster was accepting the"
                + " holder's writes",
            e);
      }
      throw e;
    }
  }

  private void noteAnswer() {
    long now = nanos.getAsLong();
    if (now - lastWrite > MAX_GAP_NANOS) {
      healthySince = now;
    }
    lastWrite = now;
  }

  private static Held take(ReplicatedKv kv) {
    Lease lease = Lease.open(kv, TIME_TO_LIVE);
    try {
      return new Held(lease, Objects.requireNonNull(lease.tryLock("held/" + UUID.randomUUID())));
    } catch (RuntimeException e) {
      lease.close();
      throw e;
    }
  }
}
