// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal.call;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A future for users. It waits as {@link Blocking} does, and so do its dependent stages.
 *
 * <p>But a stage such as {@code thenApplyAsync} or {@code thenCompose} may need a thread of the
 * waiting thread's pool. If all threads waited for such stages, none would be left to run them. So
 * when the pool has no spare thread, those stages fall back to the wait of the JDK.
 */
public class ManagedFuture<T extends @Nullable Object> extends CompletableFuture<T> {

  private volatile boolean mayNeedPool;

  @Override
  public <U extends @Nullable Object> CompletableFuture<U> newIncompleteFuture() {
    ManagedFuture<U> stage = new ManagedFuture<>();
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
}
