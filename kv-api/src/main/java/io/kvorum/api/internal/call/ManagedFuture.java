// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal.call;

import java.util.Objects;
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
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * A future for users. It waits as {@link Blocking} does, and so do its dependent stages.
 *
 * <p>But a stage such as {@code thenApplyAsync} or {@code thenCompose} may need a thread of the
 * waiting thread's pool. If all threads waited for such stages, none would be left to run them. So
 * when the pool has no spare thread, those stages fall back to the wait of the JDK.
 *
 * <p>A future may have a context, which wraps the tasks that run its dependent stages, and theirs.
 * The body of a transaction follows its futures in that way.
 */
public class ManagedFuture<T extends @Nullable Object> extends CompletableFuture<T> {

  final @Nullable UnaryOperator<Runnable> context;
  private volatile boolean mayNeedPool;

  public ManagedFuture() {
    this(null);
  }

  /** The code that completes it must run in the context. */
  ManagedFuture(@Nullable UnaryOperator<Runnable> context) {
    this.context = context;
  }

  @Override
  public <U extends @Nullable Object> CompletableFuture<U> newIncompleteFuture() {
    ManagedFuture<U> stage = new ManagedFuture<>(context);
    stage.mayNeedPool = true;
    return stage;
  }

  @Override
  public T join() {
    if (mustPark()) {
      Blocking.awaitUninterruptibly(this, mayNeedPool);
    }
    return super.join();
  }

  @Override
  public T get() throws InterruptedException, ExecutionException {
    if (mustPark()) {
      Blocking.await(this, mayNeedPool);
    }
    return super.get();
  }

  @Override
  public T get(long timeout, TimeUnit unit)
      throws InterruptedException, ExecutionException, TimeoutException {
    if (mustPark()) {
      Blocking.await(this, mayNeedPool, timeout, unit);
    }
    return super.get(timeout, unit);
  }

  private boolean mustPark() {
    return !super.isDone() && Blocking.isInPool();
  }

  // ---- stages that run in the thread which completes this future -----------------------------

  private <U extends @Nullable Object> CompletableFuture<U> direct(CompletableFuture<U> stage) {
    ((ManagedFuture<U>) stage).mayNeedPool = mayNeedPool;
    return stage;
  }

  @Override
  public <U extends @Nullable Object> CompletableFuture<U> thenApply(
      Function<? super T, ? extends U> action) {
    return direct(super.thenApply(action));
  }

  @Override
  public CompletableFuture<Void> thenAccept(Consumer<? super T> action) {
    return direct(super.thenAccept(action));
  }

  @Override
  public CompletableFuture<Void> thenRun(Runnable action) {
    return direct(super.thenRun(action));
  }

  @Override
  public CompletableFuture<T> whenComplete(BiConsumer<? super T, ? super Throwable> action) {
    return direct(super.whenComplete(action));
  }

  @Override
  public <U extends @Nullable Object> CompletableFuture<U> handle(
      BiFunction<? super T, Throwable, ? extends U> action) {
    return direct(super.handle(action));
  }

  @Override
  public CompletableFuture<T> exceptionally(Function<Throwable, ? extends T> action) {
    return direct(super.exceptionally(action));
  }

  @Override
  public CompletableFuture<T> copy() {
    return direct(super.copy());
  }

  // ---- stages that another future may complete -----------------------------------------------

  /* That future may be none of ours, and its thread in no context. */
  private <U extends @Nullable Object> CompletableFuture<U> relayed(CompletableFuture<U> stage) {
    if (context == null) {
      return stage;
    }
    CompletableFuture<U> relay = newIncompleteFuture();
    var _ =
        stage.whenCompleteAsync(
            (value, error) -> {
              boolean _ =
                  error == null ? relay.complete(value) : relay.completeExceptionally(error);
            },
            Runnable::run);
    return relay;
  }

  @Override
  public <U extends @Nullable Object> CompletableFuture<U> thenCompose(
      Function<? super T, ? extends CompletionStage<U>> action) {
    return relayed(super.thenCompose(action));
  }

  @Override
  public <U extends @Nullable Object> CompletableFuture<U> thenComposeAsync(
      Function<? super T, ? extends CompletionStage<U>> action) {
    return thenComposeAsync(action, super.defaultExecutor());
  }

  @Override
  public <U extends @Nullable Object, V extends @Nullable Object> CompletableFuture<V> thenCombine(
      CompletionStage<? extends U> other, BiFunction<? super T, ? super U, ? extends V> action) {
    return context == null
        ? super.thenCombine(other, action)
        : thenCombineAsync(other, action, Runnable::run);
  }

  // ---- stages that run in an executor --------------------------------------------------------

  final Executor inContext(Executor executor) {
    UnaryOperator<Runnable> wrap = context;
    Objects.requireNonNull(executor);
    return wrap == null ? executor : task -> executor.execute(wrap.apply(task));
  }

  @Override
  public Executor defaultExecutor() {
    return inContext(super.defaultExecutor());
  }

  @Override
  public <U extends @Nullable Object> CompletableFuture<U> thenApplyAsync(
      Function<? super T, ? extends U> action, Executor executor) {
    return super.thenApplyAsync(action, inContext(executor));
  }

  @Override
  public CompletableFuture<Void> thenAcceptAsync(Consumer<? super T> action, Executor executor) {
    return super.thenAcceptAsync(action, inContext(executor));
  }

  @Override
  public CompletableFuture<Void> thenRunAsync(Runnable action, Executor executor) {
    return super.thenRunAsync(action, inContext(executor));
  }

  @Override
  public <U extends @Nullable Object> CompletableFuture<U> thenComposeAsync(
      Function<? super T, ? extends CompletionStage<U>> action, Executor executor) {
    return relayed(super.thenComposeAsync(action, inContext(executor)));
  }

  @Override
  public CompletableFuture<T> whenCompleteAsync(
      BiConsumer<? super T, ? super Throwable> action, Executor executor) {
    return super.whenCompleteAsync(action, inContext(executor));
  }

  @Override
  public <U extends @Nullable Object> CompletableFuture<U> handleAsync(
      BiFunction<? super T, Throwable, ? extends U> action, Executor executor) {
    return super.handleAsync(action, inContext(executor));
  }

  @Override
  public CompletableFuture<T> exceptionallyAsync(
      Function<Throwable, ? extends T> action, Executor executor) {
    return super.exceptionallyAsync(action, inContext(executor));
  }

  @Override
  public CompletableFuture<T> exceptionallyComposeAsync(
      Function<Throwable, ? extends CompletionStage<T>> action, Executor executor) {
    return super.exceptionallyComposeAsync(action, inContext(executor));
  }

  @Override
  public <U extends @Nullable Object, V extends @Nullable Object>
      CompletableFuture<V> thenCombineAsync(
          CompletionStage<? extends U> other,
          BiFunction<? super T, ? super U, ? extends V> action,
          Executor executor) {
    return super.thenCombineAsync(other, action, inContext(executor));
  }

  @Override
  public <U extends @Nullable Object> CompletableFuture<Void> thenAcceptBothAsync(
      CompletionStage<? extends U> other,
      BiConsumer<? super T, ? super U> action,
      Executor executor) {
    return super.thenAcceptBothAsync(other, action, inContext(executor));
  }

  @Override
  public CompletableFuture<Void> runAfterBothAsync(
      CompletionStage<?> other, Runnable action, Executor executor) {
    return super.runAfterBothAsync(other, action, inContext(executor));
  }

  @Override
  public <U extends @Nullable Object> CompletableFuture<U> applyToEitherAsync(
      CompletionStage<? extends T> other, Function<? super T, U> action, Executor executor) {
    return super.applyToEitherAsync(other, action, inContext(executor));
  }

  @Override
  public CompletableFuture<Void> acceptEitherAsync(
      CompletionStage<? extends T> other, Consumer<? super T> action, Executor executor) {
    return super.acceptEitherAsync(other, action, inContext(executor));
  }

  @Override
  public CompletableFuture<Void> runAfterEitherAsync(
      CompletionStage<?> other, Runnable action, Executor executor) {
    return super.runAfterEitherAsync(other, action, inContext(executor));
  }
}
