// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.access;

import io.kvorum.raft.host.HostedGroup;
import io.kvorum.raft.peer.PeerAnswer;
import io.kvorum.raft.peer.PeerGrammar;
import io.kvorum.raft.peer.PeerRequest;
import io.kvorum.raft.peer.Refusal;
import io.kvorum.raft.tls.Right;
import io.kvorum.raft.tls.Speaker;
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
    Function<Speaker, Optional<String>> nodes)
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
  public CompletableFuture<ByteString> answer(ByteString message, Speaker speaker) {
    PeerRequest request;
    try {
      request = PeerGrammar.decodeRequest(message);
    } catch (IOException e) {
      return group.answer(message, speaker); // which says what is wrong with it
    }
    if (request instanceof PeerRequest.TermProbe) {
      return group.answer(message, speaker);
    } else if (request instanceof PeerRequest.Greeting) {
      boolean isNode = nodes.apply(speaker).isEmpty(); // which may join each group
      return group.answer(
          message, isNode ? new Speaker(speaker.hosts(), Set.of(Right.JOIN)) : speaker);
    }
    Optional<String> objection =
        NeededRight.isHeld(request, speaker) ? Optional.empty() : nodes.apply(speaker);
    ByteString content =
        request instanceof PeerRequest.Call call ? call.content() : ByteString.EMPTY;
    CompletableFuture<ByteString> answer = null;
    if (!content.isEmpty() && isOurs(content)) {
      if (objection.isPresent()) {
        return CompletableFuture.completedFuture(
            PeerGrammar.encode(new PeerAnswer.Refused(Refusal.UNAVAILABLE, objection.get())));
      }
      answer = calls.apply(content);
    }
    // To the group, which knows only its own members, it need not prove more.
    return answer != null
        ? answer.thenApply(result -> PeerGrammar.encode(new PeerAnswer.Result(result)))
        : group.answer(message, objection.isPresent() ? speaker : Speaker.TRUSTED);
  }

  private static boolean isOurs(ByteString call) {
    return Question.is(call.byteAt(0)) || RouteCalls.is(call.byteAt(0));
  }
}
