// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.member;

import io.kvorum.raft.internal.runtime.Scheduler;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;

/**
 * Chooses between the address that a member announces and the one from the application's {@link
 * AddressLookup}. Both may be right, and each switch breaks the connections. So the lookup wins
 * while it keeps answering. Thread-safe.
 */
public final class AddressSources {

  /** A few periods of the lookup. */
  private static final long LOOKUP_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(3);

  private final BiConsumer<String, String> connect;
  private final Scheduler scheduler;

  // guarded by this
  private final Set<String> lookedUp = new HashSet<>();
  private final Map<String, Deferred> deferred = new HashMap<>();

  private record Deferred(String address, long sinceNanos) {}

  /**
   * @param connect called with a member and the address to use from now on
   */
  public AddressSources(BiConsumer<String, String> connect, Scheduler scheduler) {
    this.connect = connect;
    this.scheduler = scheduler;
  }

  /** Uses the lookup's answer at once. */
  public void lookedUp(String member, String address) {
    synchronized (this) {
      lookedUp.add(member);
      deferred.remove(member);
    }
    connect.accept(member, address);
  }

  /** Uses an address from another node, unless the lookup answers for that member again soon. */
  public void announced(String member, String address) {
    if (!defer(member, address)) {
      connect.accept(member, address);
    }
  }

  private synchronized boolean defer(String member, String address) {
    if (!lookedUp.contains(member)) {
      return false;
    }
    Deferred earlier = deferred.get(member);
    long since = earlier == null ? scheduler.nanos() : earlier.sinceNanos();
    deferred.put(member, new Deferred(address, since));
    if (earlier == null) {
      scheduler.later(LOOKUP_TIMEOUT_NANOS, () -> useIfStillDeferred(member, since));
    }
    return true;
  }

  private void useIfStillDeferred(String member, long sinceNanos) {
    Deferred due;
    synchronized (this) {
      due = deferred.get(member);
      if (due == null || due.sinceNanos() != sinceNanos) {
        return;
      }
      deferred.remove(member);
      lookedUp.remove(member);
    }
    connect.accept(member, due.address());
  }
}
