// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal;

import java.util.Map;
import java.util.function.Supplier;

/**
 * Lets a framework add headers to the jobs of a queue, and refuse their completion, without
 * replacing the queue. A queue shares its hook with its views, and with a copy such as a test's
 * spy. Thread-safe.
 *
 * @param <Q> the public type of the queue, which this package must not name
 */
public final class QueueHook<Q> {

  private final Q queue;
  private volatile Supplier<Map<String, String>> headers = Map::of;
  private volatile Runnable completionCheck = () -> {};

  public QueueHook(Q queue) {
    this.queue = queue;
  }

  /** The queue as it was opened. */
  public Q queue() {
    return queue;
  }

  /** Called for each job, in the thread that enqueues it. */
  public Map<String, String> headers() {
    return headers.get();
  }

  /** Replaces the source of the headers. The headers of a view take precedence. */
  public void setHeaders(Supplier<Map<String, String>> source) {
    headers = source;
  }

  /** Throws if the calling thread may not complete a job now. */
  public void checkCompletion() {
    completionCheck.run();
  }

  public void setCompletionCheck(Runnable check) {
    completionCheck = check;
  }
}
