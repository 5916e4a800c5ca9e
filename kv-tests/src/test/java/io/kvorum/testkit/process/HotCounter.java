// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.process;

import io.kvorum.api.Counter;
import io.kvorum.api.ReplicatedKv;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;

/** Callers that read and increment one counter. */
public final class HotCounter {

  private static final int CALLERS = 8;
  private static final int CALLS_OF_EACH = 10;

  public static final int CALLS = CALLERS * CALLS_OF_EACH;

  /** Three nodes that take turns need about two; with a queue each they defeat each other. */
  public static final int MAX_RUNS_PER_CALL = 3;

  private HotCounter() {}

  /** Makes {@link #CALLS} calls, and returns how often their bodies have run. */
  public static int race(ReplicatedKv kv, String name) {
    Counter counter = kv.counter(name);
    AtomicInteger runs = new AtomicInteger();
    Runnable caller =
        () -> {
          for (int call = 0; call < CALLS_OF_EACH; call++) {
            long _ =
                kv.transact(tx -> {
                  runs.incrementAndGet();
                  long before = counter.get(tx);
                  LockSupport.parkNanos(5_000_000);
                  counter.add(tx, 1);
                  return before;
                });
          }
        };
    List<CompletableFuture<Void>> callers =
        Stream.generate(() -> CompletableFuture.runAsync(caller, task -> new Thread(task).start()))
            .limit(CALLERS)
            .toList();
    callers.forEach(CompletableFuture::join);
    return runs.get();
  }
}
