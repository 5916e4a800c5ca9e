// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.records;

import static io.kvorum.testkit.records.Instances.await;
import static io.kvorum.testkit.records.Instances.bytes;
import static io.kvorum.testkit.records.Instances.through;
import static io.kvorum.testkit.records.Instances.together;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.Codec;
import io.kvorum.api.CommitEvent;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KvMap;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.UnavailableException;
import io.kvorum.raft.KvorumClient;
import io.kvorum.records.Job;
import io.kvorum.records.JobState;
import io.kvorum.records.QueuedJob;
import io.kvorum.records.Schedule;
import io.kvorum.records.WorkQueue;
import io.kvorum.records.Workers;
import io.kvorum.testkit.LocalCluster;
import io.kvorum.testkit.records.Instances.Setup;
import io.kvorum.testkit.simulation.Simulated;
import io.kvorum.testkit.simulation.TestWorld;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Flow;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A job pays only for its own failures, and races have one winner. */
@Simulated
@Tag("slow")
class JobFaultsTest {

  record Task(int number) {}

  private static final Duration SHORT = Duration.ofMillis(20);

  private final List<Workers> workers = new ArrayList<>();
  private final List<Job<?>> ran = new CopyOnWriteArrayList<>();
  private final Semaphore hang = new Semaphore(0);
  private Instances all;
  private WorkQueue<Task> queue;

  private static WorkQueue.Builder<Task> tasks() {
    return WorkQueue.builder("q", Task.class).backoff(SHORT, SHORT).maxAttempts(1);
  }

  private void start(Setup setup) {
    all = new Instances(setup);
    queue = tasks().open(all.kv(0));
  }

  private List<String> enqueue(int from, int to) {
    return all.kv(0)
        .transact(tx ->
            IntStream.range(from, to).mapToObj(i -> queue.in(tx).enqueue(new Task(i))).toList());
  }

  @AfterEach
  void stop() {
    try (var _ = all) {
      hang.release(10_000);
      workers.forEach(Workers::close);
    }
  }

  @ParameterizedTest
  @EnumSource
  @Tag("long")
  void aCancelAndAClaimHaveOneWinner(Setup setup) throws Exception {
    start(setup);
    workers.add(tasks().open(all.kv(1)).work(4, ran::add));
    WorkQueue<Task> other = tasks().open(all.kv(2));
    List<String> tooLate = new ArrayList<>();
    for (int i = 0; i < 60; i++) {
      String id = queue.enqueue(new Task(i), Duration.ofMillis(100));
      Thread.sleep(2L * i);
      if (!other.cancel(id)) {
        tooLate.add(id);
      }
    }
    await(() -> queue.statistics().depth() == 0);
    assertThat(tooLate).hasSizeBetween(1, 59);
    assertThat(ran).map(Job::id).containsExactlyInAnyOrderElementsOf(tooLate);

    AtomicInteger added = new AtomicInteger();
    together(
        6,
        i ->
            added.addAndGet(
                tasks().open(all.kv(i)).enqueueIfAbsent("x", new Task(i), Duration.ofDays(1))
                    ? 1
                    : 0));
    assertThat(added).hasValue(1);
  }

  @Test
  void aJobThatKillsProcessesBecomesTheOnlyDeadLetter() throws Exception {
    start(Setup.NODES);
    String killer = enqueue(0, 8).get(0);
    Set<Integer> attempts = ConcurrentHashMap.newKeySet();
    int processes = 0;
    while (queue.statistics().depth() > 0) {
      assertThat(++processes).isLessThan(7);
      AtomicBoolean isDead = new AtomicBoolean();
      Instances.Link link =
          (method, store) -> {
            if (isDead.get()) {
              throw new UnavailableException("killed", null);
            }
            return store.call();
          };
      Workers process =
          tasks()
              .lease(Duration.ofSeconds(2))
              .open(through(all.kv(1), link))
              .work(
                  8,
                  job -> {
                    if (job.id().equals(killer)) {
                      Thread.sleep(300);
                      isDead.set(true);
                    } else {
                      attempts.add(job.attempt());
                      Thread.sleep(600);
                    }
                  });
      await(() -> isDead.get() || queue.statistics().depth() == 0);
      process.close(Duration.ZERO);
    }
    assertThat(queue.deadLetters().stream().map(WorkQueue.DeadLetter::id)).containsExactly(killer);
    assertThat(attempts).as("the only attempt of the others").containsExactly(1);
  }

  @ParameterizedTest
  @CsvSource({"2, 1 2", "3, 2 2 3", "5, 2 3 4 4 5"})
  void afterALostRunOnlyTheLastAttemptReachesTheLimit(int limit, String numbers) throws Exception {
    start(Setup.NODES);
    String id = enqueue(0, 2).get(0);
    AtomicInteger begun = new AtomicInteger();
    Instances.Link diesWithBothJobs =
        (method, store) -> {
          if (begun.get() == 2) {
            throw new UnavailableException("killed", null);
          }
          return store.call();
        };
    WorkQueue.Builder<Task> tasks = tasks().maxAttempts(limit).lease(Duration.ofSeconds(2));
    Workers process =
        tasks
            .open(through(all.kv(1), diesWithBothJobs))
            .work(
                2,
                job -> {
                  begun.incrementAndGet();
                  hang.acquire();
                });
    await(() -> begun.get() == 2);
    process.close(Duration.ZERO);

    workers.add(
        tasks
            .open(all.kv(2))
            .work(
                1,
                job -> {
                  if (job.id().equals(id)) {
                    ran.add(job);
                    throw new IllegalStateException("on purpose");
                  }
                }));
    await(() -> queue.statistics().deadLetters() == 1);
    assertThat(ran).map(job -> "" + job.attempt()).containsExactly(numbers.split(" ", -1));
  }

  @Test
  void aJobDoesNotPayForAKillerInAnotherQueue() throws Exception {
    start(Setup.NODES);
    WorkQueue.Builder<Task> reports =
        WorkQueue.builder("reports", Task.class).backoff(SHORT, SHORT).maxAttempts(1);
    WorkQueue<Task> healthy = reports.open(all.kv(0));
    healthy.enqueue(new Task(0));
    enqueue(0, 1);
    LocalCluster cluster = all.group.cluster();
    for (int deaths = 0; queue.statistics().depth() + healthy.statistics().depth() > 0; deaths++) {
      assertThat(deaths).isLessThan(8);
      AtomicBoolean dies = new AtomicBoolean();
      List<Workers> both = new ArrayList<>();
      try (KvorumClient process =
          KvorumClient.builder().seeds(cluster.address(cluster.ids().get(0))).start()) {
        WorkQueue<Task> killers = tasks().lease(Duration.ofSeconds(2)).open(process.kv());
        WorkQueue<Task> others =
            reports
                .lease(Duration.ofSeconds(2))
                .open(process.kv().withTimeout(Duration.ofSeconds(9)));
        both.add(
            killers.work(
                1,
                job -> {
                  Thread.sleep(1000);
                  dies.set(true);
                  hang.acquire();
                }));
        both.add(others.work(1, job -> Thread.sleep(3000)));
        await(() -> dies.get() || queue.statistics().depth() + healthy.statistics().depth() == 0);
      }
      both.forEach(each -> each.close(Duration.ZERO));
    }
    assertThat(healthy.statistics().deadLetters()).isZero();
    assertThat(queue.statistics().deadLetters()).isOne();
  }

  @Test
  void aLostRunCountsAsAnAttemptButNotAsAFailure() throws Exception {
    start(Setup.NODES);
    enqueue(0, 2);
    AtomicBoolean isCut = new AtomicBoolean();
    Instances.Link link =
        (method, store) -> {
          if (isCut.get()) {
            throw new UnavailableException("cut off", null);
          }
          return store.call();
        };
    workers.add(
        tasks()
            .lease(Duration.ofSeconds(2))
            .open(through(all.kv(1), link))
            .work(2, this::noteAndHang));
    await(() -> ran.size() == 2);
    isCut.set(true);
    workers.add(
        tasks()
            .maxAttempts(4)
            .open(all.kv(0))
            .work(
                2,
                job -> {
                  ran.add(job);
                  if (ran.stream().filter(each -> each.id().equals(job.id())).count() == 2) {
                    job.postpone(SHORT);
                  } else {
                    throw new IOException("down");
                  }
                }));
    await(() -> queue.statistics().deadLetters() == 2);
    assertThat(ran).map(Job::attempt).containsExactlyInAnyOrder(1, 1, 2, 2, 2, 2, 3, 3, 3, 3, 4, 4);
    assertThat(queue.deadLetters().stream().map(WorkQueue.DeadLetter::attempts))
        .containsExactly(4, 4);
  }

  private void noteAndHang(Job<Task> job) throws InterruptedException {
    ran.add(job);
    hang.acquire();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void oneThreadRunsTwoHandlersUnlessTheyAreSynchronized(boolean isSynchronized) throws Exception {
    start(Setup.NODES);
    enqueue(0, 2);
    AtomicInteger inside = new AtomicInteger();
    List<Integer> together = new CopyOnWriteArrayList<>();
    WorkQueue.Handler<Task> print =
        job -> {
          together.add(inside.incrementAndGet());
          hang.acquireUninterruptibly();
          inside.decrementAndGet();
        };
    Object device = new Object();
    WorkQueue.Handler<Task> apart =
        job -> {
          synchronized (device) {
            print.handle(job);
          }
        };
    Workers one =
        tasks()
            .timeout(Duration.ofSeconds(1))
            .open(all.kv(0))
            .work(1, isSynchronized ? apart : print);
    workers.add(one);
    await(() -> one.lostThreads() == 2);
    hang.release(2);
    await(() -> together.size() == 2);
    assertThat(together).containsExactly(1, isSynchronized ? 1 : 2);
  }

  @ParameterizedTest
  @EnumSource(names = {"NODES", "CLIENTS"})
  void aCloseKeepsToItsGracePeriodWhileTheClusterIsDown(Setup setup) throws Exception {
    start(setup);
    enqueue(0, 1);
    LocalCluster cluster = all.group.cluster();
    String survivor = cluster.running().get(0).id();
    AtomicBoolean isInterrupted = new AtomicBoolean();
    Workers stuck =
        queue.work(
            1,
            job -> {
              try {
                noteAndHang(job);
              } catch (InterruptedException e) {
                isInterrupted.set(true);
              }
            });
    await(() -> ran.size() == 1);
    cluster.ids().stream().filter(id -> !id.equals(survivor)).forEach(cluster::stop);
    Thread.sleep(6000); // a heartbeat is waiting for its answer

    long began = System.nanoTime();
    stuck.close(Duration.ofSeconds(2));
    await(isInterrupted::get);
    if (TestWorld.isSimulated()) {
      assertThat(Duration.ofNanos(System.nanoTime() - began).toSeconds()).isBetween(2L, 3L);
    }
  }

  @Test
  void workersWhoseWatchKeepsFailingSaySoAndGoOn() throws Exception {
    start(Setup.NODES);
    AtomicBoolean isBroken = new AtomicBoolean(true);
    AtomicInteger watches = new AtomicInteger();
    Flow.Publisher<CommitEvent> broken =
        subscriber -> {
          watches.incrementAndGet();
          subscriber.onError(new UnavailableException("no watch", null));
        };
    Instances.Link link =
        (method, store) -> method.equals("watch") && isBroken.get() ? broken : store.call();
    Workers pool = tasks().open(through(all.kv(1), link)).work(1, ran::add);
    workers.add(pool);
    await(() -> watches.get() > 1);
    enqueue(0, 3);
    for (int i = 0; i < 100; i++) {
      assertThat(pool.failure()).containsInstanceOf(UnavailableException.class);
      Thread.sleep(70);
    }
    await(() -> ran.size() == 3);
    assertThat(watches).as("it backs off").hasValueLessThan(30);

    isBroken.set(false);
    await(() -> pool.failure().isEmpty());
    enqueue(3, 4);
    await(() -> ran.size() == 4);
  }

  @Test
  void workersStartThoughNoScanCanCrossAllFinishedJobs() throws Exception {
    start(Setup.NODES);
    enqueue(0, 1);
    long now = System.currentTimeMillis();
    ReplicatedKv kv = all.kv(1);
    // As if the last hour were full of tombstones, and a scan timed out after ten minutes of them.
    List<byte[]> marks =
        IntStream.range(0, 12)
            .mapToObj(
                i -> bytes("q/live/ready/" + HexFormat.of().toHexDigits(now - 300_000L * i, 12)))
            .toList();
    var slow =
        (ReplicatedKv)
            Proxy.newProxyInstance(
                ReplicatedKv.class.getClassLoader(),
                new Class<?>[] {ReplicatedKv.class},
                (proxy, method, arguments) -> {
                  if (method.getName().equals("scan")
                      && marks.stream().filter(((KeyRange) arguments[0])::contains).count() > 2) {
                    throw new UnavailableException("timed out", null);
                  }
                  return method.invoke(kv, arguments);
                });
    workers.add(tasks().open(slow).work(1, ran::add));
    await(() -> ran.size() == 1);
    queue.enqueue(new Task(1), Duration.ofSeconds(5));
    await(() -> ran.size() == 2);
  }

  @Test
  @Tag("long")
  void lostThreadsAreReplacedUpToALimitThatOneJobCannotReach() throws Exception {
    start(Setup.NODES);
    Workers pool =
        tasks()
            .timeout(SHORT)
            .maxAttempts(40)
            .open(all.kv(0))
            .work(
                32,
                job -> {
                  if (job.payload().number() < 0) {
                    hang.acquireUninterruptibly();
                  } else if (job.attempt() == 1) {
                    hang.acquire(); // obeys its interrupt
                  }
                });
    workers.add(pool);
    enqueue(0, 1);
    Thread.sleep(3000);
    assertThat(pool.lostThreads()).isZero();

    String hanging = enqueue(-1, 0).get(0);
    await(() -> queue.statistics().deadLetters() == 1);
    assertThat(queue.find(hanging).orElseThrow().error().orElseThrow()).contains("still hang");
    enqueue(0, 5);
    await(() -> queue.statistics().depth() == 0);
    assertThat(pool.lostThreads()).isBetween(32, 39);
    assertThat(pool.failure()).isEmpty();

    enqueue(-40, 0);
    await(() -> pool.lostThreads() == 256 + 32);
    assertThat(pool.failure().orElseThrow()).hasMessageContaining("288 handlers ignore");
    hang.release(10_000);
    await(() -> queue.statistics().depth() == 0 && pool.lostThreads() == 0);
    assertThat(pool.failure()).isEmpty();
  }

  @Test
  void aNewConstantWaitsForANewWorkerButADamagedOneDoesNot() throws Exception {
    enum Few {
      A
    }
    enum More {
      A,
      B
    }
    record Old(Map<Few, List<Few>> kinds) {}
    record New(Map<More, List<More>> kinds) {}
    start(Setup.NODES);
    WorkQueue<Old> old = WorkQueue.builder("e", Old.class).maxAttempts(1).open(all.kv(0));
    WorkQueue<New> newer = WorkQueue.builder("e", New.class).open(all.kv(1));
    String damaged = newer.enqueue(new New(Map.of()));
    all.kv(0).put(bytes(all.keys("e/job/").get(0)), bytes("{\"kinds\":{\"C\":[]}}"));
    String id = newer.enqueue(new New(Map.of(More.B, List.of())));
    newer.enqueue(new New(Map.of(More.A, List.of(More.B))));
    workers.add(old.work(1, ran::add));
    await(
        () -> old.statistics().deadLetters() > 0 && old.find(id).orElseThrow().error().isPresent());
    assertThat(old.find(id).orElseThrow().error().orElseThrow()).contains("Few.B");

    workers.add(newer.work(1, ran::add));
    await(() -> old.statistics().depth() == 0);
    assertThat(ran).map(Job::attempt).containsExactly(1, 1);
    assertThat(old.deadLetters().stream().map(WorkQueue.DeadLetter::id)).containsExactly(damaged);
  }

  @Test
  void aDeadLetterKeepsTheRootCauseOfAnyException() throws Exception {
    start(Setup.NODES);
    String id = enqueue(0, 1).get(0);
    workers.add(
        queue.work(
            1,
            job -> {
              Exception chain = new IOException("root");
              for (int i = 0; i < 10; i++) {
                chain = new IOException("long ".repeat(300), chain);
              }
              throw new Exception(chain) {
                @Override
                public String getMessage() {
                  throw new StackOverflowError();
                }
              };
            }));
    await(() -> queue.statistics().deadLetters() == 1);
    assertThat(queue.find(id).orElseThrow().error().orElseThrow())
        .endsWith("IOException: root")
        .hasSizeBetween(900, 1000);
  }

  @Test
  @Tag("long")
  void stoppedWorkersShareOneGracePeriodAndChargeNoAttempt() throws Exception {
    start(Setup.NODES);
    enqueue(0, 5);
    for (int i = 0; i < 3; i++) {
      workers.add(
          queue.work(
              1,
              job -> {
                ran.add(job);
                hang.acquire();
              }));
    }
    await(() -> ran.size() == 3);
    long began = System.nanoTime();
    workers.forEach(each -> each.stop(Duration.ofSeconds(4)));
    hang.release();
    workers.forEach(Workers::close);

    assertThat(Duration.ofNanos(System.nanoTime() - began).toSeconds()).isBetween(4L, 7L);
    assertThat(ran).hasSize(3);
    assertThat(queue.jobs(JobState.WAITING, null, 9).items())
        .map(QueuedJob::attempts)
        .containsExactly(0, 0, 0, 0);
  }

  @ParameterizedTest
  @EnumSource
  @Tag("long")
  void eachOccurrenceIsEnqueuedOnceThroughRestartsAndTheLossOfTheLeader(Setup setup)
      throws Exception {
    start(setup);
    Schedule schedule = Schedule.cron("* * * * * *", ZoneOffset.UTC);
    Instant first = queue.putRecurring("r", schedule, new Task(0));
    for (int i = 0; i < 6; i++) {
      ReplicatedKv kv = all.kv(i);
      workers.add(
          tasks()
              .maxAttempts(99)
              .recurring("r", schedule, new Task(0))
              .open(kv)
              .work(1, job -> job.complete(tx -> done(kv).in(tx).merge(job.id(), 1L, Long::sum))));
      if (i >= 3) {
        workers.remove(0).close();
      }
      Thread.sleep(700);
    }
    var cluster = all.group.cluster();
    ReplicatedKv survivor = cluster.awaitFollower().kv();
    Thread.sleep(1000 - Instant.now().toEpochMilli() % 1000);
    cluster.stop(cluster.awaitLeader().id());
    Thread.sleep(5000);
    queue = tasks().open(survivor);
    await(() -> done(survivor).keys().count() > 12);
    queue.removeRecurring("r");
    await(() -> queue.statistics().depth() == 0);

    List<String> runs =
        done(survivor).entries().stream()
            .map(each -> each.getKey() + " " + each.getValue())
            .toList();
    assertThat(runs)
        .isEqualTo(
            IntStream.range(0, runs.size())
                .mapToObj(i -> "r@" + first.plusSeconds(i) + " 1")
                .toList());
  }

  private static KvMap<String, Long> done(ReplicatedKv kv) {
    return kv.map("done/", Codec.utf8(), Codec.int64());
  }
}
