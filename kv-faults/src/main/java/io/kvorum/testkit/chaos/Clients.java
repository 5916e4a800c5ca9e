// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.chaos;

import io.kvorum.api.KvException;
import io.kvorum.api.internal.call.Blocking;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Clients that make calls until they are stopped, each on a thread of its own. */
final class Clients implements AutoCloseable {

  private static final long END_SECONDS = 180;
  private static final long PAUSE_AFTER_FAILURE_MILLIS = 20;

  private final long pauseMillis;
  private final Pauses pauses;
  private final ExecutorService threads;
  private final List<Future<?>> working = new ArrayList<>();
  private volatile boolean ended;

  /**
   * @param most the largest number of clients
   * @param callsPerSecond at most, of all clients together
   */
  Clients(int most, int callsPerSecond, Pauses pauses) {
    this.pauseMillis = TimeUnit.SECONDS.toMillis(most) / callsPerSecond;
    this.pauses = pauses;
    this.threads = Executors.newCachedThreadPool();
  }

  /** Starts one more client. */
  void begin(Client client) {
    begin(client, 0);
  }

  /**
   * Starts a client whose calls cost more: it pauses for at least {@code restMillis} after each
   * call.
   */
  void begin(Client client, long restMillis) {
    working.add(
        threads.submit(() -> {
          while (!ended) {
            TimeUnit.MILLISECONDS.sleep(Math.max(restMillis, callAndTell(client)));
          }
          return null;
        }));
  }

  private long callAndTell(Client client) {
    try {
      if (client.call()) {
        pauses.acknowledged();
      }
      return pauseMillis;
    } catch (KvException e) {
      // The error is recorded where it matters. A client that retried at once would fill the
      // history with calls to a replica that is down.
      return Math.max(pauseMillis, PAUSE_AFTER_FAILURE_MILLIS);
    }
  }

  /** Whether a client has seen a broken promise; {@link #end} tells which. */
  boolean isBroken() {
    return working.stream().anyMatch(Future::isDone);
  }

  /**
   * Stops all clients, and waits for their last calls.
   *
   * @throws AssertionError if a client has seen a broken promise
   */
  void end() throws InterruptedException {
    ended = true;
    for (Future<?> work : working) {
      await(work);
    }
  }

  private static void await(Future<?> work) throws InterruptedException {
    try {
      var _ = Blocking.get(work, END_SECONDS, TimeUnit.SECONDS);
    } catch (ExecutionException e) {
      if (e.getCause() instanceof Error error) {
        throw error;
      }
      throw new IllegalStateException("a test client failed: " + e.getCause(), e.getCause());
    } catch (TimeoutException e) {
      throw new AssertionError("a call has not ended within " + END_SECONDS + " s", e);
    }
  }

  @Override
  public void close() {
    ended = true;
    threads.shutdownNow();
  }
}
