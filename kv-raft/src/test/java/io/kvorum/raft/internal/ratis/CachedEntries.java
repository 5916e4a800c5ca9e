// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.ratis;

import io.kvorum.raft.internal.group.raft.RaftGroup;
import java.io.File;
import java.util.Collections;
import java.util.Comparator;
import java.util.concurrent.Executor;

/** Gives tests of other packages access to a log's cache. */
public final class CachedEntries {

  private CachedEntries() {}

  /** The bytes that the closed segments keep on the heap. */
  public static long bytesOf(RaftGroup group) {
    return new LogCache(((RatisGroup) group).division(), () -> -1).bytes();
  }

  /** Takes the longest closed segment off the heap, and returns its file. */
  public static File evictLongest(RaftGroup group) {
    RatisInternals.CachedSegment longest =
        Collections.max(
            RatisInternals.cachedSegments(((RatisGroup) group).log()),
            Comparator.comparingLong(RatisInternals.CachedSegment::bytes));
    longest.evict().run();
    return longest.file();
  }

  /** Gives a log other threads for evicting its cache. */
  public static void evictOn(Executor threads, RaftGroup group) {
    RatisInternals.evictOn(threads, ((RatisGroup) group).log());
  }
}
