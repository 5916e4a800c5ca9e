// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.failover;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.kvorum.raft.KvNode;
import io.kvorum.testkit.process.ReplicaProgram;
import java.io.IOException;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * A process of a rolling restart: a node whose service makes puts and gets at a fixed rate. It uses
 * only the public API of the last release. Its commands:
 *
 * <pre>
 * FIRST-PUT      answers when a put has returned
 * READY          true or false
 * CAN-STOP id    true or false
 * SERVE rate     begins the calls, so many a second
 * CALLS          the {@link Calls} that have ended since the last such command
 * DRAIN          ends the calls, and waits for the open ones
 * </pre>
 */
public final class ServingNode {

  private static final int KEYS = 1_000;
  private static final int VALUE_BYTES = 100;

  // guarded by this
  private Calls ended = Calls.NONE;
  private int open;
  private boolean isDraining;

  private ServingNode() {}

  /** The arguments are those of {@link ReplicaProgram}. */
  public static void main(String[] arguments) throws IOException {
    ServingNode service = new ServingNode();
    System.exit(
        ReplicaProgram.run(
            arguments,
            builder -> builder,
            Map.of(
                "FIRST-PUT", (node, none) -> firstPut(node),
                "READY", (node, none) -> String.valueOf(node.ready().isYes()),
                "CAN-STOP", (node, id) -> String.valueOf(node.cluster().status().canStop(id)),
                "SERVE", (node, rate) -> service.serve(node, Integer.parseInt(rate)),
                "CALLS", (node, none) -> service.take().words(),
                "DRAIN", (node, none) -> service.drain())));
  }

  private static String firstPut(KvNode node) {
    var _ = node.kv().put(new byte[1], new byte[1]);
    return "";
  }

  private String serve(KvNode node, int rate) {
    Thread caller = new Thread(() -> call(node, TimeUnit.SECONDS.toNanos(1) / rate), "caller");
    caller.setDaemon(true);
    caller.start();
    return "";
  }

  /* A call is timed from when it was due, so a stall of this thread counts too. */
  private void call(KvNode node, long periodNanos) {
    long begin = System.nanoTime();
    for (long number = 0; ; number++) {
      long due = begin + number * periodNanos;
      while (due - System.nanoTime() > 0) {
        LockSupport.parkNanos(due - System.nanoTime());
      }
      if (!begins()) {
        return;
      }
      byte[] key = ("key" + number / 2 % KEYS).getBytes(US_ASCII);
      CompletableFuture<?> _ =
          CompletableFuture.completedFuture(number % 2 == 0)
              .thenCompose(puts ->
                  puts
                      ? node.kv().putAsync(key, new byte[VALUE_BYTES]).thenRun(() -> {})
                      : node.kv().getAsync(key).thenRun(() -> {}))
              .whenComplete((nothing, error) -> ends(System.nanoTime() - due, error != null));
    }
  }

  private synchronized boolean begins() {
    open += isDraining ? 0 : 1;
    return !isDraining;
  }

  private synchronized void ends(long nanos, boolean hasFailed) {
    ended = ended.plus(new Calls(1, hasFailed ? 1 : 0, nanos / 1e6));
    open--;
    notifyAll();
  }

  private synchronized Calls take() {
    Calls taken = ended;
    ended = Calls.NONE;
    return taken;
  }

  /* Each call ends at its deadline. */
  private synchronized String drain() throws IOException {
    isDraining = true;
    try {
      while (open > 0) {
        wait();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted", e);
    }
    return "";
  }
}
