// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.raft;

import io.kvorum.api.GroupMember;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.net.protocol.Response;
import io.kvorum.raft.internal.runtime.Ticker;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Stream;

/** Adds to the leader's view of the members the status that only each member itself knows. */
public final class NodeStatuses {

  private static final long ANSWER_MILLIS = 2_000;

  private NodeStatuses() {}

  /**
   * The members, with the reason why a voter is not ready in its {@code trouble} field. The future
   * never fails.
   *
   * @param ask asks a member for its status
   */
  public static CompletableFuture<SortedMap<String, GroupMember>> addTo(
      SortedMap<String, GroupMember> members,
      Function<GroupMember, CompletableFuture<PeerAnswer>> ask,
      Ticker ticker) {
    SortedMap<String, GroupMember> reported = new ConcurrentSkipListMap<>(members);
    return CompletableFuture.allOf(
            members.values().stream()
                .filter(
                    member -> member.role() == GroupMember.Role.VOTER && member.trouble().isEmpty())
                .map(member ->
                    problem(
                            ticker,
                            CompletableFuture.completedFuture(member).thenCompose(ask),
                            status ->
                                Stream.of(status.unfit(), status.behind(), status.groupsBehind()))
                        .thenAccept(why -> reported.put(member.id(), with(member, why))))
                .toArray(CompletableFuture<?>[]::new))
        .thenApply(nothing -> new TreeMap<>(reported));
  }

  /**
   * These reasons in the status of a replica, or the reason why the replica does not answer. Empty
   * for a release that reports no status. The future is bounded, and never fails.
   */
  public static CompletableFuture<Optional<String>> problem(
      Ticker ticker,
      CompletableFuture<PeerAnswer> asked,
      Function<PeerAnswer.NodeStatus, Stream<Optional<String>>> reasons) {
    return Response.to(
            new PeerRequest.AskNodeStatus(),
            ticker.orTimeout(asked, ANSWER_MILLIS, TimeUnit.MILLISECONDS))
        .thenApply(response ->
            response.isAnswered()
                ? response.answer().stream()
                    .flatMap(reasons)
                    .flatMap(Optional::stream)
                    .reduce((some, more) -> some + "; " + more)
                : Optional.of(response.why()));
  }

  private static GroupMember with(GroupMember member, Optional<String> problem) {
    return new GroupMember(
        member.id(),
        member.address(),
        member.role(),
        member.leads(),
        member.reachable(),
        member.entriesBehind(),
        problem);
  }
}
