// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import io.kvorum.fsm.ProposalGate;
import io.kvorum.fsm.wire.Commands;
import io.kvorum.fsm.wire.Reply;
import io.kvorum.fsm.wire.Request;
import io.kvorum.raft.internal.group.raft.LeaderRoute;
import io.kvorum.raft.internal.group.raft.UnreachableVoters;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/** Has leaders put other requests into the log than they were asked to: a fault to be found. */
public final class PlantedCommands {

  private PlantedCommands() {}

  /**
   * Plants it into a node that is about to start.
   *
   * @param faults makes one for each group of the node
   */
  public static void into(KvNode.Builder node, Supplier<UnaryOperator<Request>> faults) {
    into(node, faults, request -> CompletableFuture.completedFuture(true));
  }

  /**
   * The same for leaders that may be slow.
   *
   * @param delay completes when the entry with a request may be proposed
   */
  public static void into(
      KvNode.Builder node,
      Supplier<UnaryOperator<Request>> faults,
      Function<Request, CompletableFuture<?>> delay) {
    ((NodeBuilder) node).route(real -> new Changed(real, faults.get(), delay));
  }

  /** A group that goes on taking writes of keys that it has handed over. */
  public static Request keepMovedKeys(Request request) {
    return request instanceof Request.HandOver step
            && (step.step() == Request.HandOver.Step.CLOSE
                || step.step() == Request.HandOver.Step.GIVE)
        ? new Request.Clock(0)
        : request;
  }

  /** Whether it is the step of a move in which a group takes the keys that were copied to it. */
  public static boolean takesKeys(Request request) {
    return request instanceof Request.Once once
        ? takesKeys(once.request())
        : request instanceof Request.HandOver step && step.step() == Request.HandOver.Step.TAKE;
  }

  /** Has the node's host tell the time late. */
  public static void clockBehind(KvNode.Builder node, long millis) {
    ((NodeBuilder) node).clock(() -> System.currentTimeMillis() - millis);
  }

  private record Changed(
      LeaderRoute real, UnaryOperator<Request> fault, Function<Request, CompletableFuture<?>> delay)
      implements LeaderRoute {

    private Request change(Request request) {
      return request instanceof Request.Once once
          ? new Request.Once(
              once.session(),
              once.sequence(),
              once.acknowledgedBelow(),
              fault.apply(once.request()))
          : fault.apply(request);
    }

    @Override
    public CompletableFuture<Reply> propose(ProposalGate command) {
      List<Request> requests =
          Commands.decode(command.getContent()).requests().stream().map(this::change).toList();
      return CompletableFuture.allOf(
              requests.stream().map(delay).toArray(CompletableFuture<?>[]::new))
          .thenCompose(due -> propose(command, Commands.of(requests)));
    }

    private CompletableFuture<Reply> propose(ProposalGate command, ByteString content) {
      return real.propose(
          new ProposalGate() {
            @Override
            public ByteString getContent() {
              return content;
            }

            @Override
            public void pass() {
              command.pass();
            }

            @Override
            public void committed(long loggedNanos) {
              command.committed(loggedNanos);
            }
          });
    }

    @Override
    public String self() {
      return real.self();
    }

    @Override
    public Optional<String> leader() {
      return real.leader();
    }

    @Override
    public boolean isElected() {
      return real.isElected();
    }

    @Override
    public CompletableFuture<PeerAnswer> ask(String peer, PeerRequest request) {
      return real.ask(peer, request);
    }

    @Override
    public UnreachableVoters absence() {
      return real.absence();
    }
  }
}
