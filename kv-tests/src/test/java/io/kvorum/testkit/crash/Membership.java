// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.crash;

import io.kvorum.api.GroupMember;
import io.kvorum.api.KvException;
import io.kvorum.raft.KvNode;
import io.kvorum.testkit.LocalCluster;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/** Changes who votes in a running group. */
final class Membership {

  private static final Duration ATTEMPT = Duration.ofSeconds(10);
  private static final Duration PATIENCE = Duration.ofSeconds(60);

  private Membership() {}

  /**
   * Returns when these, and nobody else, are the members. A replica that was removed stops; it is
   * started again here, on its directory, before it is taken in.
   */
  static void change(LocalCluster cluster, List<String> voters) {
    long end = System.nanoTime() + PATIENCE.toNanos();
    String why = "";
    while (System.nanoTime() - end < 0) {
      try {
        KvNode leader = cluster.awaitLeader();
        Set<String> members =
            leader.members().values().stream()
                .filter(member -> member.role() == GroupMember.Role.VOTER)
                .map(GroupMember::id)
                .collect(Collectors.toSet());
        if (members.equals(Set.copyOf(voters))) {
          return;
        }
        for (String id : voters) {
          if (!members.contains(id)) {
            startAgain(cluster);
            leader.addMember(id, cluster.address(id), ATTEMPT);
          }
        }
        for (String id : members) {
          if (!voters.contains(id)) {
            leader.removeMember(id, ATTEMPT);
          }
        }
      } catch (KvException e) {
        why = e.toString(); // the leader changes; the next one is asked
      }
    }
    throw new IllegalStateException("the members are not " + voters + ": " + why);
  }

  private static void startAgain(LocalCluster cluster) {
    cluster.running().stream()
        .filter(node -> node.failure().isPresent())
        .forEach(node -> cluster.restart(node.id()));
  }
}
