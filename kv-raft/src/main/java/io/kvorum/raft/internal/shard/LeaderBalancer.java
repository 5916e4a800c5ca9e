// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.shard;

import io.kvorum.api.GroupMember;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KvException;
import io.kvorum.raft.internal.placement.PlacementPlan;
import io.kvorum.raft.internal.runtime.Deadline;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Spreads the leaders of some groups over the nodes that can lead them, until no node leads two
 * groups more than another node that could take one of these groups. One thread, which waits.
 */
final class LeaderBalancer {

  /** The longest time for one group; then the other groups have their turn. */
  private static final long TRANSFER_MILLIS = 5_000;

  /** How long a leader may take to notice that a member is gone. */
  private static final long NOTICED_MILLIS = 5_000;

  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  /** A group that has a leader, and the members that can lead it now. */
  private static final class Led {
    final String name;
    final Supplier<? extends Map<String, GroupMember>> members;
    final BiConsumer<String, Deadline> lead;
    final SortedSet<String> able;
    String leader;

    Led(
        String name,
        Supplier<? extends Map<String, GroupMember>> members,
        BiConsumer<String, Deadline> lead,
        SortedSet<String> able,
        String leader) {
      this.name = name;
      this.members = members;
      this.lead = lead;
      this.able = able;
      this.leader = leader;
    }
  }

  /** A member that should have led a group, and does not. */
  private record Refusal(Led group, String member, String why) {}

  private final Deadline deadline;
  private final List<Led> groups = new ArrayList<>();
  private final Map<String, Integer> leads = new HashMap<>();
  private final List<Refusal> refusals = new ArrayList<>();
  private final List<String> problems = new ArrayList<>();

  LeaderBalancer(Deadline deadline) {
    this.deadline = deadline;
  }

  /**
   * Adds a group.
   *
   * @param members the status of its members; may fail
   * @param lead has a member lead the group before a deadline, or fails
   */
  void add(
      String name,
      Supplier<? extends Map<String, GroupMember>> members,
      BiConsumer<String, Deadline> lead) {
    Map<String, GroupMember> found = seen(members);
    Optional<String> leader =
        found.values().stream().filter(GroupMember::leads).map(GroupMember::id).findFirst();
    if (leader.isEmpty()) {
      problems.add(name + " has no leader");
      return;
    }
    SortedSet<String> able =
        found.values().stream()
            .filter(LeaderBalancer::canLead)
            .map(GroupMember::id)
            .collect(Collectors.toCollection(TreeSet::new));
    able.add(leader.get());
    groups.add(new Led(name, members, lead, able, leader.get()));
    leads.merge(leader.get(), 1, Integer::sum);
  }

  private static Map<String, GroupMember> seen(
      Supplier<? extends Map<String, GroupMember>> members) {
    try {
      return members.get();
    } catch (KvException e) {
      return Map.of(); // no member answers
    }
  }

  private static boolean canLead(GroupMember member) {
    return member.role() == GroupMember.Role.VOTER
        && member.reachable()
        && member.trouble().isEmpty();
  }

  /** Moves leaders until that makes no difference; returns the problems that remain. */
  List<String> run() {
    boolean changed = true;
    while (changed) {
      changed = false;
      for (Led group : groups) {
        changed |= isMoved(group);
      }
    }
    Deadline noticed = deadline.atMost(NOTICED_MILLIS);
    for (Refusal refusal : refusals) {
      boolean isUneven = led(refusal.group().leader) - led(refusal.member()) > 1;
      if (isUneven && !isGone(refusal, noticed)) {
        problems.add(refusal.why());
      }
    }
    return problems;
  }

  /* Moves leadership to the member that leads the fewest, or to the next member if that fails. */
  private boolean isMoved(Led group) {
    while (true) {
      String idlest = PlacementPlan.idlerLeader(group.leader, group.able, this::led).orElse(null);
      if (idlest == null) {
        return false;
      }
      try {
        group.lead.accept(idlest, deadline.atMost(TRANSFER_MILLIS));
        leads.merge(group.leader, -1, Integer::sum);
        leads.merge(idlest, 1, Integer::sum);
        group.leader = idlest;
        return true;
      } catch (KvException | InvalidArgumentException e) {
        group.able.remove(idlest);
        String why = group.name + " could not be led by " + idlest + ": " + e.getMessage();
        refusals.add(new Refusal(group, idlest, why));
      }
    }
  }

  /* A member that is gone is no problem of the leaders. The group may not have noticed so far. */
  private static boolean isGone(Refusal refusal, Deadline noticed) {
    while (true) {
      GroupMember now = seen(refusal.group().members).get(refusal.member());
      if (now == null || !canLead(now)) {
        return true;
      } else if (noticed.hasPassed()) {
        return false;
      }
      noticed.ticker().pause(POLL_NANOS, "while leaders were spread");
    }
  }

  private int led(String node) {
    return leads.getOrDefault(node, 0);
  }
}
