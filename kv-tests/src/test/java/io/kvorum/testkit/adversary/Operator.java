// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.adversary;

import io.kvorum.api.GroupMember;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KvException;
import io.kvorum.raft.KvGroup;
import io.kvorum.raft.KvNode;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;

/**
 * Restarts nodes, changes the members and hands leadership over, beside the adversary. Each act
 * runs in a thread of its own, and goes on through later episodes until it is done.
 */
final class Operator {

  private static final Duration CALL = Duration.ofSeconds(1);
  private static final String MEMBERS = "the members";
  private static final int FEWEST = 3;
  private static final int MOST = 5;

  private final Cluster cluster;
  private final Cluster.Shape shape;
  private final Trace trace;

  /* The nodes, and the members as a whole, with which an act is busy. */
  private final Set<String> busy = ConcurrentHashMap.newKeySet();

  Operator(Cluster cluster, Cluster.Shape shape, Trace trace) {
    this.cluster = cluster;
    this.shape = shape;
    this.trace = trace;
  }

  /** Perhaps begins an act. */
  void act(Random random) {
    int delayMillis = random.nextInt(3 * Cluster.TIMEOUT_MILLIS);
    String node = oneOf(cluster.members, random);
    String group = oneOf(shape.groups(), random);
    switch (random.nextInt(12)) {
      case 0, 1 -> aside(List.of(), delayMillis, () -> handOver(group, node));
      case 2 -> aside(List.of(node), delayMillis, () -> restart(node, false, 0));
      case 3 -> aside(List.of(node), delayMillis, () -> restart(node, true, 4L * delayMillis));
      case 4 -> {
        int size = cluster.members.size();
        if (shape.hasTwoGroups() || busy.contains(MEMBERS)) {
          return;
        } else if (size <= FEWEST || (size < MOST && random.nextBoolean())) {
          String newcomer = cluster.newNode();
          aside(List.of(MEMBERS, newcomer), delayMillis, () -> add(newcomer));
        } else {
          aside(List.of(MEMBERS, node), delayMillis, () -> remove(node));
        }
      }
      default -> {}
    }
  }

  /** What the unfinished acts are busy with. */
  Set<String> busy() {
    return Set.copyOf(busy);
  }

  private void handOver(String group, String successor) {
    for (KvGroup replica : cluster.replicas(group).values()) {
      if (replica.isLeader()) {
        trace.act("hand-overs", "hands " + group + " over to " + successor);
        try {
          replica.transferLeadership(successor, CALL);
        } catch (KvException | InvalidArgumentException e) { // the members change meanwhile
          trace.note("OPERATOR: the hand-over has failed: " + e);
        }
      }
    }
  }

  private void restart(String node, boolean crashes, long awayMillis) {
    trace.act("restarts", (crashes ? "unplugs " : "stops ") + node);
    cluster.stop(node, crashes);
    LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(awayMillis));
    trace.note("OPERATOR: starts " + node);
    cluster.start(node);
  }

  private void add(String newcomer) {
    trace.act("additions", "starts the new node " + newcomer);
    cluster.start(newcomer);
    repeat(member ->
        member.members().values().stream()
            .anyMatch(one -> one.id().equals(newcomer) && one.role() == GroupMember.Role.VOTER));
    cluster.members.add(newcomer);
  }

  private void remove(String node) {
    trace.act("removals", "removes " + node);
    cluster.members.remove(node);
    repeat(member -> {
      member.removeMember(node, CALL);
      return true;
    });
    cluster.stop(node, true);
  }

  /* Asks the members in turn. The round bounds the wait. */
  private void repeat(Predicate<KvNode> call) {
    while (true) {
      for (KvNode member : cluster.nodes().values()) {
        try {
          if (call.test(member)) {
            return;
          }
        } catch (KvException e) {
          trace.note("OPERATOR: a call at " + member.id() + " has failed: " + e);
        }
      }
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(Cluster.TIMEOUT_MILLIS));
    }
  }

  private void aside(List<String> subjects, int delayMillis, Runnable act) {
    if (subjects.stream().anyMatch(busy::contains)) {
      return;
    }
    busy.addAll(subjects);
    Thread.ofPlatform()
        .name("operator")
        .uncaughtExceptionHandler((_, e) -> trace.failure("OPERATOR: an act has failed", e))
        .start(() -> {
          LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(delayMillis));
          act.run();
          subjects.forEach(busy::remove);
        });
  }

  private static String oneOf(Collection<String> values, Random random) {
    List<String> all = List.copyOf(values);
    return all.get(random.nextInt(all.size()));
  }
}
