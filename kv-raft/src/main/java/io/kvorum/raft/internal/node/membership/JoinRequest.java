// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.membership;

import io.kvorum.api.GroupMember;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KvException;
import io.kvorum.api.UnavailableException;
import io.kvorum.raft.internal.group.Origin;
import io.kvorum.raft.internal.group.raft.RaftGroup;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.net.protocol.Response;
import io.kvorum.raft.internal.net.rpc.MemberLookup;
import io.kvorum.raft.internal.net.rpc.PeerLinks;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Ticker;
import io.kvorum.raft.internal.runtime.Waiting;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.ObjLongConsumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Has this replica added to a group that does not know it yet. Confined to one thread.
 *
 * <p>Once the replica is a member, the others may need its vote at any moment. So it first finds
 * out from when on it may vote: it asks the leader, which must not count it among the members, for
 * the commit index. {@link io.kvorum.raft.internal.group.member} says why that is enough.
 */
public final class JoinRequest {

  private static final Logger LOG = LoggerFactory.getLogger(JoinRequest.class);
  private static final long QUESTION_MILLIS = 1_000;

  private final RaftGroup server;
  private final PeerLinks links;
  private final Supplier<Set<String>> others;
  private final boolean asLearner;
  private final Ticker ticker;
  private boolean knowsCommitted; // by the members without this replica

  /**
   * @param others names of the members, as far as this replica knows
   * @param asLearner whether it may stay a learner
   */
  JoinRequest(
      RaftGroup server,
      PeerLinks links,
      Supplier<Set<String>> others,
      boolean asLearner,
      Ticker ticker) {
    this.asLearner = asLearner;
    this.server = server;
    this.links = links;
    this.others = others;
    this.ticker = ticker;
  }

  /**
   * Asks the current leader, and returns when this replica is a member.
   *
   * @param committedBefore called with a leader, and the last index that it has committed without
   *     this replica, before the leader is asked to add this replica; never called if the replica
   *     was a member all along
   * @throws UnavailableException if the replica is no member at the deadline; it may become one
   *     later
   */
  public void join(String address, Deadline deadline, ObjLongConsumer<String> committedBefore) {
    String why = "no member was reached";
    for (String peer : others.get()) {
      try {
        Response<?> response =
            askToBeAdded(orNewerLeader(peer), address, deadline, committedBefore);
        if (response.isAnswered()) {
          return;
        } else if (response.isInvalid()) {
          throw new InvalidArgumentException(response.why());
        }
        why = response.why();
      } catch (KvException e) {
        why = String.valueOf(e.getMessage());
      }
    }
    throw new UnavailableException(
        "replica " + server.self() + " is not a member yet: " + why, null);
  }

  /**
   * Finds out from when on this replica may vote, as {@link #join} does, and does not ask to be
   * added.
   */
  public void prepare(ObjLongConsumer<String> committedBefore) {
    if (!knowsCommitted && server.leader().isEmpty()) {
      for (String peer : others.get()) {
        try {
          findCommitted(peer, committedBefore);
        } catch (UnavailableException e) {
          LOG.debug("{}: could not get the commit index from {}", server.self(), peer, e);
        }
      }
    }
  }

  private void findCommitted(String peer, ObjLongConsumer<String> committedBefore) {
    if (!knowsCommitted && leadsWithoutSelf(peer)) {
      committedBefore.accept(peer, committed(peer));
      knowsCommitted = true;
    }
  }

  /* The address of the leader, if the leader has joined since this replica was told the members. */
  private String orNewerLeader(String peer) {
    return membersAt(peer)
        .flatMap(PeerAnswer.Members::leader)
        .filter(leader -> !others.get().contains(leader.id()))
        .map(GroupMember::address)
        .orElse(peer);
  }

  private Response<?> askToBeAdded(
      String peer, String address, Deadline deadline, ObjLongConsumer<String> committedBefore) {
    findCommitted(peer, committedBefore);
    long millis = Math.max(1, deadline.remainingMillis());
    return ask(
        peer,
        new PeerRequest.AddMember(server.self(), address, millis, asLearner, Origin.NEWCOMER),
        millis);
  }

  private boolean leadsWithoutSelf(String peer) {
    return membersAt(peer)
        .filter(reply -> reply.isFromLeader() && !reply.addresses().containsKey(server.self()))
        .isPresent();
  }

  private Optional<PeerAnswer.Members> membersAt(String peer) {
    return await(new MemberLookup(links, ticker, QUESTION_MILLIS).ask(peer), QUESTION_MILLIS)
        .answer();
  }

  private long committed(String leader) {
    return ask(
            leader,
            new PeerRequest.ReadIndex(server.self(), QUESTION_MILLIS, false),
            QUESTION_MILLIS)
        .orThrow(refused ->
            new UnavailableException(
                "could not get the commit index from " + leader + ": " + refused.why(), null))
        .index();
  }

  private <A extends PeerAnswer> Response<A> ask(
      String peer, PeerRequest.Expects<A> request, long millis) {
    return await(links.call(peer, request, ticker, millis), millis);
  }

  /* Throws a KvException if neither an answer nor a refusal comes. */
  private <A extends PeerAnswer> Response<A> await(
      CompletableFuture<Response<A>> call, long millis) {
    return Waiting.until(
        ticker.deadline(Duration.ofMillis(millis)),
        call.thenApply(Response::orFail),
        UnavailableException::new);
  }
}
