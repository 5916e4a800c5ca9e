// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.remote;

import io.kvorum.api.GroupMember;
import io.kvorum.raft.internal.net.protocol.NodeProto.CallProto;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.net.rpc.Peers;
import io.kvorum.raft.internal.runtime.Lifecycle;
import io.kvorum.raft.internal.runtime.RecentUse;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Supplier;

/** The members n1, n2 and n3 of a group, of which n1 leads, as n4 sees them. */
final class ThreeMembers {

  private static final List<String> NAMES = List.of("n1", "n2", "n3");

  private ThreeMembers() {}

  /**
   * @param answers what a member answers to a question
   */
  static Failover that(
      BiFunction<String, CallProto, CompletableFuture<PeerAnswer>> answers, Scheduler scheduler) {
    return that(answers, () -> "n1", scheduler);
  }

  /**
   * @param leader names the member that leads now
   */
  static Failover that(
      BiFunction<String, CallProto, CompletableFuture<PeerAnswer>> answers,
      Supplier<String> leader,
      Scheduler scheduler) {
    Peers links =
        (member, request) ->
            request instanceof PeerRequest.Call call
                ? answers.apply(member, call.call())
                : CompletableFuture.completedFuture(asSeenBy(member, leader.get()));
    return new Failover(
        new LeaderCache(new UUID(0, 0), links, () -> Set.copyOf(NAMES), null, scheduler),
        links,
        scheduler,
        new Lifecycle("n4", new RecentUse(Scheduler.SYSTEM)),
        Optional::empty);
  }

  private static PeerAnswer asSeenBy(String self, String leader) {
    TreeMap<String, GroupMember> all = new TreeMap<>();
    for (String name : NAMES) {
      all.put(
          name,
          new GroupMember(
              name,
              name + ":1",
              GroupMember.Role.VOTER,
              name.equals(leader),
              true,
              OptionalLong.empty(),
              Optional.empty()));
    }
    return new PeerAnswer.Members(new UUID(0, 0), self, 5, all, "");
  }
}
