// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.net.protocol;

import io.kvorum.api.KvException;
import io.kvorum.raft.internal.net.protocol.NodeProto.StatusProto;
import io.kvorum.raft.internal.net.protocol.PeerAnswer.Refused;
import io.kvorum.raft.internal.runtime.CompletionCause;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * How a request has ended: with the answer that its type names, with a refusal, or with a failure.
 * An answer of another type is a failure. Immutable.
 */
public final class Response<A extends PeerAnswer> {

  // Exactly one is set.
  private final @Nullable A answer;
  private final @Nullable Refused refusal;
  private final @Nullable Throwable failure;

  private Response(@Nullable A answer, @Nullable Refused refusal, @Nullable Throwable failure) {
    this.answer = answer;
    this.refusal = refusal;
    this.failure = failure;
  }

  /** The response to a request that is under way. The future never fails. */
  public static <A extends PeerAnswer> CompletableFuture<Response<A>> to(
      PeerRequest.Expects<A> request, CompletableFuture<PeerAnswer> asked) {
    Class<A> type = request.answerType();
    return asked.handle((answer, error) ->
        error == null ? of(type, answer) : new Response<>(null, null, CompletionCause.of(error)));
  }

  /** The response that an answer is to a request that expects this type. */
  public static <A extends PeerAnswer> Response<A> of(Class<A> type, PeerAnswer answer) {
    if (type.isInstance(answer)) {
      return new Response<>(type.cast(answer), null, null);
    }
    return answer instanceof Refused refused
        ? new Response<>(null, refused, null)
        : new Response<>(null, null, new KvException("unexpected response " + answer));
  }

  /** Empty after a refusal or a failure. */
  public Optional<A> answer() {
    return Optional.ofNullable(answer);
  }

  /** The peer's refusal, if it has refused. */
  public Optional<Refused> refusal() {
    return Optional.ofNullable(refusal);
  }

  /** The reason why neither an answer nor a refusal came. */
  public Optional<Throwable> failure() {
    return Optional.ofNullable(failure);
  }

  public boolean isAnswered() {
    return answer != null;
  }

  /** Whether the peer has refused the request as invalid. */
  public boolean isInvalid() {
    return refusal != null && refusal.type() == StatusProto.Type.INVALID_ARGUMENT;
  }

  /** The refusal as an exception, or the failure. Only without an answer. */
  public Throwable cause() {
    return refusal != null ? refusal.exception() : Objects.requireNonNull(failure);
  }

  /** The refusal or the failure, for people. Only without an answer. */
  public String why() {
    return refusal != null ? refusal.why() : CompletionCause.reason(cause());
  }

  /**
   * This response, if it is an answer or a refusal.
   *
   * @throws CompletionException with the failure
   */
  public Response<A> orFail() {
    if (failure != null) {
      throw new CompletionException(failure);
    }
    return this;
  }

  /**
   * The answer.
   *
   * @param refused makes the exception for a refusal
   * @throws CompletionException with the failure
   */
  public A orThrow(Function<Refused, RuntimeException> refused) {
    if (refusal != null) {
      throw refused.apply(refusal);
    }
    return Objects.requireNonNull(orFail().answer);
  }
}
