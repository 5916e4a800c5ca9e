// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import io.kvorum.raft.internal.ratis.RatisEnvironment;

/**
 * The fsync count of this process's Raft logs, as reported by Ratis. For benchmarks.
 *
 * <pre>{@code
 * long before = RaftLogIo.syncs();
 * kv.put(key, value);
 * long syncs = RaftLogIo.syncs() - before;
 * }</pre>
 *
 * @hidden
 */
public final class RaftLogIo {

  private RaftLogIo() {}

  /** Returns the total number of log fsyncs of all open replicas in this process. */
  public static long syncs() {
    return RatisEnvironment.logSyncs();
  }
}
