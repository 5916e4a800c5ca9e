// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster;

import io.kvorum.raft.internal.cluster.placement.Layout;
import io.kvorum.raft.internal.net.protocol.NodeProto.ReplicaStatusProto;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;

/**
 * What the planner remembers of failures, from one view to the next. One thread at a time.
 *
 * <p>Each node and each replica has a tally of time. The tally rises while it fails and falls while
 * it works, so one that fails more than half of the time reaches the repair delay, too.
 */
final class FailureHistory {

  /** Silence beside a new node, and the failure of a copy, count after this time at the latest. */
  private static final long SHORT_DELAY_NANOS = TimeUnit.SECONDS.toNanos(10);

  /** The time between two views counts up to this. A node may have worked during a longer gap. */
  private static final long MAX_GAP_NANOS = TimeUnit.MINUTES.toNanos(1);

  private static final int COPY_DELAYS = 3;
  private static final long MIN_COPY_NANOS = TimeUnit.MINUTES.toNanos(1);
  private static final int MAX_DOUBLINGS = 10;

  /** For so long a failed copy counts against its node, and a forgotten node is remembered. */
  private static final long MEMORY_NANOS = TimeUnit.HOURS.toNanos(1);

  private static final class Tally {
    long nanos;
    long seenAt;
    boolean isFailing;
    boolean isUnsteady; // it has reached the limit, and has not fallen to zero since

    /* The time between two views counts only if both agree. */
    void count(boolean fails, long now, long elapsed, long limit) {
      if (fails == isFailing) {
        nanos = Math.max(0, Math.min(limit, nanos + (fails ? elapsed : -elapsed)));
      }
      isFailing = fails;
      isUnsteady = nanos >= limit || (isUnsteady && nanos > 0);
      seenAt = now;
    }

    boolean hasFailedFor(long limit) {
      return isFailing && nanos >= limit;
    }
  }

  private static final class GroupHistory {
    final Map<String, Tally> replicas = new HashMap<>();
    final Map<String, Integer> failedCopies = new HashMap<>();
    String incoming = "";
    long copyNanos; // for which the incoming node has been getting its copy
    long cancelledAt;
    int lateCopies; // since the last copy that has succeeded
  }

  private final Map<String, Tally> nodes = new HashMap<>();
  private final Map<String, GroupHistory> groups = new HashMap<>();
  private long delay;
  private long viewedAt;

  /** Adds a view, and returns the input of the plan. */
  Layout observe(ClusterView view, long now) {
    delay = view.catalog().repairDelay().toNanos();
    long elapsed = now - viewedAt;
    viewedAt = now;
    if (nodes.isEmpty() || elapsed > Math.max(delay, MIN_COPY_NANOS)) {
      nodes.clear(); // another node has led for long, and anything may have happened
      groups.clear();
      elapsed = 0;
    }
    elapsed = Math.min(elapsed, MAX_GAP_NANOS);
    for (String node : view.nodes().keySet()) {
      tally(nodes, node).count(!view.hasAnswered(node), now, elapsed, delay);
    }
    nodes.values().removeIf(tally -> now - tally.seenAt > MEMORY_NANOS);
    Set<String> placed = view.catalog().groups().keySet();
    groups.keySet().removeIf(name -> !name.equals(Layout.FIRST) && !placed.contains(name));
    Set<String> voters = new HashSet<>();
    for (Layout.Group group : view.layout(placed).all()) {
      observe(view, group, now, elapsed);
      voters.addAll(group.voters());
    }
    return view.layout(placed, node -> presence(view, node, voters.contains(node)), this::faults);
  }

  private void observe(ClusterView view, Layout.Group group, long now, long elapsed) {
    GroupHistory history = group(group.name());
    String incoming = Objects.toString(group.incoming(), "");
    if (group.voters().contains(history.incoming)) {
      history.failedCopies.remove(history.incoming);
      history.lateCopies = 0;
    } else if (incoming.isEmpty() && now - history.cancelledAt > MEMORY_NANOS) {
      history.failedCopies.clear();
    }
    if (!incoming.equals(history.incoming)) {
      history.incoming = incoming;
      history.copyNanos = 0;
    } else if (group.hasQuorum()) { // without a quorum no node would get a copy
      history.copyNanos += elapsed;
    }
    Set<String> hosts = new HashSet<>(group.voters());
    hosts.add(incoming);
    hosts.removeIf(node -> !view.hasAnswered(node));
    history.replicas.keySet().retainAll(hosts);
    for (String node : hosts) {
      ReplicaStatusProto replica = view.replica(node, group.name());
      boolean hangs = replica.getUnfit() && !replica.getCaughtUp() && group.hasQuorum();
      tally(history.replicas, node).count(replica.hasFailure() || hangs, now, elapsed, delay);
    }
  }

  /** Notes that the copy of a group is given up. */
  void cancel(Layout.Group group, String node) {
    GroupHistory history = group(group.name());
    if (group.faults().isCopyLate() || group.faults().failed().contains(node)) {
      history.failedCopies.merge(node, 1, Integer::sum);
      history.lateCopies += group.faults().isCopyLate() ? 1 : 0;
      history.cancelledAt = viewedAt;
    }
  }

  private Layout.Presence presence(ClusterView view, String node, boolean votes) {
    Tally tally = tally(nodes, node);
    if (!tally.isFailing) {
      return tally.isUnsteady ? Layout.Presence.UNSTEADY : Layout.Presence.UP;
    }
    boolean isDisplaced = view.isDisplaced(node);
    boolean isReplaced = view.hasNewNode() && (votes || isDisplaced);
    if (!tally.hasFailedFor(isReplaced ? shortDelay() : delay)) {
      return Layout.Presence.AWAY;
    }
    return isDisplaced ? Layout.Presence.DISPLACED : Layout.Presence.LOST;
  }

  private Layout.Faults faults(String name) {
    GroupHistory history = group(name);
    Set<String> failed = new TreeSet<>();
    history.replicas.forEach((node, tally) -> {
      if (tally.hasFailedFor(node.equals(history.incoming) ? shortDelay() : delay)) {
        failed.add(node);
      }
    });
    // The deadline doubles, so that a group of any size is copied in the end.
    long share = history.copyNanos >> Math.min(history.lateCopies, MAX_DOUBLINGS);
    boolean isLate =
        !history.incoming.isEmpty() && share >= Math.max(COPY_DELAYS * delay, MIN_COPY_NANOS);
    return new Layout.Faults(Set.of(), failed, isLate, Map.copyOf(history.failedCopies));
  }

  private long shortDelay() {
    return Math.min(delay, SHORT_DELAY_NANOS);
  }

  private GroupHistory group(String name) {
    return groups.computeIfAbsent(name, absent -> new GroupHistory());
  }

  private static Tally tally(Map<String, Tally> tallies, String node) {
    return tallies.computeIfAbsent(node, absent -> new Tally());
  }
}
