// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.driver;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Time that passes only while a thread waits, or when the test says so. Each thread has its own.
 */
final class SimulatedTime implements Time {

  private static final class Timeline {
    long now;
    final TreeMap<Long, List<CompletableFuture<Long>>> answers = new TreeMap<>();
  }

  @SuppressWarnings("ThreadLocalUsage") // each test begins at 0
  private final ThreadLocal<Timeline> timelines = ThreadLocal.withInitial(Timeline::new);

  /** An answer that comes so much later. */
  CompletableFuture<Long> after(long millis) {
    CompletableFuture<Long> answer = new CompletableFuture<>();
    long due = nanos() + TimeUnit.MILLISECONDS.toNanos(millis);
    timelines.get().answers.computeIfAbsent(due, time -> new ArrayList<>()).add(answer);
    return answer;
  }

  /** The calling thread stands still for so long. */
  void stall(long millis) {
    timelines.get().now += TimeUnit.MILLISECONDS.toNanos(millis);
  }

  @Override
  public long nanos() {
    return timelines.get().now;
  }

  @Override
  public <T> @Nullable T poll(BlockingQueue<T> queue, long deadline) {
    Timeline own = timelines.get();
    while (queue.isEmpty()) {
      Map.Entry<Long, List<CompletableFuture<Long>>> next = own.answers.firstEntry();
      if (next == null || next.getKey() > deadline) {
        own.now = Math.max(own.now, deadline);
        return null;
      }
      own.answers.remove(next.getKey());
      own.now = Math.max(own.now, next.getKey());
      next.getValue().forEach(answer -> answer.complete(0L));
    }
    return queue.poll();
  }
}
