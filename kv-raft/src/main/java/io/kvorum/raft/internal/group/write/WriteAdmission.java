// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.write;

import io.kvorum.api.OverloadedException;
import io.kvorum.api.internal.call.ShortLock;
import io.kvorum.raft.observe.NodeStatistics;
import java.time.Duration;

/**
 * The requests and bytes of one group that are in flight on a node.
 *
 * <p>A request enters if it fits the limits of the node. A group without a leader can fill those,
 * and must not stop the other groups. So a group may always have one request, and a 32nd of the
 * limits. Each request that enters leaves exactly once.
 */
final class WriteAdmission {

  private static final Duration RETRY_AFTER = Duration.ofMillis(10);
  private static final int OWN_SHARE = 32;

  /** The counts of all groups of the node. */
  static final class Total {
    private final int maxRequests;
    private final long maxBytes;
    private final ShortLock lock = new ShortLock();

    // guarded by lock
    private int requests;
    private long bytes;

    Total(int maxRequests, long maxBytes) {
      this.maxRequests = maxRequests;
      this.maxBytes = maxBytes;
    }
  }

  private final Total total;

  // guarded by total.lock
  private int requests;
  private long bytes;

  WriteAdmission(Total total) {
    this.total = total;
  }

  /**
   * Counts a request in, until the result is run.
   *
   * @throws OverloadedException if it does not fit; nothing was counted
   */
  Runnable enter(long size) {
    try (var _ = total.lock.hold()) {
      boolean fitsNode = total.requests < total.maxRequests && size <= total.maxBytes - total.bytes;
      boolean fitsShare =
          requests < total.maxRequests / OWN_SHARE && size <= total.maxBytes / OWN_SHARE - bytes;
      if (requests > 0 && !fitsNode && !fitsShare) {
        throw new OverloadedException(
            "too many concurrent writes: "
                + total.requests
                + " writes of "
                + total.bytes
                + " bytes in total are in flight on this node, and maxInFlight allows "
                + total.maxRequests
                + " writes or "
                + total.maxBytes
                + " bytes; try again later",
            RETRY_AFTER);
      }
      count(1, size);
    }
    return () -> {
      try (var _ = total.lock.hold()) {
        count(-1, -size);
      }
    };
  }

  private void count(int moreRequests, long moreBytes) {
    requests += moreRequests;
    bytes += moreBytes;
    total.requests += moreRequests;
    total.bytes += moreBytes;
  }

  /** The counts of this group, and the limits of the node. */
  NodeStatistics.InFlight now() {
    try (var _ = total.lock.hold()) {
      return new NodeStatistics.InFlight(requests, total.maxRequests, bytes, total.maxBytes);
    }
  }
}
