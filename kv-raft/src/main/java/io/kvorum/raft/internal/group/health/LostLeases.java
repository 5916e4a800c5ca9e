// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.health;

import io.kvorum.api.internal.lock.LeaseLog.Loss;
import io.kvorum.fsm.interpret.ExpiredLease;
import java.util.Collections;
import java.util.EnumMap;
import java.util.Locale;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs each loss of a lease or of its locks, and counts them by their reason. Thread-safe. */
public final class LostLeases {

  // The manual promises this name.
  private static final Logger LOG =
      LoggerFactory.getLogger("io.kvorum.raft.internal.health.LostLeases");

  // guarded by this
  private final Map<Loss, Long> counts = new EnumMap<>(Loss.class);

  /**
   * A lease of this process has lost locks.
   *
   * @param details hold names that users have chosen
   */
  public void lost(String replica, Loss loss, String details) {
    String reason =
        switch (loss) {
          case NOT_RENEWED -> "the lease could not be renewed in time";
          case EXPIRED -> "the lease had expired";
          case REVOKED -> "the lock was forcibly released or its key was overwritten";
        };
    count(loss);
    LOG.warn("{}: this process has lost a lock because {} ({})", replica, reason, plain(details));
  }

  /** This replica leads, and its log has ended a lease. */
  public void expired(String replica, ExpiredLease lease) {
    count(Loss.EXPIRED);
    LOG.warn(
        "{}: a lease held by {} has expired because it was not renewed for {} ms; its locks, lock"
            + " requests and announcements were released ({} in total)",
        replica,
        plain(lease.owner()),
        lease.timeToLiveMillis(),
        lease.keys());
  }

  private static String plain(String text) {
    return text.replaceAll("[\\p{Cc}\\p{Cf}\\p{Zl}\\p{Zp}]", "?");
  }

  private synchronized void count(Loss loss) {
    counts.merge(loss, 1L, Long::sum);
  }

  /** See {@link io.kvorum.raft.KvNode#lostLeases}. */
  public synchronized SortedMap<String, Long> counts() {
    SortedMap<String, Long> named = new TreeMap<>();
    for (Loss loss : Loss.values()) {
      named.put(loss.name().toLowerCase(Locale.ROOT), counts.getOrDefault(loss, 0L));
    }
    return Collections.unmodifiableSortedMap(named);
  }
}
