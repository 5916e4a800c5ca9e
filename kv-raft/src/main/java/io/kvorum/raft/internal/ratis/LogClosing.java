// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.ratis;

import io.kvorum.raft.internal.runtime.Scheduler;
import java.util.concurrent.TimeUnit;

/**
 * Shortens the closing of a group. Ratis waits for the writer of the log, which notices the close
 * only after its next task, or after a second without a task. An interrupt could break a write off.
 */
public final class LogClosing {

  private static final long PERIOD_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

  private LogClosing() {}

  /**
   * To be called when a server is about to be closed. Ends when the server is closed, or with the
   * timer.
   */
  public static void hasten(RatisGroup server, Scheduler scheduler) {
    scheduler.later(
        PERIOD_NANOS,
        () -> {
          if (!server.hasStopped()) {
            if (!server.log().isOpened()) {
              RatisInternals.wakeWriter(server.log());
            }
            hasten(server, scheduler);
          }
        });
  }
}
