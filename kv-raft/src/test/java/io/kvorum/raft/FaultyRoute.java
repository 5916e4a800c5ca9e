// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import io.kvorum.fsm.ProposalGate;
import io.kvorum.fsm.wire.Command;
import io.kvorum.fsm.wire.Commands;
import io.kvorum.fsm.wire.Reply;
import io.kvorum.fsm.wire.Request;
import io.kvorum.raft.internal.group.raft.LeaderRoute;
import io.kvorum.raft.internal.group.raft.UnreachableVoters;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/** A node's ways into the log, on which writes with a key in them meet what the test says. */
final class FaultyRoute implements UnaryOperator<LeaderRoute>, LeaderRoute {

  /** What happens to a write. */
  enum Fault {
    NONE,
    /** It is carried out, and the answer is lost. */
    ANSWER_LOST,
    /** It is carried out, and no answer comes. */
    ANSWER_HANGS,
    /** It stays under way, nobody knows where. */
    UNDER_WAY
  }

  private volatile LeaderRoute inner = this;
  private volatile Fault fault = Fault.NONE;
  private final AtomicInteger times = new AtomicInteger();
  private final Queue<ByteString> underWay = new ConcurrentLinkedQueue<>();
  final Queue<Request> seen = new ConcurrentLinkedQueue<>();
  volatile boolean withoutSessions;
  volatile boolean withoutHistory;
  volatile Consumer<Request.Once> beforeWrite = once -> {};

  /** Adds an entry to a log, which may have no history and so take no write. */
  static void letTimePass(KvNode node) {
    Deadline deadline = Scheduler.SYSTEM.deadline(Duration.ofMinutes(1));
    var _ = node.first().replica().urgently(new Request.Clock(0), deadline).join();
  }

  @Override
  public LeaderRoute apply(LeaderRoute real) {
    inner = real;
    return this;
  }

  void next(int count, Fault what) {
    times.set(count);
    fault = what;
  }

  /** How many faults are still to come. */
  int left() {
    return times.get();
  }

  /** Lets what is under way arrive; completes when it is carried out. */
  List<CompletableFuture<Reply>> arrive() {
    fault = Fault.NONE;
    return underWay.stream().map(command -> inner.propose(gate(command))).toList();
  }

  /** Has a command carried out, past all faults. */
  void carryOut(Request request) {
    var _ = inner.propose(gate(Commands.of(request))).join();
  }

  private Fault take(ByteString content) {
    Command command = Commands.decode(content);
    seen.addAll(command.requests());
    boolean write = false;
    for (Request request : command.requests()) {
      if (request instanceof Request.Once once && isOfCaller(once.request())) {
        write = true;
        beforeWrite.accept(once);
      }
    }
    boolean hit = write && times.getAndUpdate(n -> Math.max(0, n - 1)) > 0;
    return hit ? fault : Fault.NONE;
  }

  /* The last steps of a move go on after its call has returned. */
  private static boolean isOfCaller(Request request) {
    return !(request instanceof Request.Fence
        || request instanceof Request.HandOver
        || request instanceof Request.Routes);
  }

  private ByteString changed(ByteString content) {
    if (!withoutSessions) {
      return content;
    }
    return Commands.of(
        Commands.decode(content).requests().stream()
            .map(request -> request instanceof Request.Once once ? once.request() : request)
            .toList());
  }

  @Override
  public CompletableFuture<Reply> propose(ProposalGate command) {
    if (withoutHistory
        && Commands.decode(command.getContent()).requests().stream()
            .anyMatch(Request.BeginHistory.class::isInstance)) {
      return CompletableFuture.failedFuture(new IOException("not yet"));
    }
    Fault met = take(command.getContent());
    if (met == Fault.UNDER_WAY) {
      command.pass();
      underWay.add(command.getContent());
      return new CompletableFuture<>();
    }
    CompletableFuture<Reply> reply = inner.propose(withoutSessions ? passing(command) : command);
    return switch (met) {
      case ANSWER_LOST ->
          reply.thenCompose(done -> CompletableFuture.failedFuture(new IOException("lost")));
      case ANSWER_HANGS -> reply.thenCompose(done -> new CompletableFuture<>());
      default -> reply;
    };
  }

  @Override
  public CompletableFuture<PeerAnswer> ask(String peer, PeerRequest request) {
    Fault met = Fault.NONE;
    PeerRequest sent = request;
    if (request instanceof PeerRequest.Submit one) {
      met = take(one.command());
      sent = new PeerRequest.Submit(changed(one.command()), one.timeoutMillis(), false, "", 0);
    } else if (request instanceof PeerRequest.SubmitAll all) {
      for (ByteString command : all.commands()) {
        Fault its = take(command);
        met = its == Fault.NONE ? met : its;
      }
      sent =
          new PeerRequest.SubmitAll(
              all.commands().stream().map(this::changed).toList(),
              all.timeoutMillis(),
              false,
              "",
              0);
    }
    CompletableFuture<PeerAnswer> answer = inner.ask(peer, sent);
    return switch (met) {
      case ANSWER_LOST ->
          answer.thenCompose(done -> CompletableFuture.failedFuture(new IOException("lost")));
      case ANSWER_HANGS -> answer.thenCompose(done -> new CompletableFuture<>());
      default -> answer;
    };
  }

  private ProposalGate passing(ProposalGate gate) {
    ByteString content = changed(gate.getContent());
    return new ProposalGate() {
      @Override
      public ByteString getContent() {
        return content;
      }

      @Override
      public void pass() {
        gate.pass();
      }
    };
  }

  private static ProposalGate gate(ByteString content) {
    return new ProposalGate() {
      @Override
      public ByteString getContent() {
        return content;
      }

      @Override
      public void pass() {}
    };
  }

  @Override
  public String self() {
    return inner.self();
  }

  @Override
  public Optional<String> leader() {
    return inner.leader();
  }

  @Override
  public boolean isElected() {
    return inner.isElected();
  }

  @Override
  public UnreachableVoters absence() {
    return inner.absence();
  }
}
