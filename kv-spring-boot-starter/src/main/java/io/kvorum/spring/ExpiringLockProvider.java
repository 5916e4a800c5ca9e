// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.api.Codec;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Update;
import io.kvorum.api.internal.LockKeys;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;
import net.javacrumbs.shedlock.core.AbstractSimpleLock;
import net.javacrumbs.shedlock.core.ClockProvider;
import net.javacrumbs.shedlock.core.ExtensibleLockProvider;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.SimpleLock;

/*
 * Implementation notes. A lock is a key with a time to live, and does not belong to a lease.
 * ShedLock cannot stop a job, so the lock must outlast an outage or a pause until lockAtMostFor. It
 * must also outlast its process until lockAtLeastFor. A lease would end in both cases.
 *
 * The key lies among those of locks, which exports leave out: an import could make it permanent.
 */

/**
 * ShedLock's locks. Each call is one log entry, and the log counts the time. Thread-safe.
 *
 * <pre>
 * kvorum.lock/shedlock/ name   ->   a random UUID of the holder
 * </pre>
 */
final class ExpiringLockProvider implements ExtensibleLockProvider {

  private static final String PREFIX = LockKeys.NAME + "shedlock/";
  private static final Duration SHORTEST = Duration.ofMillis(1);

  private final ReplicatedKv kv;

  ExpiringLockProvider(ReplicatedKv kv) {
    this.kv = kv;
  }

  @Override
  public Optional<SimpleLock> lock(LockConfiguration configuration) {
    byte[] holder = Codec.uuid().encode(UUID.randomUUID());
    return take(Update.putIfAbsent(key(configuration), holder), configuration, holder);
  }

  private Optional<SimpleLock> take(Update update, LockConfiguration configuration, byte[] holder) {
    Duration longest = configuration.getLockAtMostFor();
    Duration timeToLive = longest.compareTo(SHORTEST) < 0 ? SHORTEST : longest;
    return kv.update(update.withTimeToLive(timeToLive)).isApplied()
        ? Optional.of(new Held(configuration, holder))
        : Optional.empty();
  }

  private static byte[] key(LockConfiguration configuration) {
    return (PREFIX + configuration.getName()).getBytes(UTF_8);
  }

  private final class Held extends AbstractSimpleLock {

    private final byte[] key;
    private final byte[] holder;

    Held(LockConfiguration configuration, byte[] holder) {
      super(configuration);
      this.key = key(configuration);
      this.holder = holder;
    }

    @Override
    protected Optional<SimpleLock> doExtend(LockConfiguration longer) {
      return take(Update.compareAndSet(key, holder, holder), longer, holder);
    }

    /* A lock that has expired may have another holder by now, and then stays as it is. */
    @Override
    protected void doUnlock() {
      Duration rest =
          Duration.between(ClockProvider.now(), lockConfiguration.getLockAtLeastUntil());
      boolean wasInterrupted = Thread.interrupted(); // as a job is when its service stops
      try {
        var unused =
            kv.update(
                rest.compareTo(SHORTEST) < 0
                    ? Update.compareAndDelete(key, holder)
                    : Update.compareAndSet(key, holder, holder).withTimeToLive(rest));
      } finally {
        if (wasInterrupted) {
          Thread.currentThread().interrupt();
        }
      }
    }
  }
}
