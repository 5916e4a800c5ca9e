// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.backup;

import io.kvorum.fsm.checkpoint.CheckpointExport;
import io.kvorum.raft.internal.backup.format.RestorePoint;
import io.kvorum.raft.internal.runtime.Deadline;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;

/** The groups of a cluster, as the process that writes one folder of backups sees them. */
public interface ClusterGroups {

  /**
   * The additional groups, as the nodes report them.
   *
   * @param routed the groups with routes
   * @param apart the other groups that have begun
   * @param omitted the groups that no backup holds: retired ones, and those whose name several
   *     groups share
   * @param isComplete whether every node has answered
   */
  record Census(Set<String> routed, Set<String> apart, Set<String> omitted, boolean isComplete) {

    /**
     * The additional groups that a backup must hold. A silent node may not have noted its groups,
     * so no group of the folder's last restore point drops out meanwhile.
     */
    SortedSet<String> wanted(Optional<RestorePoint> last) {
      SortedSet<String> names = new TreeSet<>();
      if (!isComplete && last.isPresent()) {
        names.addAll(last.get().groups());
        names.addAll(last.get().behind());
        names.removeAll(omitted);
        names.remove(RestorePoint.FIRST);
      }
      names.addAll(routed);
      names.addAll(apart);
      return names;
    }
  }

  /** Asks all nodes. Needs no majority, and so knows the routes as far as they are applied. */
  Census census();

  /** The additional groups that this process knows without asking. */
  default Set<String> known() {
    return hosted();
  }

  /** The additional groups that have a replica on the asked node. */
  Set<String> hosted();

  /** The source of a group, or of {@link RestorePoint#FIRST}. It stays the same while it works. */
  LogSource get(String name);

  /** A new checkpoint of the asked node's replica of a group; empty if it has none that runs. */
  Optional<CheckpointExport.Source> ownCheckpoint(String name);

  /** The timeout of calls. */
  Duration timeout();

  /**
   * Finds a restore point of the groups with routes, and brings the others to its timestamp.
   *
   * @throws io.kvorum.api.KvException if there is none now
   */
  RestorePoint restorePoint(Set<String> apart, Deadline deadline);
}
