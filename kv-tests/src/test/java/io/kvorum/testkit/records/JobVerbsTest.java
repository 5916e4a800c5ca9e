// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.records;

import static io.kvorum.testkit.records.Instances.atomically;
import static io.kvorum.testkit.records.Instances.await;
import static io.kvorum.testkit.records.Instances.bytes;
import static io.kvorum.testkit.records.Instances.through;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.kvorum.api.Codec;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.KvPage;
import io.kvorum.api.LockLostException;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Transaction;
import io.kvorum.api.Update;
import io.kvorum.records.Job;
import io.kvorum.records.JobState;
import io.kvorum.records.QueuedJob;
import io.kvorum.records.Schedule;
import io.kvorum.records.WorkQueue;
import io.kvorum.records.Workers;
import io.kvorum.records.internal.JobEntry;
import io.kvorum.records.internal.tools.Jobs;
import io.kvorum.records.internal.tools.Schemas;
import io.kvorum.testkit.KvorumTest;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.json.JsonMapper;

/** Ids, cancelling, listings, headers and recurring jobs, on one node with a clock that stands. */
@KvorumTest
class JobVerbsTest {

  record Task(String key, int number) {}

  private static final Instant START = Instant.parse("2027-01-01T00:00:00Z");
  private static final Duration HOUR = Duration.ofHours(1);
  private static final Task ANY = new Task(null, 0);

  private final ReplicatedKv kv;
  private final WorkQueue<Task> queue;
  private final List<Job<Task>> ran = new CopyOnWriteArrayList<>();
  private final AtomicReference<Instant> now = new AtomicReference<>(START);

  @BeforeAll
  static void shareOneNode(ReplicatedKv unused) {}

  JobVerbsTest(ReplicatedKv kv) {
    this.kv = kv;
    kv.deletePrefix(new byte[0]);
    queue = tasks().open(kv);
  }

  private WorkQueue.Builder<Task> tasks() {
    return WorkQueue.builder("q", Task.class).orderedBy(Task::key).clock(now::get);
  }

  private void advance(Duration time) {
    now.set(now.get().plus(time));
  }

  private void drain() throws InterruptedException {
    try (Workers _ = queue.work(1, ran::add)) {
      await(() ->
          queue.nextOccurrences().values().stream().allMatch(now.get()::isBefore)
              && queue.statistics().depth() == 0);
    }
  }

  private void assertNothingIsLeft() {
    assertThat(
            kv.overlappingMap("q/", Codec.utf8(), Codec.bytes()).keys().stream()
                .filter(key -> !key.startsWith("count/")))
        .containsExactly("schema");
  }

  private void fail(String id, int maxAttempts) throws InterruptedException {
    WorkQueue.Handler<Task> failing =
        job -> {
          throw new IllegalStateException("outer", new IOException("root"));
        };
    try (var _ = tasks().maxAttempts(maxAttempts).open(kv).work(1, failing)) {
      await(() -> queue.find(id).orElseThrow().attempts() == 1);
    }
  }

  private List<String> ids(JobState state) {
    List<String> ids = new ArrayList<>();
    String token = null;
    do {
      KvPage<QueuedJob<Task>> page = queue.jobs(state, token, 2);
      assertThat(page.items()).allMatch(job -> job.state() == state);
      page.items().forEach(job -> ids.add(job.id()));
      token = page.next();
    } while (token != null);
    return ids;
  }

  @Test
  void statisticsInATransactionShowItsOwnJobsAndLeaveNoTrace() {
    String old = queue.enqueue(ANY);
    advance(HOUR);

    assertThatThrownBy(() ->
            atomically(
                kv,
                tx -> {
                  queue.in(tx).enqueue(ANY);
                  assertThat(queue.in(tx).statistics().depth()).isEqualTo(2);
                  assertThat(queue.in(tx).cancel(old)).isTrue();
                  advance(HOUR);
                  queue.in(tx).enqueue(ANY);
                  assertThat(queue.in(tx).statistics().age()).isEqualTo(HOUR);
                  throw new ArithmeticException();
                }))
        .isInstanceOf(ArithmeticException.class);
    queue.enqueue(ANY);

    assertThat(queue.statistics().age()).isEqualTo(HOUR.multipliedBy(2));
  }

  @Test
  void anyIdMakesOneJobWhileThatJobExists() throws Exception {
    Set<String> ids =
        new TreeSet<>(
            List.of("a/b c+%2f", "~", "\n", "\u00e9".repeat(128), "4".repeat(32), "a".repeat(32)));
    Random random = new Random(1);
    while (ids.size() < 60) {
      ids.add(new String(random.ints(3, 0, 200).toArray(), 0, 3));
    }
    atomically(kv, tx -> assertThat(ids).allMatch(id -> queue.in(tx).enqueueIfAbsent(id, ANY)));
    ids.add(queue.enqueue(ANY));

    assertThat(ids).noneMatch(id -> queue.enqueueIfAbsent(id, new Task(null, 1), HOUR));
    assertThat(ids(JobState.WAITING)).containsExactlyInAnyOrderElementsOf(ids);
    drain();
    assertThat(ran)
        .allMatch(job -> job.payload().equals(ANY))
        .map(Job::id)
        .containsExactlyInAnyOrderElementsOf(ids);
    assertNothingIsLeft();
    assertThat(ids).noneMatch(queue::cancel);
    atomically(kv, tx -> assertThat(ids).allMatch(id -> queue.in(tx).enqueueIfAbsent(id, ANY)));
  }

  @Test
  void eachStateIsListedAndOnlyPendingJobsChange() throws Exception {
    queue.enqueueIfAbsent("dead one", new Task("k", 1));
    fail("dead one", 1);
    String retrying = queue.enqueue(ANY);
    fail(retrying, 2);
    String blocked = queue.enqueue(new Task("k", 2));
    String running = queue.enqueue(ANY);
    CountDownLatch proceed = new CountDownLatch(1);
    try (Workers _ =
        queue.work(
            1,
            job -> {
              ran.add(job);
              proceed.await();
            })) {
      await(() -> !ran.isEmpty());
      String delayed = queue.enqueue(ANY, HOUR);
      List<String> waiting =
          List.of(queue.enqueue(ANY, Duration.ofMillis(1)), queue.enqueue(ANY), queue.enqueue(ANY));
      advance(Duration.ofMillis(1));

      assertThat(Stream.of(JobState.values()).map(this::ids))
          .containsExactly(
              waiting,
              List.of(retrying, delayed),
              List.of(blocked),
              List.of(running),
              List.of("dead one"));
      assertThat(queue.statistics().running()).isOne();
      assertThat(List.of(running, "dead one"))
          .noneMatch(queue::cancel)
          .noneMatch(id -> queue.reschedule(id, HOUR))
          .noneMatch(id -> queue.enqueueIfAbsent(id, ANY));
      assertThat(List.of(retrying, delayed, blocked))
          .allMatch(id -> queue.reschedule(id, HOUR))
          .allMatch(id -> queue.find(id).orElseThrow().dueAt().equals(now.get().plus(HOUR)));
      assertThat(queue.find(retrying).orElseThrow().attempts()).isOne();
      assertThat(List.of(retrying, delayed, blocked))
          .allMatch(queue::cancel)
          .noneMatch(queue::cancel);
      assertThat(waiting).allMatch(queue::cancel);
      proceed.countDown();
    }
    assertThat(queue.discard("dead one")).isTrue();
    assertThat(queue.statistics().depth()).isZero();
    assertNothingIsLeft();
  }

  @Test
  void randomVerbsInTransactionsKeepTheOrderOfAKey() throws Exception {
    List<String> model = List.of();
    for (int round = 0; round < 20; round++) {
      List<String> before = model;
      int seed = round;
      model =
          kv.transact(tx -> {
            Random random = new Random(seed);
            List<String> ids = new ArrayList<>(before);
            for (int i = 0; i < 8; i++) {
              String name = "n" + random.nextInt(5);
              switch (random.nextInt(ids.isEmpty() ? 2 : 5)) {
                case 0 -> ids.add(queue.in(tx).enqueue(new Task("k", i), HOUR));
                case 1 ->
                    assertThat(queue.in(tx).enqueueIfAbsent(name, new Task("k", i)))
                        .isEqualTo(!ids.contains(name) && ids.add(name));
                case 2 ->
                    assertThat(queue.in(tx).cancel(ids.remove(random.nextInt(ids.size()))))
                        .isTrue();
                default ->
                    assertThat(
                            queue
                                .in(tx)
                                .reschedule(
                                    ids.get(random.nextInt(ids.size())), Duration.ofMinutes(i)))
                        .isTrue();
              }
            }
            return ids;
          });
    }
    advance(HOUR);
    drain();
    assertThat(ran).map(Job::id).isNotEmpty().isEqualTo(model);
    assertNothingIsLeft();
  }

  @Test
  void aPostponedJobKeepsItsAttemptItsHeadersAndItsPlace() throws Exception {
    WorkQueue<Task> traced =
        queue.withHeaders(() -> Map.of("a", "1")).withHeaders(() -> Map.of("b", "2"));
    String id = kv.transact(tx -> traced.in(tx).enqueue(new Task("k", 1)));
    queue.enqueue(new Task("k", 2));
    fail(id, 1);
    queue.retry(id);
    try (Workers _ = queue.work(1, job -> job.postpone(HOUR, tx -> kv.counter("n").add(tx, 1)))) {
      await(() -> ids(JobState.DELAYED).contains(id));
    }
    assertThat(kv.counter("n").get()).isOne();
    advance(HOUR);
    drain();
    assertThat(ran)
        .map(job -> job.attempt() + " " + job.headers())
        .containsExactly("1 {a=1, b=2}", "1 {}");
    assertNothingIsLeft();
  }

  @Test
  void occurrencesOutlastDeploymentsAndMissedOnesAreMerged() throws Exception {
    Schedule often = Schedule.every(Duration.ofSeconds(20));
    tasks().recurring("r", often, ANY).open(kv);
    advance(Duration.ofSeconds(45));
    tasks().recurring("r", often, ANY).open(kv);
    drain();
    advance(HOUR.multipliedBy(5));
    tasks().recurring("r", Schedule.cron("@hourly", ZoneOffset.UTC), new Task(null, 7)).open(kv);
    drain();
    advance(HOUR);
    drain();

    assertThat(ran)
        .map(job -> job.id() + " " + job.payload().number())
        .containsExactly(
            "r@2027-01-01T00:00:20Z 0",
            "r@2027-01-01T00:00:40Z 0",
            "r@2027-01-01T00:01:00Z 7",
            "r@2027-01-01T06:00:00Z 7");
    advance(Duration.ofSeconds(-50));
    assertThat(queue.putRecurring("r", often, ANY))
        .as("with a slow clock")
        .isEqualTo("2027-01-01T06:00:20Z");
    assertThat(List.of(queue.removeRecurring("r"), queue.removeRecurring("r")))
        .containsExactly(true, false);
    assertNothingIsLeft();
  }

  @Test
  void occurrencesThatAreDueTogetherShareCommitsAndCountInTheAge() throws Exception {
    atomically(
        kv,
        tx ->
            IntStream.range(0, 300)
                .forEach(i ->
                    queue
                        .in(tx)
                        .putRecurring("r" + i, Schedule.every(HOUR), new Task("k" + i, i))));
    assertThat(queue.statistics().age()).isZero();
    advance(Duration.ofMinutes(80));
    assertThat(queue.statistics().age()).hasMinutes(20);
    queue.putRecurring("fast", Schedule.every(Duration.ofMillis(100)), ANY);
    advance(Duration.ofSeconds(20));

    AtomicInteger commits = new AtomicInteger();
    Instances.Link counting =
        (method, store) -> {
          commits.addAndGet(method.equals("transact") ? 1 : 0);
          return store.call();
        };
    CountDownLatch proceed = new CountDownLatch(1);
    try (Workers _ = tasks().open(through(kv, counting)).work(1, job -> proceed.await())) {
      await(() -> queue.statistics().depth() == 500);
      Duration age = queue.statistics().age();
      proceed.countDown();
      assertThat(commits).hasValueLessThan(30);
      assertThat(age).isEqualTo(Duration.ofMinutes(20).plusSeconds(20));
    }
  }

  @Test
  void anIdLikeThoseOfAnOldReleaseCostsAScanOnlyWhileItsJobsMayExist() {
    atomically(kv, tx -> IntStream.range(0, 300).forEach(i -> queue.in(tx).enqueue(ANY, HOUR)));
    AtomicInteger scans = new AtomicInteger();
    Instances.Link counting =
        (method, store) -> {
          scans.addAndGet(method.equals("scan") ? 1 : 0);
          return store.call();
        };
    WorkQueue<Task> counted = tasks().openInBackground(through(kv, counting));
    String id = "4".repeat(32);
    Supplier<Integer> scansOfAMiss =
        () -> {
          scans.set(0);
          assertThat(counted.find(id)).isEmpty();
          assertThat(List.of(counted.cancel(id), counted.reschedule(id, HOUR))).containsOnly(false);
          return scans.get();
        };
    assertThat(scansOfAMiss.get()).isZero();

    for (int i = 0; i < 2; i++) {
      atomically( // as release 0.5 enqueues
          kv,
          tx -> {
            tx.put(bytes("q/job/000000000005" + id), bytes("{\"key\":null,\"number\":0}"));
            tx.put(bytes("q/live/ready/000000000005" + id), bytes(id + " 5 now 0"));
            tx.update(Update.add(bytes("q/count/job/63"), 1));
          });
      assertThat(counted.find("0".repeat(12) + "4".repeat(20))).isEmpty();
      assertThat(counted.cancel(id)).isTrue();
      assertThat(scansOfAMiss.get()).isPositive();
      queue.enqueue(ANY);
      assertThat(scansOfAMiss.get()).isZero();
    }
  }

  @Test
  @Tag("slow")
  void onlyTheToolsEndAPageOfLargeJobsBeforeItsLimit() {
    record Large(String text) {}
    WorkQueue<Large> large = WorkQueue.builder("large", Large.class).open(kv);
    Large payload = new Large("x".repeat(65_000));
    for (int i = 0; i < 4; i++) {
      atomically(kv, tx -> IntStream.range(0, 100).forEach(each -> large.in(tx).enqueue(payload)));
    }
    assertThat(large.jobs(JobState.WAITING, null, 10_000).items()).hasSize(400);

    Jobs tools = Schemas.of(kv).queue("large");
    KvPage<JobEntry> first = tools.page(JobState.WAITING, null, 10_000);
    assertThat(first.items().size()).isLessThan(400);
    KvPage<JobEntry> second = tools.page(JobState.WAITING, first.next(), 10_000);
    assertThat(second.next()).isNull();
    assertThat(Stream.concat(first.items().stream(), second.items().stream()).map(JobEntry::id))
        .hasSize(400)
        .doesNotHaveDuplicates();
  }

  @Test
  void aScheduleResumesAfterAClockWasFarAhead() throws Exception {
    Duration period = Duration.ofDays(3650); // so that no occurrence passes in the cluster's time
    now.set(Instant.now());
    Instant first = queue.putRecurring("r", Schedule.every(period), ANY);
    try (Workers _ = queue.work(1, ran::add)) {
      advance(period.multipliedBy(9));
      await(() -> ran.size() == 1);
      now.set(first.plus(period));
      await(() -> ran.size() == 2);
      advance(period);
      await(() -> ran.size() == 3);
    }
    assertThat(ran)
        .map(Job::id)
        .isEqualTo(Stream.of(0, 1, 2).map(i -> "r@" + first.plus(period.multipliedBy(i))).toList());
  }

  @ParameterizedTest
  @ValueSource(ints = {-30, 30})
  void workersWhoseClocksDifferByDaysRepeatNoOccurrence(int days) throws Exception {
    now.set(Instant.now());
    queue.putRecurring("r", Schedule.every(Duration.ofDays(1)), ANY);
    WorkQueue<Task> wrong = tasks().clock(() -> now.get().plus(Duration.ofDays(days))).open(kv);
    for (WorkQueue<Task> each : List.of(wrong, queue, wrong)) {
      try (Workers _ = each.work(1, ran::add)) {
        each.enqueue(ANY); // a worker checks the schedules before its first claim
        await(() -> queue.statistics().depth() == 0);
      }
    }
    assertThat(ran).filteredOn(job -> job.id().startsWith("r@")).hasSize(days > 0 ? 1 : 0);
  }

  @Test
  void aDamagedJobStopsNoOther() throws Exception {
    List.of("a", "b").forEach(id -> queue.enqueueIfAbsent(id, ANY));
    kv.put(bytes("q/details/a"), bytes("{"));
    kv.put(bytes("q/live/ready/000000000000x"), bytes("x"));
    drain();
    assertThat(ran).map(Job::id).containsExactly("a", "b");
  }

  @Test
  void aStoredScheduleWithAnOverlongStepKeepsRunning() throws Exception {
    queue.putRecurring("old", Schedule.every(HOUR), ANY);
    kv.overlappingMap("q/recurring/", Codec.utf8(), Codec.utf8())
        .merge("old", "*/90 * * * * Z", (stored, cron) -> stored.replace("every PT1H", cron));
    try (Workers _ = queue.work(1, ran::add)) {
      for (int hours : List.of(1, 2)) {
        advance(HOUR);
        await(() -> ran.size() == hours);
      }
    }
  }

  @Test
  void aScheduleThatCannotBeReadStopsNoOther() throws Exception {
    List.of("bad", "good").forEach(name -> queue.putRecurring(name, Schedule.every(HOUR), ANY));
    kv.put(
        bytes("q/recurring/bad"), bytes("{\"schedule\":\"@daily Mars/Gale\",\"payload\":\"{}\"}"));
    try (Workers workers = queue.work(1, ran::add)) {
      for (int hours : List.of(1, 2)) {
        advance(HOUR);
        await(() -> ran.size() == hours);
      }
      assertThat(workers.failure()).isEmpty();
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {5, 30, 200, 5000})
  void theAgeIsWrongByTheSkewAtMost(int skew) {
    WorkQueue<Task> monitor = tasks().clock(() -> now.get().plusSeconds(skew)).open(kv);
    queue.enqueue(ANY, Duration.ofDays(1));
    assertThat(monitor.statistics().age()).isZero();
    queue.enqueue(ANY);
    for (int seconds = 7; seconds < 400; seconds += 7) {
      now.set(START.plusSeconds(seconds));
      assertThat(Math.abs(monitor.statistics().age().toSeconds() - seconds))
          .isLessThanOrEqualTo(skew);
    }
    assertThat(monitor.statistics().age()).hasSeconds(399L + skew);
  }

  @Test
  void jacksonSerializesStatisticsJobsAndPages() throws Exception {
    queue.withHeaders(() -> Map.of("trace", "t")).enqueueIfAbsent("a", ANY);
    fail("a", 1);
    ObjectMapper mapper = new ObjectMapper();
    assertThat(mapper.writeValueAsString(queue.statistics()))
        .isEqualTo(JsonMapper.shared().writeValueAsString(queue.statistics())) // of Jackson 3
        .isEqualTo("{\"age\":\"PT0S\",\"deadLetters\":1,\"depth\":0,\"running\":0}");
    for (KvPage<?> page :
        List.of(queue.deadLetters().page(null, 1), queue.jobs(JobState.DEAD, "", 1))) {
      assertThat(mapper.writeValueAsString(page))
          .contains(
              "\"id\":\"a\"",
              "\"payload\":{\"key\":null,\"number\":0}",
              "At\":\"" + START,
              "outer\\nCaused by: java.io.IOException: root");
    }
    queue.retry("a");
    drain();
    assertThat(mapper.writeValueAsString(ran))
        .contains("\"attempt\":1,\"headers\":{\"trace\":\"t\"}");
  }

  @Test
  void badArgumentsAndLostGuardsChangeNothing() {
    String id = queue.enqueue(new Task("k", 1));
    queue.enqueue(new Task("k", 2));
    queue.enqueue(ANY);
    queue.putRecurring("r", Schedule.every(HOUR), ANY);
    String token = queue.jobs(JobState.WAITING, null, 1).next();
    KeyRange keys = KeyRange.prefix(bytes("q/"));
    List<KeyValue> before = kv.scan(keys, 100);
    List<Runnable> bad =
        List.of(
            () -> queue.enqueueIfAbsent("", ANY),
            () -> queue.enqueueIfAbsent("x".repeat(257), ANY),
            () -> queue.enqueueIfAbsent("\ud800", ANY),
            () -> queue.cancel(null),
            () -> queue.reschedule(id, Duration.ofDays(40_000)),
            () -> queue.jobs(JobState.DEAD, token, 1),
            () -> queue.jobs(JobState.WAITING, token.substring(0, token.length() - 4), 1),
            () -> queue.jobs(JobState.WAITING, "?", 1),
            () -> queue.jobs(JobState.WAITING, null, 0),
            () -> queue.withHeaders(() -> Map.of("a", "x".repeat(8192))).enqueue(ANY),
            () -> queue.withHeaders(() -> Collections.singletonMap("a", null)).enqueue(ANY),
            () -> queue.putRecurring("a/b", Schedule.every(HOUR), ANY),
            () ->
                tasks()
                    .recurring("r", Schedule.every(HOUR), ANY)
                    .recurring("r", Schedule.every(HOUR), ANY));
    assertThat(bad)
        .allSatisfy(
            call -> assertThatThrownBy(call::run).isInstanceOf(InvalidArgumentException.class));

    AtomicBoolean isLost = new AtomicBoolean();
    WorkQueue<Task> guarded =
        tasks()
            .open(
                kv.guardedBy(tx -> {
                  if (isLost.get()) {
                    throw new LockLostException("lock", new byte[1]);
                  }
                }));
    isLost.set(true);
    List<Consumer<WorkQueue<Task>>> verbs =
        List.of(
            q -> q.cancel(id),
            q -> q.reschedule(id, HOUR),
            q -> q.enqueueIfAbsent("n", ANY),
            q -> q.putRecurring("s", Schedule.every(HOUR), ANY),
            q -> q.removeRecurring("r"));
    for (Consumer<WorkQueue<Task>> verb : verbs) {
      atomically(
          kv,
          tx ->
              assertThatThrownBy(() -> verb.accept(guarded.in(tx)))
                  .isInstanceOf(LockLostException.class));
    }
    assertThat(kv.scan(keys, 100)).isEqualTo(before);
  }

  @Test
  @Tag("slow")
  void aVerbAtTheLimitOfATransactionIsWholeOrAbsent() {
    String id = queue.enqueue(new Task("k", 1));
    queue.enqueue(new Task("k", 2));
    KeyRange keys = KeyRange.prefix(bytes("q/"));
    List<KeyValue> before = kv.scan(keys, 100);
    List<Consumer<WorkQueue<Task>>> verbs =
        List.of(q -> q.cancel(id), q -> q.reschedule(id, HOUR), q -> q.enqueueIfAbsent("n", ANY));
    for (Consumer<WorkQueue<Task>> verb : verbs) {
      AtomicBoolean fits = new AtomicBoolean();
      for (AtomicInteger room = new AtomicInteger(3); !fits.get(); room.incrementAndGet()) {
        Consumer<Transaction> body =
            tx -> {
              IntStream.range(room.get(), 65_536).forEach(i -> tx.delete(Codec.int32().encode(i)));
              try {
                verb.accept(queue.in(tx));
                fits.set(true);
              } catch (InvalidArgumentException full) {
                assertThat(tx.scan(keys, 100)).isEqualTo(before);
              }
              throw new IllegalStateException("checked");
            };
        assertThatThrownBy(() -> atomically(kv, body)).hasMessage("checked");
      }
    }
  }
}
