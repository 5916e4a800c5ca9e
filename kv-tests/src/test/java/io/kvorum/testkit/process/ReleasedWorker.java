// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.process;

import io.kvorum.api.Codec;
import io.kvorum.api.KvMap;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.raft.KvorumClient;
import io.kvorum.records.Job;
import io.kvorum.records.WorkQueue;
import io.kvorum.records.Workers;
import java.io.IOException;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** A service that uses only the queue of 0.5, for {@link QueueUpgradeTest}. */
public final class ReleasedWorker {

  record Task(@Nullable String key, String name) {}

  private ReleasedWorker() {}

  static WorkQueue.Builder<Task> tasks() {
    return WorkQueue.builder("q", Task.class)
        .orderedBy(Task::key)
        .lease(Duration.ofHours(1))
        .maxAttempts(2)
        .backoff(Duration.ofMillis(10), Duration.ofMillis(10));
  }

  /** For each ordering key, or else for each job's id, the names of the completed jobs. */
  static KvMap<String, String> done(ReplicatedKv kv) {
    return kv.map("done/", Codec.utf8(), Codec.utf8());
  }

  static void complete(ReplicatedKv kv, Job<Task> job, String version) {
    Task task = job.payload();
    job.complete(
        tx -> {
          done(kv)
              .in(tx)
              .merge(task.key() == null ? job.id() : task.key(), task.name() + " ", String::concat);
          kv.counter(version).add(tx, 1);
        });
  }

  /** Works until the counter "stop" is set. Then retries the dead letters, and enqueues a job. */
  public static void main(String[] arguments) throws InterruptedException {
    try (KvorumClient client =
        KvorumClient.builder().seeds(arguments[0]).requestTimeout(Duration.ofMinutes(2)).start()) {
      ReplicatedKv kv = client.kv();
      WorkQueue<Task> queue = tasks().open(kv);
      WorkQueue.Handler<Task> handler =
          job -> {
            if (job.attempt() == 1 || job.payload().name().equals("doomed")) {
              throw new IOException("on purpose");
            }
            complete(kv, job, "old");
          };
      try (Workers unused = queue.work(2, handler)) {
        while (kv.counter("stop").get() == 0) {
          Thread.sleep(100);
        }
      }
      queue.deadLetters().stream().forEach(letter -> queue.retry(letter.id()));
      queue.enqueue(new Task(null, "from old"), Duration.ofDays(1));
    }
  }
}
