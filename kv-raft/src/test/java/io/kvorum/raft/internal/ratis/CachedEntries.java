// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.ratis;

import io.kvorum.raft.internal.raft.RaftGroup;

/** Shows tests of other packages what a log keeps on the heap. */
public final class CachedEntries {

  private CachedEntries() {}

  /** Of the closed segments. */
  public static long bytesOf(RaftGroup group) {
    return new LogCache(((RatisGroup) group).division(), () -> -1).bytes();
  }
}
