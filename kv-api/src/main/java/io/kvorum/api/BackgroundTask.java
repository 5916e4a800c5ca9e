// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import java.util.Optional;

/**
 * Work that runs on a daemon thread of its own until it is closed: a {@link KvMap#feed} or a {@link
 * io.kvorum.api.lock.Lease#runAsLeader leader's task}. Each failure is logged to the SLF4J logger
 * with this type's name, and the work is retried with a backoff that doubles from 100 ms to 10 s.
 * Thread-safe.
 *
 * <p>Example: {@link FeedHandler}.
 */
public interface BackgroundTask extends AutoCloseable {

  /** Returns the last failure, until this process has done the work successfully again. */
  Optional<Throwable> failure();

  /** Blocks until the task has ended, because it, its lease or its store was closed. */
  void join() throws InterruptedException;

  /**
   * Interrupts the task and waits up to ten seconds for it to end, even in an interrupted thread.
   * If the task closes itself, it ends when its current call returns. Idempotent.
   */
  @Override
  void close();
}
