// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.net.rpc;

import io.kvorum.api.internal.call.Blocking;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.net.protocol.Response;
import io.kvorum.raft.internal.runtime.Ticker;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/**
 * Asks nodes, by name or by address, for the members of a group. Its futures never fail.
 * Thread-safe.
 *
 * @param timeoutMillis for each answer
 */
public record MemberLookup(Peers peers, Ticker ticker, long timeoutMillis) {

  /** The response of one node, which may belong to any cluster. */
  public CompletableFuture<Response<PeerAnswer.Members>> ask(String node) {
    return peers.call(node, new PeerRequest.AskMembers(), ticker, timeoutMillis);
  }

  /** The answer of one node; empty if it is silent, refuses, or answers for another group. */
  public CompletableFuture<Optional<PeerAnswer.Members>> find(UUID group, String node) {
    return ask(node)
        .thenApply(response -> response.answer().filter(reply -> reply.group().equals(group)));
  }

  /** Asks several nodes at once, and returns the answers that {@link #find} accepts. */
  public CompletableFuture<List<PeerAnswer.Members>> findAll(UUID group, Collection<String> nodes) {
    List<CompletableFuture<Optional<PeerAnswer.Members>>> answers =
        nodes.stream().map(node -> find(group, node)).toList();
    return CompletableFuture.allOf(answers.toArray(CompletableFuture<?>[]::new))
        .thenApply(
            done -> answers.stream().flatMap(answer -> Blocking.join(answer).stream()).toList());
  }
}
