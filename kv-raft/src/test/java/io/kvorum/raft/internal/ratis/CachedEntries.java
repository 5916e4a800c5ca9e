// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.ratis;

import io.kvorum.raft.internal.group.raft.RaftGroup;
import java.util.concurrent.Executor;

/** Gives tests of other packages access to a log's cache. */
public final class CachedEntries {

  private CachedEntries() {}

  /** The bytes that the closed segments keep on the heap. */
  public static long bytesOf(RaftGroup group) {
    return new LogCache(((RatisGroup) group).division(), () -> -1).bytes();
  }

  /** Takes the closed segments off the heap, unless the log has done so already. */
  public static void evict(RaftGroup group) {
    RatisInternals.cachedSegments(((RatisGroup) group).log()).forEach(each -> each.evict().run());
  }

  /** Gives a log other threads for evicting its cache. */
  public static void evictOn(Executor threads, RaftGroup group) {
    RatisInternals.evictOn(threads, ((RatisGroup) group).log());
  }
}
