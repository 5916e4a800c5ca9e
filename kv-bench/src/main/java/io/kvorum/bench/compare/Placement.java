// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.compare;

import io.kvorum.bench.driver.Workload;
import java.util.List;
import java.util.stream.Stream;

/**
 * Decides on which hosts the callers of a system run.
 *
 * @param spread whether callers are distributed over all replicas, if the workload names none
 * @param colocate whether PostgreSQL's terminals are placed like Kvorum's, and not all at a client
 */
record Placement(PeerSystem system, boolean spread, boolean colocate) {

  /** Whether the calls of this workload come from a client, on a host without a replica. */
  boolean usesClient(Workload workload) {
    if (system == PeerSystem.POSTGRES && !colocate) {
      return workload.hasTerminals();
    }
    return system.hasClient() || (workload.isAtClient() && system.runs(workload));
  }

  /** Whether this workload has callers at all replicas. */
  boolean isSpread(Workload workload) {
    return !usesClient(workload)
        && (workload.isAtAllReplicas()
            || (spread && workload.isForAnyReplica() && !workload.isWhole()));
  }

  /** The replicas that share the callers of a workload which uses no client. */
  <T> List<T> replicas(Workload workload, T leader, List<T> followers) {
    if (workload.isAtFollower() || workload == Workload.TPCC_FOLLOWERS) {
      return followers;
    }
    if (isSpread(workload)) {
      return Stream.concat(Stream.of(leader), followers.stream()).toList();
    }
    return workload.isCold() ? followers.subList(0, 1) : List.of(leader);
  }
}
