// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.records;

import static io.kvorum.testkit.records.Instances.atomically;
import static io.kvorum.testkit.records.Instances.await;
import static io.kvorum.testkit.records.Instances.bytes;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.Codec;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.StoreOptions;
import io.kvorum.records.JobState;
import io.kvorum.records.WorkQueue;
import io.kvorum.records.Workers;
import io.kvorum.records.internal.JobEntry;
import io.kvorum.records.internal.JobFailure;
import io.kvorum.records.internal.tools.Findings;
import io.kvorum.records.internal.tools.JobCounts;
import io.kvorum.records.internal.tools.JobCounts.Count;
import io.kvorum.records.internal.tools.Jobs;
import io.kvorum.records.internal.tools.Schemas;
import io.kvorum.testkit.KvorumTest;
import io.kvorum.testkit.ThrowawayGroup;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** What tools learn about where and when a job ran and failed. */
@KvorumTest
class JobOriginsTest {

  record Task(String text) {}

  private static final Duration HOUR = Duration.ofHours(1);
  private static final long PID = ProcessHandle.current().pid();

  private final Instant start = Instant.now().truncatedTo(ChronoUnit.SECONDS);
  private final AtomicReference<Instant> now = new AtomicReference<>(start);
  private final ReplicatedKv kv;
  private final WorkQueue<Task> queue;
  private final Jobs jobs;

  @BeforeAll
  static void shareOneNode(ReplicatedKv unused) {}

  JobOriginsTest(ReplicatedKv kv) {
    this.kv = kv;
    kv.deletePrefix(new byte[0]);
    queue =
        WorkQueue.builder("q", Task.class)
            .clock(now::get)
            .maxAttempts(2)
            .backoff(HOUR, HOUR)
            .open(kv);
    jobs = Schemas.of(kv).queue("q");
  }

  private static void parse(Task task) {
    var _ = Integer.parseInt(task.text());
  }

  private Workers failingWorkers() {
    return queue.work(
        1,
        job -> {
          try {
            parse(job.payload());
          } catch (NumberFormatException e) {
            throw new IllegalStateException("wrapped", e);
          }
        });
  }

  @Test
  void aFailureHasItsTimeProcessAndLineAlsoInTheDeadLetter() throws Exception {
    String id = queue.enqueue(new Task("x"));
    try (var _ = failingWorkers()) {
      await(() -> jobs.find(id).orElseThrow().attempts() == 1);
      JobEntry retrying = jobs.find(id).orElseThrow();
      assertThat(retrying.failedAt()).isNull();
      assertThat(retrying.error()).doesNotContain("JobOriginsTest");
      JobFailure first = retrying.failure();
      assertThat(first.at()).isEqualTo(start);
      assertThat(first.process().pid()).isEqualTo(PID);
      assertThat(first.process().host()).isNotBlank();
      assertThat(first.frame()).startsWith(getClass().getName() + ".parse(JobOriginsTest.java:");

      now.set(start.plus(HOUR.multipliedBy(2)));
      await(() -> jobs.status().deadLetters() == 1);
      assertThat(jobs.find(id).orElseThrow().failure())
          .isEqualTo(new JobFailure(now.get(), start, first.process(), first.frame()));
    }
  }

  @Test
  void aRunningJobHasItsStartAndProcessUnlessAnOlderReleaseRunsIt() throws Exception {
    String id = queue.enqueue(new Task("1"));
    CountDownLatch proceed = new CountDownLatch(1);
    try (Workers _ = queue.work(1, job -> proceed.await())) {
      await(() -> jobs.status().running() == 1);
      JobEntry running = jobs.find(id).orElseThrow();
      Jobs.Worker worker = jobs.workers().get(0);
      proceed.countDown();
      assertThat(running.startedAt()).isEqualTo(start);
      assertThat(running.process()).isEqualTo(worker.process());
      assertThat(worker.process().pid()).isEqualTo(PID);
    }

    kv.put(bytes("q/live/worker/old"), bytes("15000 7 " + start.toEpochMilli()));
    kv.put(bytes("q/claim/old/0"), bytes("7 a 5 now 0"));
    JobEntry old = jobs.page(JobState.RUNNING, null, 1).items().get(0);
    assertThat(old.worker()).isEqualTo("old");
    assertThat(Stream.of(old.startedAt(), old.process(), jobs.workers().get(0).process()))
        .containsOnlyNulls();
  }

  @Test
  void failingJobsAreCountedAmongManyOthers() throws Exception {
    Stream.of("x", "y").forEach(text -> queue.enqueueIfAbsent(text, new Task(text)));
    try (var _ = failingWorkers()) {
      await(() -> jobs.counts().byState().get(JobState.DELAYED).value() == 2);
    }
    assertThat(jobs.counts().failing()).isEqualTo(new Count(2, true));

    enqueue(1200, Duration.ofDays(1));
    enqueue(3, Duration.ZERO);
    JobCounts counts = jobs.counts();
    assertThat(Stream.of(JobState.values()).map(counts.byState()::get))
        .allMatch(Count::isExact)
        .map(Count::value)
        .containsExactly(3L, 1202L, 0L, 0L, 0L);
    assertThat(counts.failing()).isEqualTo(new Count(2, true));
    assertThat(jobs.failing()).map(JobEntry::id).containsExactlyInAnyOrder("x", "y");

    enqueue(1200, Duration.ZERO);
    assertThat(jobs.counts().byState().get(JobState.WAITING))
        .isEqualTo(new Count(JobCounts.MAX_TICKETS, false));
  }

  private void fail(String... ids) throws Exception {
    Stream.of(ids).forEach(id -> queue.enqueueIfAbsent(id, new Task("x")));
    try (var _ = failingWorkers()) {
      await(() -> Stream.of(ids).allMatch(id -> jobs.find(id).orElseThrow().attempts() == 1));
    }
  }

  private List<KeyValue> index() {
    return kv.scan(KeyRange.prefix(bytes("q/failing/")), 10);
  }

  @Test
  void aFailingJobIsFoundBehindDelayedJobsAlsoIfAnOlderWorkerRanIt() throws Exception {
    fail("old");
    kv.deletePrefix(bytes("q/failing/"));
    fail("new", "moved");
    kv.put(bytes("q/failing/00000000finished"), new byte[0]);
    queue.reschedule("moved", Duration.ofDays(400));
    enqueue(JobCounts.MAX_TICKETS, Duration.ofMinutes(10));

    assertThat(jobs.counts().failing()).isEqualTo(new Count(3, true));
    assertThat(jobs.failingIds()).containsExactlyInAnyOrder("old", "new", "moved");

    now.set(start.plusMillis(1));
    enqueue(2 * JobCounts.MAX_TICKETS, Duration.ZERO);
    assertThat(jobs.counts().failing()).isEqualTo(new Count(3, true));
  }

  @Test
  void aSearchThatWasCutClaimsNoNumber() {
    WorkQueue<Task> ordered = WorkQueue.builder("o", Task.class).orderedBy(Task::text).open(kv);
    ordered.enqueue(new Task("key"), HOUR);
    atomically(
        kv,
        tx -> {
          for (int i = 0; i < 1200; i++) {
            ordered.in(tx).enqueue(new Task("key"));
            ordered.in(tx).enqueue(new Task("other" + i), HOUR);
          }
        });
    assertThat(Schemas.of(kv).queue("o").counts().failing()).isEqualTo(new Count(0, false));
  }

  @Test
  void aRetriedJobRunsBeforeYoungerOnesAndEachEndRemovesItsEntry() throws Exception {
    now.set(start.minusSeconds(60));
    fail("done", "cancelled", "dead");
    assertThat(index()).hasSize(3);
    now.set(start.minusSeconds(30));
    String younger = queue.enqueue(new Task("1"));
    String reminder = queue.enqueue(new Task("1"), HOUR);
    now.set(start);

    assertThat(kv.<Boolean>transact(tx -> jobs.retryFailing(tx, reminder))).isFalse();
    queue.reschedule("dead", HOUR);
    for (String id : List.of("done", "dead")) {
      assertThat(kv.<Boolean>transact(tx -> jobs.retryFailing(tx, id))).isTrue();
      assertThat(jobs.find(id).orElseThrow().attempts()).isOne();
    }
    assertThat(jobs.page(JobState.WAITING, null, 5).items())
        .map(JobEntry::id)
        .containsExactly("done", younger, "dead");
    assertThat(jobs.isDamaged()).isFalse();

    queue.cancel("cancelled");
    try (Workers _ = queue.work(1, job -> assertThat(job.id()).isNotEqualTo("dead"))) {
      await(() -> jobs.status().deadLetters() == 1 && jobs.status().depth() == 1);
    }
    assertThat(index()).isEmpty();
  }

  @Test
  void aHandlerGivesAJobUpInItsFirstAttempt() throws Exception {
    String id = queue.enqueue(new Task("1"));
    try (Workers _ = queue.work(1, job -> job.giveUp("410 Gone" + "!".repeat(2000)))) {
      await(() -> jobs.status().deadLetters() == 1);
    }
    JobEntry letter = jobs.find(id).orElseThrow();
    assertThat(letter.attempts()).isOne();
    assertThat(letter.error()).startsWith("410 Gone").hasSize(1000);
    assertThat(jobs.isDamaged()).isFalse();
    assertThat(queue.retry(id)).isTrue();
  }

  @Test
  void aDamagedTicketHidesNoProblem() {
    queue.enqueue(new Task("1"));
    kv.put(kv.scan(KeyRange.prefix(bytes("q/live/ready/")), 1).get(0).key(), bytes("damaged"));
    kv.put(bytes("q/count/dead/0"), Codec.int64().encode(1L));

    assertThat(jobs.counts().byState().get(JobState.WAITING)).isEqualTo(new Count(1, true));
    assertThat(new Findings(Schemas.of(kv)).find())
        .map(Findings.Finding::kind)
        .containsExactly(Findings.Kind.DEAD_LETTERS);
  }

  @Test
  void aJobAtTheLimitOfValuesKeepsItsErrorAndDiesWithoutItsOrigin() throws Exception {
    try (ThrowawayGroup group =
        ThrowawayGroup.start(
            1, node -> node.storeOptions(StoreOptions.defaults().withMaxValueBytes(4096)))) {
      WorkQueue<Task> small =
          WorkQueue.builder("q", Task.class)
              .clock(now::get)
              .maxAttempts(2)
              .backoff(HOUR, HOUR)
              .open(group.kv());
      String id =
          small
              .withHeaders(() -> Map.of("h", "x".repeat(3860)))
              .enqueue(new Task("x".repeat(2880)));
      try (Workers _ =
          small.work(
              1,
              job -> {
                throw new IllegalStateException("no");
              })) {
        await(() -> small.find(id).orElseThrow().attempts() == 1);
        assertThat(small.find(id).orElseThrow().error()).isPresent();

        now.set(start.plus(HOUR.multipliedBy(2)));
        await(() -> small.find(id).orElseThrow().attempts() == 2);
        assertThat(small.find(id).orElseThrow().state()).isEqualTo(JobState.DEAD);
      }
    }
  }

  private void enqueue(int count, Duration delay) {
    atomically(
        kv,
        tx -> IntStream.range(0, count).forEach(i -> queue.in(tx).enqueue(new Task("1"), delay)));
  }
}
