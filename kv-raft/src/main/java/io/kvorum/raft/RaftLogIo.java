// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import io.kvorum.raft.internal.ratis.RatisEnvironment;

/**
 * What the Raft logs of this process have synced, as Ratis counts it. For benchmarks.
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

  /** How often a log was synced, all open replicas of this process together. */
  public static long syncs() {
    return RatisEnvironment.logSyncs();
  }
}
