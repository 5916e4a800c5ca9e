// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal.call;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/** A future for users. It waits as {@link Blocking} does, and so do its dependent stages. */
public class ManagedFuture<T extends @Nullable Object> extends CompletableFuture<T> {

  @Override
  public <U extends @Nullable Object> CompletableFuture<U> newIncompleteFuture() {
    return new ManagedFuture<>();
  }

  @Override
  public T join() {
    if (mustPark()) {
      Blocking.awaitUninterruptibly(this);
    }
    return super.join();
  }

  @Override
  public T get() throws InterruptedException, ExecutionException {
    if (mustPark()) {
      Blocking.await(this);
    }
    return super.get();
  }

  @Override
  public T get(long timeout, TimeUnit unit)
      throws InterruptedException, ExecutionException, TimeoutException {
    if (mustPark()) {
      Blocking.await(this, timeout, unit);
    }
    return super.get(timeout, unit);
  }

  private boolean mustPark() {
    return !super.isDone() && Blocking.isInPool();
  }
}
