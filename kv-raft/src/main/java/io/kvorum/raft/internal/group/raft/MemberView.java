// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.raft;

import io.kvorum.api.GroupMember;
import io.kvorum.api.GroupMember.Role;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.rpc.MemberLookup;
import io.kvorum.raft.internal.net.rpc.PeerLinks;
import io.kvorum.raft.internal.runtime.Ticker;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** The members of the group, and the status of each. Any thread; never blocks. */
public final class MemberView {

  private final RaftGroup server;
  private final GroupMembers members;
  private final PeerLinks links;
  private final Ticker ticker;

  public MemberView(RaftGroup server, GroupMembers members, PeerLinks links, Ticker ticker) {
    this.server = server;
    this.members = members;
    this.links = links;
    this.ticker = ticker;
  }

  /**
   * The leader's view of the members, by name, or this replica's view when no leader answers within
   * an election timeout. The future never fails.
   */
  public CompletableFuture<SortedMap<String, GroupMember>> find() {
    String leader = server.leader().orElse(server.self());
    if (leader.equals(server.self())) {
      return CompletableFuture.completedFuture(seen());
    }
    return new MemberLookup(links, ticker, server.electionMaxMillis())
        .ask(leader)
        .thenApply(
            response -> response.answer().map(PeerAnswer.Members::members).orElseGet(this::seen));
  }

  /** This replica's view of the members. */
  public SortedMap<String, GroupMember> seen() {
    SortedMap<String, GroupMember> seen = new TreeMap<>();
    Map<String, String> unreachable = links.unreachable();
    members
        .newcomers()
        .forEach((id, at) -> seen.put(id, member(id, at, Role.LEARNER, unreachable.get(id))));
    members
        .learners()
        .forEach((id, at) -> seen.put(id, member(id, at, Role.LEARNER, unreachable.get(id))));
    members
        .voters()
        .forEach((id, at) -> seen.put(id, member(id, at, Role.VOTER, unreachable.get(id))));
    return seen;
  }

  /** Keeps a joining replica as a learner, until it is released. */
  public void holdBack(String learner) {
    server.heldBack().put(learner, "it gets the data");
  }

  /** Notes why a learner is still held back. */
  public void explain(String learner, String why) {
    server.heldBack().replace(learner, why);
  }

  /** Lets a learner vote as soon as it has the log. */
  public void release(String learner) {
    server.heldBack().remove(learner);
  }

  private GroupMember member(String id, String address, Role role, @Nullable String unreachable) {
    boolean isSelf = id.equals(server.self());
    boolean leads = server.leader().equals(Optional.of(id));
    Optional<RaftGroup.Progress> follower = server.progress(id);
    long silent = follower.map(RaftGroup.Progress::silentMillis).orElse(0L);
    String problem = unreachable;
    if (problem == null && silent > 2L * server.electionMaxMillis()) {
      problem = "no answer for " + TimeUnit.MILLISECONDS.toSeconds(silent) + " s";
    }
    boolean reachable = isSelf || problem == null;
    if (reachable) {
      problem = follower.map(RaftGroup.Progress::problem).orElse(server.heldBack().get(id));
    }
    OptionalLong behind =
        isSelf && server.isElected()
            ? OptionalLong.of(0)
            : follower
                .map(f -> OptionalLong.of(Math.max(0, server.lastIndex() - f.matchIndex())))
                .orElse(OptionalLong.empty());
    return new GroupMember(
        id, address, role, leads, reachable, behind, Optional.ofNullable(problem));
  }
}
