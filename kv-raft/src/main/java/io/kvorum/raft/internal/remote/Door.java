// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.remote;

import io.kvorum.raft.internal.node.HostedGroup;
import io.kvorum.raft.internal.rpc.PeerAnswer;
import io.kvorum.raft.internal.rpc.PeerGrammar;
import io.kvorum.raft.internal.rpc.PeerRequest;
import io.kvorum.raft.internal.rpc.Refusal;
import io.kvorum.raft.internal.tls.PeerIdentity;
import io.kvorum.raft.internal.tls.Right;
import java.io.IOException;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.apache.ratis.statemachine.StateMachine;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * A group of this node whose door is open to all nodes, whether or not they have a replica of it,
 * and to others as far as the access rule says. It also takes calls that are not about its replica
 * alone.
 *
 * @param calls answers the body of a call, with a future that never fails; null: it is for the
 *     group
 * @param nodes says why somebody is none of the nodes; empty if it may be one
 */
public record Door(
    HostedGroup group,
    Function<ByteString, @Nullable CompletableFuture<ByteString>> calls,
    Function<PeerIdentity, Optional<String>> nodes)
    implements HostedGroup {

  @Override
  public StateMachine stateMachine() {
    return group.stateMachine();
  }

  @Override
  public void beforePart(String copy, long bytes, boolean last) {
    group.beforePart(copy, bytes, last);
  }

  @Override
  public CompletableFuture<ByteString> answer(ByteString message, PeerIdentity sender) {
    PeerRequest request;
    try {
      request = PeerGrammar.decodeRequest(message);
    } catch (IOException e) {
      return group.answer(message, sender); // which says what is wrong with it
    }
    if (request instanceof PeerRequest.TermProbe) {
      return group.answer(message, sender);
    } else if (request instanceof PeerRequest.Greeting) {
      boolean isNode = nodes.apply(sender).isEmpty(); // which may join each group
      return group.answer(
          message, isNode ? new PeerIdentity(sender.hosts(), Set.of(Right.JOIN)) : sender);
    }
    Optional<String> denial =
        NeededRight.isHeld(request, sender) ? Optional.empty() : nodes.apply(sender);
    ByteString content =
        request instanceof PeerRequest.Call call ? call.content() : ByteString.EMPTY;
    CompletableFuture<ByteString> answer = null;
    if (!content.isEmpty() && isOurs(content)) {
      if (denial.isPresent()) {
        return CompletableFuture.completedFuture(
            PeerGrammar.encode(new PeerAnswer.Refused(Refusal.UNAVAILABLE, denial.get())));
      }
      answer = calls.apply(content);
    }
    // To the group, which knows only its own members, it need not prove more.
    return answer != null
        ? answer.thenApply(result -> PeerGrammar.encode(new PeerAnswer.Result(result)))
        : group.answer(message, denial.isPresent() ? sender : PeerIdentity.TRUSTED);
  }

  private static boolean isOurs(ByteString call) {
    return Question.is(call.byteAt(0)) || RouteCalls.is(call.byteAt(0));
  }
}
