// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.cluster;

import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Transaction;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.internal.StoreInternals;
import io.kvorum.api.internal.lock.LeaseBatch;
import io.kvorum.api.internal.lock.LeaseLog;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A store as a process sees it that may stand still, lose its connection, or die. What it calls
 * while it stands still is carried out when it goes on.
 */
final class Pauses {

  private final ReplicatedKv kv;
  private final int shorterLives;

  // guarded by this
  private CompletableFuture<Void> running = CompletableFuture.completedFuture(null);
  private boolean isCut;

  /**
   * @param shorterLives by what each time to live is divided that the store is told; 1 for none
   */
  Pauses(ReplicatedKv kv, int shorterLives) {
    this.kv = kv;
    this.shorterLives = shorterLives;
  }

  synchronized void pause() {
    running = new CompletableFuture<>();
  }

  synchronized void cut() {
    isCut = true;
  }

  /** Ends both. */
  void goOn() {
    CompletableFuture<Void> paused;
    synchronized (this) {
      isCut = false;
      paused = running;
    }
    var _ = paused.complete(null);
  }

  private synchronized CompletableFuture<Void> running() {
    return isCut
        ? CompletableFuture.failedFuture(new UnavailableException("cut off", null))
        : running;
  }

  /**
   * @param hasLog false: a lease finds no state machine, and uses transactions
   */
  ReplicatedKv kv(boolean hasLog) {
    return view(hasLog ? kv : kv.guardedBy(any -> {}));
  }

  private ReplicatedKv view(Object store) {
    return (ReplicatedKv) view(store, ReplicatedKv.class);
  }

  private Object view(Object target, Class<?>... types) {
    return Proxy.newProxyInstance(
        ReplicatedKv.class.getClassLoader(),
        types,
        (proxy, method, arguments) -> call(target, method, arguments));
  }

  @SuppressWarnings("FutureReturnValueIgnored") // the caller of the proxy gets it
  private @Nullable Object call(
      Object store, Method method, @Nullable Object @Nullable [] arguments) throws Throwable {
    if (method.getName().equals("withTimeout")) {
      return view((ReplicatedKv) invoke(store, method, arguments));
    }
    if (method.getName().startsWith("transact") && arguments != null) {
      arguments = new Object[] {shortened(arguments[0])};
    }
    if (method.getName().equals("internals")) {
      return view(invoke(store, method, arguments), StoreInternals.class);
    }
    if (method.getName().equals("leaseLog")) {
      return view(invoke(store, method, arguments), LeaseLog.class);
    }
    if (store instanceof LeaseLog && arguments != null && method.getName().equals("submit")) {
      arguments[1] = shortened((LeaseBatch) Objects.requireNonNull(arguments[1]));
    } else if (!(store instanceof ReplicatedKv)
        || Set.of("watch", "owns", "guards").contains(method.getName())) {
      return invoke(store, method, arguments); // these never wait
    }
    @Nullable Object[] given = arguments;
    if (CompletableFuture.class.isAssignableFrom(method.getReturnType())) {
      return running().thenCompose(nothing -> future(store, method, given));
    }
    var _ = running().join();
    return invoke(store, method, given);
  }

  private static CompletableFuture<Object> future(
      Object store, Method method, @Nullable Object @Nullable [] arguments) {
    try {
      @SuppressWarnings("unchecked") // of the method's type
      CompletableFuture<Object> future =
          (CompletableFuture<Object>) invoke(store, method, arguments);
      return future;
    } catch (Throwable e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  private static Object invoke(Object on, Method method, @Nullable Object @Nullable [] arguments)
      throws Throwable {
    try {
      return method.invoke(on, arguments);
    } catch (InvocationTargetException e) {
      throw e.getCause();
    }
  }

  private LeaseBatch shortened(LeaseBatch batch) {
    return new LeaseBatch(
        batch.lease(),
        batch.sequence(),
        batch.acknowledged(),
        batch.timeToLiveMillis() / shorterLives,
        batch.owner(),
        batch.steps(),
        batch.ends());
  }

  @SuppressWarnings("unchecked") // the body of a transaction
  private @Nullable Object shortened(@Nullable Object body) {
    if (shorterLives == 1 || body == null) {
      return body;
    }
    Function<Transaction, Object> whole = (Function<Transaction, Object>) body;
    return (Function<Transaction, Object>)
        tx ->
            whole.apply(
                (Transaction)
                    Proxy.newProxyInstance(
                        Transaction.class.getClassLoader(),
                        new Class<?>[] {Transaction.class},
                        (proxy, method, arguments) -> {
                          if (arguments != null
                              && arguments.length == 3
                              && arguments[2] instanceof Duration life) {
                            arguments[2] = life.dividedBy(shorterLives);
                          }
                          return invoke(tx, method, arguments);
                        }));
  }
}
