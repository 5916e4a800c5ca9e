// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal.call;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/*
 * Implementation notes. The thread that completes a future runs its dependents. The thread that
 * answers a call must not run a user's: they may wait for another call, which that very thread is
 * to answer. A caller of get must not run them either, or it would miss its timeout. So the result
 * passes through three futures, in this order:
 *
 *   answer     is completed by the library, and has only the library's dependents.
 *   this       is completed by a callback thread or a waiting caller, whichever comes first. It
 *              alone says whether the call is done, so the methods that cannot be overridden
 *              (allOf and state) agree with the others.
 *   callbacks  is completed by a callback thread, and has the dependents of thenApply and the like.
 *
 * allOf, anyOf and the stages of other futures attach to this future directly. A waiting caller may
 * run those, as with any CompletableFuture.
 */

/**
 * The future that an asynchronous call returns. Waiting for it needs no callback thread. A plain
 * {@code thenApply} does need one, so a method that builds on another call uses {@link #extend} or
 * {@link #extendWithCodec}.
 */
public final class AsyncCall<T extends @Nullable Object> extends ManagedFuture<T> {

  private final CompletableFuture<T> answer;
  private final CompletableFuture<T> callbacks;
  private final Executor callbackThreads;

  /** Completes normally with the answer. */
  private final CompletableFuture<Boolean> answered = new CompletableFuture<>();

  /** The call that must be published before the answer can come, if any. */
  private final @Nullable AsyncCall<?> earlier;

  private AsyncCall(
      CompletableFuture<T> answer,
      Executor callbackThreads,
      @Nullable AsyncCall<?> earlier,
      @Nullable UnaryOperator<Runnable> context) {
    super(context);
    this.callbacks = new ManagedFuture<>(context);
    this.answer = answer;
    this.callbackThreads = callbackThreads;
    this.earlier = earlier;
  }

  /**
   * The future for the caller.
   *
   * @param answer handed to no other code, and certain to complete
   */
  public static <T extends @Nullable Object> CompletableFuture<T> of(
      CompletableFuture<T> answer, Executor callbackThreads) {
    return of(answer, callbackThreads, null);
  }

  /** As {@link #of(CompletableFuture, Executor)}, with the context of {@link ManagedFuture}. */
  public static <T extends @Nullable Object> CompletableFuture<T> of(
      CompletableFuture<T> answer,
      Executor callbackThreads,
      @Nullable UnaryOperator<Runnable> context) {
    return new AsyncCall<>(answer, callbackThreads, null, context).start();
  }

  /**
   * Adds stages to a call. They run on the thread that answers it, so they must neither block nor
   * run code of a user. A stage that makes a further call returns its {@link #answerOf}.
   */
  public static <S extends @Nullable Object, T extends @Nullable Object>
      CompletableFuture<T> extend(
          CompletableFuture<S> call, Function<CompletableFuture<S>, CompletableFuture<T>> stages) {
    return call instanceof AsyncCall<S> own
        ? new AsyncCall<T>(stages.apply(own.answer), own.callbackThreads, own.earlier, own.context)
            .start()
        : stages.apply(call);
  }

  /**
   * As {@link #extend}, for stages that run a user's codec. They run on a callback thread, or on a
   * thread that waits for the result.
   */
  public static <S extends @Nullable Object, T extends @Nullable Object>
      CompletableFuture<T> extendWithCodec(
          CompletableFuture<S> call, Function<CompletableFuture<S>, CompletableFuture<T>> stages) {
    return call instanceof AsyncCall<S> own
        ? new AsyncCall<T>(stages.apply(own.published()), own.callbackThreads, own, own.context)
            .start()
        : stages.apply(call);
  }

  /**
   * The result of a call of {@code ReplicatedKv}, for stages like those of {@link #extend}. It must
   * not reach a user.
   */
  public static <T extends @Nullable Object> CompletableFuture<T> answerOf(
      CompletableFuture<T> call) {
    return call instanceof AsyncCall<T> own ? own.answer : call;
  }

  private CompletableFuture<T> start() {
    var _ =
        answer.whenComplete((value, error) -> {
          answered.complete(true);
          inContext(callbackThreads).execute(() -> runCallbacks(value, error));
        });
    return this;
  }

  /* A future keeps the failure of a dependent, unless that failure's toString throws. */
  private void runCallbacks(T value, @Nullable Throwable error) {
    ApplicationCode.runReportingUncaught(this::publish);
    ApplicationCode.runReportingUncaught(
        error == null
            ? () -> callbacks.complete(value)
            : () -> callbacks.completeExceptionally(error));
  }

  /* Completes this future if the answer has come. */
  private void publish() {
    if (answer.isDone() && !super.isDone()) {
      var _ =
          answer.handle((value, error) ->
              error == null ? super.complete(value) : super.completeExceptionally(error));
    }
  }

  private CompletableFuture<T> published() {
    return super.copy();
  }

  // ---- waiting and polling -------------------------------------------------------------------

  /* Publishes the answers that have come, and returns what to wait for next. */
  private CompletableFuture<?> advance() {
    StackReserve.checkStep();
    if (earlier != null && !answer.isDone()) {
      CompletableFuture<?> next = earlier.advance();
      if (!earlier.isPublished()) {
        return anyOf(next, answered);
      }
    }
    publish();
    return isPublished() ? completedFuture(true) : answered;
  }

  private boolean isPublished() {
    return super.isDone();
  }

  @Override
  public T join() {
    while (!isPublished()) {
      Blocking.join(advance());
    }
    return super.join();
  }

  @Override
  public T get() throws InterruptedException, ExecutionException {
    while (!isPublished()) {
      Blocking.get(advance());
    }
    return super.get();
  }

  @Override
  public T get(long timeout, TimeUnit unit)
      throws InterruptedException, ExecutionException, TimeoutException {
    long nanos = Math.max(0, unit.toNanos(timeout));
    long begun = System.nanoTime();
    while (!isPublished()) {
      Blocking.get(advance(), nanos - (System.nanoTime() - begun), TimeUnit.NANOSECONDS);
    }
    return super.get();
  }

  @Override
  public boolean isDone() {
    if (super.getNumberOfDependents() == 0) { // a poll leaves dependents to a callback thread
      publish();
    }
    return isPublished();
  }

  @Override
  public T getNow(T valueIfAbsent) {
    return isDone() ? super.join() : valueIfAbsent;
  }

  @Override
  public boolean isCompletedExceptionally() {
    return isDone() && super.isCompletedExceptionally();
  }

  @Override
  public int getNumberOfDependents() {
    return super.getNumberOfDependents() + callbacks.getNumberOfDependents();
  }

  // ---- completion by the caller --------------------------------------------------------------

  @Override
  public boolean complete(T value) {
    StackReserve.checkStep();
    boolean isFirst = answer.complete(value);
    publish();
    return isFirst;
  }

  @Override
  public boolean completeExceptionally(Throwable error) {
    StackReserve.checkStep();
    boolean isFirst = answer.completeExceptionally(error);
    publish();
    return isFirst;
  }

  @Override
  public boolean cancel(boolean mayInterruptIfRunning) {
    StackReserve.checkStep();
    boolean isCancelled = answer.cancel(mayInterruptIfRunning);
    publish();
    return isCancelled;
  }

  @Override
  public CompletableFuture<T> completeAsync(Supplier<? extends T> supplier, Executor executor) {
    var _ = answer.completeAsync(supplier, executor);
    return this;
  }

  @Override
  public void obtrudeValue(T value) {
    answer.obtrudeValue(value);
    super.obtrudeValue(value);
  }

  @Override
  public void obtrudeException(Throwable error) {
    answer.obtrudeException(error);
    super.obtrudeException(error);
  }

  // ---- dependents without an executor --------------------------------------------------------

  /* A dependent of a call that is done runs at once, in the thread that adds it. */
  private CompletableFuture<T> stage() {
    if (!isPublished()) {
      return callbacks;
    }
    CompletableFuture<T> done = new ManagedFuture<>(context);
    var _ =
        answer.handle((value, error) ->
            error == null ? done.complete(value) : done.completeExceptionally(error));
    return done;
  }

  private static <U extends @Nullable Object> CompletionStage<U> stageOf(CompletionStage<U> other) {
    return other instanceof AsyncCall<U> own ? own.stage() : other;
  }

  @Override
  public <U extends @Nullable Object> CompletableFuture<U> thenApply(
      Function<? super T, ? extends U> action) {
    return stage().thenApply(action);
  }

  @Override
  public CompletableFuture<Void> thenAccept(Consumer<? super T> action) {
    return stage().thenAccept(action);
  }

  @Override
  public CompletableFuture<Void> thenRun(Runnable action) {
    return stage().thenRun(action);
  }

  @Override
  public <U extends @Nullable Object> CompletableFuture<U> thenCompose(
      Function<? super T, ? extends CompletionStage<U>> action) {
    return stage().thenCompose(action);
  }

  @Override
  public CompletableFuture<T> whenComplete(BiConsumer<? super T, ? super Throwable> action) {
    return stage().whenComplete(action);
  }

  @Override
  public <U extends @Nullable Object> CompletableFuture<U> handle(
      BiFunction<? super T, Throwable, ? extends U> action) {
    return stage().handle(action);
  }

  @Override
  public CompletableFuture<T> exceptionally(Function<Throwable, ? extends T> action) {
    return stage().exceptionally(action);
  }

  @Override
  public CompletableFuture<T> exceptionallyCompose(
      Function<Throwable, ? extends CompletionStage<T>> action) {
    return stage().exceptionallyCompose(action);
  }

  @Override
  public <U extends @Nullable Object, V extends @Nullable Object> CompletableFuture<V> thenCombine(
      CompletionStage<? extends U> other, BiFunction<? super T, ? super U, ? extends V> action) {
    return stage().thenCombine(stageOf(other), action);
  }

  @Override
  public <U extends @Nullable Object> CompletableFuture<Void> thenAcceptBoth(
      CompletionStage<? extends U> other, BiConsumer<? super T, ? super U> action) {
    return stage().thenAcceptBoth(stageOf(other), action);
  }

  @Override
  public CompletableFuture<Void> runAfterBoth(CompletionStage<?> other, Runnable action) {
    return stage().runAfterBoth(stageOf(other), action);
  }

  @Override
  public <U extends @Nullable Object> CompletableFuture<U> applyToEither(
      CompletionStage<? extends T> other, Function<? super T, U> action) {
    return stage().applyToEither(stageOf(other), action);
  }

  @Override
  public CompletableFuture<Void> acceptEither(
      CompletionStage<? extends T> other, Consumer<? super T> action) {
    return stage().acceptEither(stageOf(other), action);
  }

  @Override
  public CompletableFuture<Void> runAfterEither(CompletionStage<?> other, Runnable action) {
    return stage().runAfterEither(stageOf(other), action);
  }

  @Override
  public CompletableFuture<T> copy() {
    return stage().copy();
  }

  @Override
  public CompletionStage<T> minimalCompletionStage() {
    return stage().minimalCompletionStage();
  }
}
