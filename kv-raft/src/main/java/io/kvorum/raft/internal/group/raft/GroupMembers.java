// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.raft;

import java.io.IOException;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** The members of one group as its log has them, by name with their addresses. Any thread. */
public final class GroupMembers {

  private final RaftGroup raft;

  private volatile SortedMap<String, String> newcomers = new TreeMap<>();

  public GroupMembers(RaftGroup raft) {
    this.raft = raft;
  }

  /** The id of the Raft group. */
  public UUID group() {
    return raft.group();
  }

  /** The voters; during a change of members the new voters. */
  public SortedMap<String, String> addresses() {
    return raft.configuration().voters();
  }

  /** The voters; during a change of members also the leaving voters. */
  public SortedMap<String, String> voters() {
    RaftGroup.Configuration now = raft.configuration();
    return union(List.of(now.leaving(), now.voters()));
  }

  /** The members that follow the log and have no vote. */
  public SortedMap<String, String> learners() {
    return raft.configuration().learners();
  }

  /** The voters and the {@link #learners}. */
  public SortedMap<String, String> all() {
    RaftGroup.Configuration now = raft.configuration();
    return union(List.of(now.learners(), now.voters()));
  }

  /** Like {@link #all}, but during a change of members also with the leaving members. */
  public SortedMap<String, String> known() {
    RaftGroup.Configuration now = raft.configuration();
    return union(List.of(now.leavingLearners(), now.learners(), now.leaving(), now.voters()));
  }

  private static SortedMap<String, String> union(List<Map<String, String>> parts) {
    SortedMap<String, String> union = new TreeMap<>();
    for (Map<String, String> part : parts) {
      union.putAll(part);
    }
    return union;
  }

  /** The replicas that this replica is adding as the leader. */
  SortedMap<String, String> newcomers() {
    return newcomers;
  }

  /**
   * Changes the voters; see {@link RaftGroup#change}.
   *
   * @param from the expected current voters
   */
  public CompletableFuture<Void> change(
      SortedMap<String, String> from, SortedMap<String, String> to) {
    return change(from, to, learners -> {});
  }

  /**
   * Changes the voters and the learners. No member may change between voter and learner in one
   * step: a leader of Ratis 3.3.1 that is elected meanwhile finds the member twice, and cannot
   * start.
   */
  @SuppressWarnings("ReferenceEquality")
  public CompletableFuture<Void> change(
      SortedMap<String, String> from,
      SortedMap<String, String> to,
      Consumer<Map<String, String>> ofLearners) {
    RaftGroup.Configuration now = raft.configuration();
    SortedMap<String, String> before = now.learners();
    SortedMap<String, String> learners = new TreeMap<>(before);
    ofLearners.accept(learners);
    if (!Collections.disjoint(before.keySet(), to.keySet())
        || !Collections.disjoint(learners.keySet(), from.keySet())) {
      return CompletableFuture.failedFuture(
          new IOException(
              "cannot change the membership: the learners were changed concurrently and"
                  + " are now "
                  + before));
    } else if (!now.voters().equals(from)) {
      return CompletableFuture.failedFuture(
          new IOException(
              "cannot change the membership: the members were changed concurrently and"
                  + " are now "
                  + now.voters()));
    }
    SortedMap<String, String> added = union(List.of(to, learners));
    added.keySet().removeAll(from.keySet());
    added.keySet().removeAll(before.keySet());
    CompletableFuture<Void> end = raft.change(now, to, learners);
    if (added.isEmpty()) {
      return end;
    }
    newcomers = added;
    return end.whenComplete((nothing, error) -> {
      if (newcomers == added) {
        newcomers = new TreeMap<>();
      }
    });
  }
}
