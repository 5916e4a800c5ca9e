// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.process;

import static io.kvorum.testkit.process.ReleasedWorker.done;
import static io.kvorum.testkit.process.ReleasedWorker.tasks;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.Codec;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.KvEntry;
import io.kvorum.api.KvListing;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.records.JobState;
import io.kvorum.records.Schedule;
import io.kvorum.records.WorkQueue;
import io.kvorum.records.Workers;
import io.kvorum.testkit.ThrowawayGroup;
import io.kvorum.testkit.process.ReleasedWorker.Task;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.stream.Collectors;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Workers of an earlier release, in a process with its jars, share a queue with today's. */
@Tag("slow")
class QueueUpgradeTest {

  private final Map<String, String> expected = new TreeMap<>();
  private final List<String> withoutHeader = new CopyOnWriteArrayList<>();
  private int number;

  @Test
  void aDeploymentAndARollbackLoseAndRepeatNothing(@TempDir Path folder) throws Exception {
    Release release = Release.of("0.5.0");
    try (ThrowawayGroup group =
        ThrowawayGroup.start(1, node -> node.requestTimeout(Duration.ofMinutes(2)))) {
      ReplicatedKv kv = group.kv();
      WorkQueue<Task> queue = tasks().open(kv).withHeaders(() -> Map.of("trace", "t"));
      Instant first =
          queue.putRecurring("r", Schedule.every(Duration.ofDays(36_500)), new Task(null, "tick"));
      String address = group.cluster().address(group.node().id());
      FutureTask<String> old =
          new FutureTask<>(() -> release.run(folder, ReleasedWorker.class.getName(), address));
      new Thread(old).start();
      try {
        enqueue(kv, queue);
        await(() -> old.isDone() || queue.statistics().depth() == 0);

        long byOld = kv.counter("old").get();
        try (Workers unused = work(kv, queue)) { // both versions
          await(
              () -> {
                if (queue.statistics().depth() < 10) {
                  enqueue(kv, queue);
                }
                return kv.counter("new").get() >= 40 && kv.counter("old").get() >= byOld + 40;
              });
        }
        queue.enqueueIfAbsent("doomed", new Task(null, "doomed")); // after the rollback
        await(() -> queue.statistics().depth() == 0);
        assertThat(queue.statistics().deadLetters()).isOne();
        assertThat(queue.enqueueIfAbsent("reused", new Task(null, "first"))).isTrue();
        await(() -> queue.find("reused").isEmpty());
      } finally {
        kv.counter("stop").add(1);
        old.get();
      }

      // The old version has left details without a job, and moved a job without its details.
      KvListing<String> details = kv.map("q/details/", Codec.utf8(), Codec.bytes()).keys();
      assertThat(details.count()).isGreaterThan(40);
      assertThat(queue.enqueueIfAbsent("doomed", new Task(null, "twin"))).isFalse();
      assertThat(queue.enqueueIfAbsent("reused", new Task(null, "second"))).isTrue();
      String oldId = queue.jobs(JobState.DELAYED, null, 1).items().get(0).id();
      assertThat(queue.reschedule(oldId, Duration.ZERO)).isTrue();
      Workers busy = queue.work(1, job -> new CountDownLatch(1).await());
      await(() -> details.count() <= 3);
      busy.close(Duration.ZERO);

      assertThat(queue.nextOccurrences()).containsEntry("r", first);
      try (Workers unused = work(kv, tasks().clock(() -> first).open(kv))) {
        await(() -> done(kv).containsKey("r@" + first) && queue.statistics().depth() == 0);
      }
      expected.putAll(
          Map.of(
              "doomed",
              "doomed ",
              "reused",
              "first second ",
              oldId,
              "from old ",
              "r@" + first,
              "tick "));
      assertThat(
              done(kv).entries().stream()
                  .collect(Collectors.toMap(KvEntry::getKey, KvEntry::getValue)))
          .isEqualTo(expected);
      assertThat(withoutHeader).containsExactlyInAnyOrder("from old", "tick");
      assertThat(details.count()).isZero();
    }
  }

  @Test
  void oldWorkersReadTheClaimsHeartbeatsAndFailuresOfToday(@TempDir Path folder) throws Exception {
    Release release = Release.of("0.6.0");
    try (ThrowawayGroup group =
        ThrowawayGroup.start(1, node -> node.requestTimeout(Duration.ofMinutes(2)))) {
      ReplicatedKv kv = group.kv();
      WorkQueue<Task> queue = tasks().lease(Duration.ofSeconds(1)).open(kv);
      String dead = queue.enqueue(new Task(null, "dead"));
      String lost = queue.enqueue(new Task(null, "lost"));
      WorkQueue.Handler<Task> handler =
          job -> {
            if (job.attempt() == 1 || job.id().equals(dead)) {
              throw new IllegalStateException("on purpose");
            }
            new CountDownLatch(1).await();
          };
      Workers killed = queue.work(2, handler);
      await(
          () ->
              queue.statistics().deadLetters() == 1
                  && queue.jobs(JobState.RUNNING, null, 1).items().stream()
                      .anyMatch(job -> job.attempts() == 1));
      KeyRange keys = KeyRange.prefix("q/".getBytes(UTF_8));
      List<KeyValue> atItsDeath = kv.scan(keys, 1000);
      killed.close(Duration.ofMillis(1));
      await(
          () ->
              queue.statistics().running() == 0
                  && kv.scan(KeyRange.prefix("q/live/worker/".getBytes(UTF_8)), 1).isEmpty());
      kv.deletePrefix("q/".getBytes(UTF_8));
      atItsDeath.forEach(each -> kv.put(each.key(), each.value()));

      String address = group.cluster().address(group.node().id());
      FutureTask<String> old =
          new FutureTask<>(() -> release.run(folder, ReleasedWorker.class.getName(), address));
      new Thread(old).start();
      try {
        await(() -> old.isDone() || done(kv).containsKey(lost));
      } finally {
        kv.counter("stop").add(1);
        old.get();
      }
      assertThat(done(kv).get(lost)).isEqualTo("lost ");
      assertThat(queue.statistics().deadLetters()).as("it has retried the letter").isZero();
      assertThat(queue.statistics().depth()).isEqualTo(2);
    }
  }

  private void enqueue(ReplicatedKv kv, WorkQueue<Task> queue) {
    for (int i = 0; i < 4; i++) {
      String name = "job-" + number++;
      String key = "key " + i;
      String generated =
          kv.transact(
              tx -> {
                WorkQueue<Task> jobs = queue.in(tx);
                jobs.enqueueIfAbsent("cancelled", new Task(key, "cancelled"));
                jobs.enqueueIfAbsent("~ordered/ " + name, new Task(key, name));
                jobs.cancel("cancelled");
                jobs.enqueueIfAbsent(name, new Task(null, name));
                return jobs.enqueue(new Task(null, name), Duration.ofDays(1));
              });
      assertThat(queue.reschedule(generated, Duration.ofMillis(10))).isTrue();
      List.of(key, name, generated)
          .forEach(each -> expected.merge(each, name + " ", String::concat));
    }
  }

  private Workers work(ReplicatedKv kv, WorkQueue<Task> queue) {
    Set<String> postponed = ConcurrentHashMap.newKeySet();
    return queue.work(
        1,
        job -> {
          if (postponed.add(job.id())) {
            job.postpone(Duration.ZERO);
            return;
          } else if (job.headers().isEmpty()) {
            withoutHeader.add(job.payload().name());
          }
          ReleasedWorker.complete(kv, job, "new");
        });
  }

  private static void await(Callable<Boolean> condition) {
    Awaitility.await().pollInSameThread().atMost(Duration.ofMinutes(3)).until(condition);
  }
}
