// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.service;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.internal.call.Blocking;
import io.kvorum.raft.internal.group.Origin;
import io.kvorum.raft.internal.group.member.Identities;
import io.kvorum.raft.internal.net.protocol.NodeProto.CallProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.ResultProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.StatusProto;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.net.protocol.Response;
import io.kvorum.raft.internal.net.tls.PeerIdentity;
import io.kvorum.raft.internal.net.tls.Right;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Ticker;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.BiFunction;
import java.util.function.Function;

/** Gives each request for one group to the handler of its kind. Thread-safe; never blocks. */
public final class Dispatcher {

  private static final long MAX_TIMEOUT_MILLIS = 3_600_000;

  /** Half of what every node takes in one message. */
  private static final int REPLY_BYTES = 512 * 1024;

  private interface Handler {
    CompletableFuture<PeerAnswer> answer(PeerRequest request, Caller caller, PeerIdentity granted);
  }

  private final Authorization authorization;
  private final Map<Class<?>, Handler> handlers = new ConcurrentHashMap<>();
  private final Map<
          CallProto.KindCase, BiFunction<CallProto, Caller, CompletableFuture<ResultProto>>>
      calls = new ConcurrentHashMap<>();

  private final Function<ResultProto, CompletableFuture<ResultProto>> marks;

  /**
   * Without handlers.
   *
   * @param members knows the members of the group
   * @param nodes knows the members of the first group
   * @param marks gets the result of each call, and must not block
   */
  public Dispatcher(
      Identities members,
      Identities nodes,
      Function<ResultProto, CompletableFuture<ResultProto>> marks) {
    this.marks = marks;
    this.authorization = new Authorization(members, nodes);
    onOwned(PeerRequest.Call.class, (call, caller) -> answer(call.call(), caller));
  }

  /** Sets the handler of a request. It must not block. */
  public <R extends PeerRequest> void on(
      Class<R> kind, Function<R, CompletableFuture<PeerAnswer>> handler) {
    onOwned(kind, (request, caller) -> handler.apply(request));
  }

  /** Sets the handler of a request that may keep something for its caller. It must not block. */
  public <R extends PeerRequest> void onOwned(
      Class<R> kind, BiFunction<R, Caller, CompletableFuture<PeerAnswer>> handler) {
    handlers.put(kind, (request, caller, granted) -> handler.apply(kind.cast(request), caller));
  }

  /** Sets a handler that gets the sender, with the rights that the group grants it. */
  public <R extends PeerRequest> void onFrom(
      Class<R> kind, BiFunction<R, PeerIdentity, CompletableFuture<PeerAnswer>> handler) {
    handlers.put(kind, (request, caller, granted) -> handler.apply(kind.cast(request), granted));
  }

  /** Sets the handler of a request that is answered from memory. */
  public <R extends PeerRequest> void atOnce(
      Class<R> kind, BiFunction<R, PeerIdentity, PeerAnswer> handler) {
    onFrom(
        kind,
        (request, sender) -> CompletableFuture.completedFuture(handler.apply(request, sender)));
  }

  /** Sets the handler of a call. It must not block. */
  public void onCall(
      CallProto.KindCase kind, Function<CallProto, CompletableFuture<ResultProto>> handler) {
    onCall(kind, (call, caller) -> handler.apply(call));
  }

  /** Sets the handler of a call that uses its caller's budget or resources. It must not block. */
  void onCall(
      CallProto.KindCase kind,
      BiFunction<CallProto, Caller, CompletableFuture<ResultProto>> handler) {
    calls.put(kind, handler);
  }

  /** Sets a handler that may block, and so runs on these threads. */
  public void onCall(
      CallProto.KindCase kind, Executor threads, Function<CallProto, ResultProto.Builder> handler) {
    onCall(kind, call -> CompletableFuture.supplyAsync(() -> handler.apply(call).build(), threads));
  }

  /** Sets a handler that may block, and names its caller in the audit log. */
  public void onAuditedCall(
      CallProto.KindCase kind,
      Executor threads,
      BiFunction<CallProto, Origin, ResultProto.Builder> handler) {
    onCall(
        kind,
        (call, caller) ->
            CompletableFuture.supplyAsync(
                () -> handler.apply(call, new Origin(call.getCaller(), caller.identity())).build(),
                threads));
  }

  /** See {@link Callers.Handler}. */
  public CompletableFuture<PeerAnswer> answer(PeerRequest request, Caller caller) {
    PeerIdentity sender = caller.identity();
    PeerIdentity granted = authorization.granted(request, sender);
    Optional<String> denial = authorization.denial(request, granted);
    if (denial.isPresent()) {
      // A node may be a member in a moment, and tries again. A client's write ends at once.
      boolean isClient = sender.may(Right.READ) && !sender.may(Right.JOIN);
      boolean isFinal =
          request instanceof PeerRequest.Submit submit && (submit.mayForward() || isClient);
      return CompletableFuture.completedFuture(
          PeerAnswer.Refused.accessDenied(
              isFinal ? StatusProto.Type.INVALID_ARGUMENT : StatusProto.Type.UNAVAILABLE,
              denial.get()));
    }
    var handler = handlers.get(request.getClass());
    if (handler == null) {
      throw new InvalidArgumentException(
          "no group on this node handles requests of type " + request.getClass().getSimpleName());
    }
    return handler.answer(request, caller, granted);
  }

  /** Answers each command as if it had come alone. Completes with the last of these answers. */
  public CompletableFuture<PeerAnswer> answerEach(PeerRequest.SubmitAll all, Caller caller) {
    List<CompletableFuture<PeerAnswer>> each = new ArrayList<>();
    for (PeerRequest.Submit submit : all.each()) {
      try {
        each.add(answer(submit, caller).exceptionally(PeerAnswer.Refused::of));
      } catch (RuntimeException e) {
        each.add(CompletableFuture.completedFuture(PeerAnswer.Refused.of(e)));
      }
    }
    return CompletableFuture.allOf(each.toArray(CompletableFuture<?>[]::new))
        .thenApply(done -> inOneMessage(each.stream().map(Blocking::join).toList()));
  }

  /* Outcomes may name long keys. The sender repeats a write whose outcome is left out. */
  static PeerAnswer.Answers inOneMessage(List<PeerAnswer> answered) {
    List<PeerAnswer> each = new ArrayList<>(answered.size());
    long bytes = 0;
    for (PeerAnswer answer : answered) {
      int size =
          Response.of(PeerAnswer.Applied.class, answer)
              .answer()
              .map(applied -> applied.reply().size())
              .orElse(0);
      if (size > 0 && bytes > 0 && bytes + size > REPLY_BYTES) {
        each.add(
            new PeerAnswer.Refused(
                StatusProto.Type.OUTCOME_UNKNOWN,
                "the write's outcome was too large for the response"));
      } else {
        each.add(answer);
        bytes += size;
      }
    }
    return new PeerAnswer.Answers(each);
  }

  private CompletableFuture<PeerAnswer> answer(CallProto call, Caller caller) {
    var handler = calls.get(call.getKindCase());
    if (handler == null) {
      throw new InvalidArgumentException(
          "this group does not support calls of the kind " + call.getKindCase());
    }
    return handler.apply(call, caller).thenCompose(marks).thenApply(PeerAnswer.Result::new);
  }

  /** The deadline of a request whose sender waits for the given time. */
  public static Deadline deadline(long millis, Ticker ticker) {
    return ticker.deadline(Duration.ofMillis(Math.max(1, Math.min(millis, MAX_TIMEOUT_MILLIS))));
  }
}
