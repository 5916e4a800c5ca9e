// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.queue;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * The threads whose handlers go on although their attempts were interrupted. The lock of the {@link
 * Workers} guards this object.
 */
public final class LostThreads {

  /** How many threads are replaced. Each one keeps its stack and, usually, a socket. */
  public static final int LIMIT = 256;

  /** Above the default number of attempts, and so low that one job cannot reach the limit. */
  static final int LIMIT_PER_JOB = 32;

  private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(1);

  public record Hanging(Thread thread, String job, long interruptedAt) {}

  private final Map<Thread, Hanging> interrupted = new LinkedHashMap<>();
  private final Map<Thread, Hanging> replaced = new LinkedHashMap<>();

  public void interrupt(Thread thread, String job, long now) {
    interrupted.put(thread, new Hanging(thread, job, now));
    thread.interrupt();
  }

  /** The handlers whose threads should be replaced now. */
  public List<Hanging> toReplace(long now) {
    return overdue(now).limit(LIMIT - replaced.size()).toList();
  }

  public void replaced(Hanging handler) {
    interrupted.remove(handler.thread());
    replaced.put(handler.thread(), handler);
  }

  /** Notes that a handler has returned. Returns whether its thread was replaced meanwhile. */
  public boolean returned(Thread thread) {
    interrupted.remove(thread);
    return replaced.remove(thread) != null;
  }

  public int count(long now) {
    return replaced.size() + (int) overdue(now).count();
  }

  public boolean isAtLimit(String job) {
    return replaced.size() >= LIMIT_PER_JOB
        && replaced.values().stream().filter(each -> each.job().equals(job)).count()
            >= LIMIT_PER_JOB;
  }

  private Stream<Hanging> overdue(long now) {
    return interrupted.values().stream()
        .filter(each -> now - each.interruptedAt() >= PATIENCE_NANOS);
  }
}
