// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.chaos;

import io.kvorum.api.KvException;
import io.kvorum.testkit.process.ReplicaProcessException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/** Bounded waits for a cluster. */
final class Patience {

  /** On a busy machine a process may take half a minute to start, and elections time out. */
  private static final Duration LONGEST = Duration.ofMinutes(5);

  private static final long POLL_MILLIS = 50;

  private Patience() {}

  /** Repeats an action that the cluster refuses or does not answer, as an operator would. */
  static void repeat(String what, Runnable action) throws InterruptedException {
    await(
        what,
        () -> {
          action.run();
          return true;
        });
  }

  static void await(String what, BooleanSupplier condition) throws InterruptedException {
    await(what, LONGEST, condition);
  }

  /**
   * Waits for a condition. A call that the cluster refuses or does not answer counts as false.
   *
   * @throws IllegalStateException after the bound, with the last refusal
   */
  static void await(String what, Duration bound, BooleanSupplier condition)
      throws InterruptedException {
    long end = System.nanoTime() + bound.toNanos();
    String refusal = "";
    do {
      try {
        if (condition.getAsBoolean()) {
          return;
        }
      } catch (ReplicaProcessException | KvException e) {
        refusal = ": " + e.getMessage();
      }
      TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
    } while (System.nanoTime() - end < 0);
    throw new IllegalStateException(
        "timed out after " + bound.toSeconds() + " s waiting until " + what + refusal);
  }
}
