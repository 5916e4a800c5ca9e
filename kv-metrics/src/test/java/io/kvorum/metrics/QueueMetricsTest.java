// SPDX-License-Identifier: Apache-2.0
package io.kvorum.metrics;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.raft.KvNode;
import io.kvorum.records.WorkQueue;
import io.kvorum.records.Workers;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class QueueMetricsTest {

  record Task(int number) {}

  private final MeterRegistry registry = new SimpleMeterRegistry();

  @Test
  void gaugesFollowTheQueueAndAreNanWithoutAStore(@TempDir Path folder) {
    AtomicLong seconds = new AtomicLong();
    try (KvNode node = KvNode.open(folder)) {
      WorkQueue<Task> queue =
          WorkQueue.builder("q", Task.class)
              .maxAttempts(1)
              .clock(() -> Instant.ofEpochSecond(seconds.get()))
              .open(node.kv());
      new QueueMetrics(queue).bindTo(registry);
      queue.enqueue(new Task(0));
      queue.enqueue(new Task(1));
      seconds.set(90);
      awaitGauges(2.0, 0.0, 90.0);
      try (Workers _ = queue.work(1, job -> seconds.addAndGet(1 / job.payload().number()))) {
        awaitGauges(0.0, 1.0, 0.0);
      }
    }
    awaitGauges(Double.NaN, Double.NaN, Double.NaN);
  }

  private void awaitGauges(Double depth, Double deadLetters, Double age) {
    await().untilAsserted(() -> assertThat(gauges()).containsExactly(depth, deadLetters, age));
  }

  private List<Double> gauges() {
    return Stream.of("depth", "dead.letters", "age")
        .map(name -> registry.get("kvorum.queue." + name).tag("queue", "q").gauge().value())
        .toList();
  }
}
