// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.records;

import static io.kvorum.testkit.records.Instances.atomically;
import static io.kvorum.testkit.records.Instances.await;
import static io.kvorum.testkit.records.Instances.bytes;
import static io.kvorum.testkit.records.Instances.through;
import static io.kvorum.testkit.records.Instances.together;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.kvorum.api.Codec;
import io.kvorum.api.Counter;
import io.kvorum.api.LockLostException;
import io.kvorum.api.OutcomeUnknownException;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Transaction;
import io.kvorum.api.UnavailableException;
import io.kvorum.raft.KvNode;
import io.kvorum.records.Job;
import io.kvorum.records.WorkQueue;
import io.kvorum.records.Workers;
import io.kvorum.testkit.LocalCluster;
import io.kvorum.testkit.records.Instances.Link;
import io.kvorum.testkit.records.Instances.Setup;
import io.kvorum.testkit.simulation.Simulated;
import io.kvorum.testkit.simulation.TestWorld;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

@Simulated
class WorkQueueTest {

  record Task(String key, long number) {}

  private static final Duration SHORT = Duration.ofMillis(20);

  private final List<Workers> workers = new ArrayList<>();
  private final List<Long> ran = new CopyOnWriteArrayList<>();
  private final CountDownLatch proceed = new CountDownLatch(1);
  private Instances all;
  private WorkQueue<Task> queue;

  private static WorkQueue.Builder<Task> tasks() {
    return WorkQueue.builder("q", Task.class).orderedBy(Task::key).backoff(SHORT, SHORT);
  }

  private void start(Setup setup) {
    all = new Instances(setup);
    queue = tasks().open(all.kv(0));
  }

  private Workers work(WorkQueue<Task> at, int threads, WorkQueue.Handler<Task> handler) {
    workers.add(at.work(threads, handler));
    return workers.get(workers.size() - 1);
  }

  private void note(Job<Task> job) {
    ran.add(job.payload().number());
  }

  private void enqueue(int jobs) {
    atomically(
        all.kv(0),
        tx -> IntStream.range(0, jobs).forEach(i -> queue.in(tx).enqueue(new Task(null, i))));
  }

  private void awaitEmpty() throws InterruptedException {
    await(() -> queue.statistics().depth() == 0);
  }

  @AfterEach
  void nothingIsLeft() {
    try (var _ = all) {
      proceed.countDown();
      workers.forEach(Workers::close);
      assertThat(all.keys("q/").stream().filter(key -> !key.startsWith("q/count/")))
          .containsExactly("q/schema");
      assertThat(queue.statistics()).hasToString("Statistics[depth=0, deadLetters=0, age=PT0S]");
    }
  }

  @ParameterizedTest
  @EnumSource
  @Tag("slow")
  void jobsOfOneKeyRunOnceInCommitOrderThoughAnswersAreLost(Setup setup) throws Exception {
    start(setup);
    Random random = new Random(1);
    AtomicBoolean isFlaky = new AtomicBoolean();
    Map<String, List<Long>> started = new ConcurrentHashMap<>();
    List<WorkQueue<Task>> producers = new ArrayList<>();
    for (int i = 0; i < 3; i++) {
      ReplicatedKv kv = all.kv(i);
      Duration skew = Duration.ofHours(i - 1);
      producers.add(tasks().clock(() -> Instant.now().plus(skew)).open(kv));
      Link flaky =
          (method, store) -> {
            int dice = isFlaky.get() && method.equals("transact") ? random.nextInt(12) : 2;
            Object result = dice == 0 ? null : store.call();
            if (dice < 2) {
              throw new OutcomeUnknownException("no answer", null);
            }
            return result;
          };
      work(
          tasks().open(through(kv, flaky)),
          3,
          job -> {
            Task task = job.payload();
            started
                .computeIfAbsent(task.key(), key -> new CopyOnWriteArrayList<>())
                .add(task.number());
            job.complete(tx -> kv.counter("done/" + task.key()).add(tx, 1));
          });
    }
    isFlaky.set(true);

    together(
        6,
        i -> {
          for (String key : List.of("a", "b", "c d", "a", "b", "c d")) {
            atomically(
                all.kv(i),
                tx -> {
                  long number =
                      all.kv(i)
                          .map("sent/", Codec.utf8(), Codec.int64())
                          .in(tx)
                          .merge(key, 1L, Long::sum);
                  producers.get(i % 3).in(tx).enqueue(new Task(key, number));
                });
          }
        });
    awaitEmpty();
    isFlaky.set(false);

    assertThat(started).hasSize(3);
    started.forEach((key, numbers) -> {
      assertThat(numbers).isSorted();
      assertThat(Set.copyOf(numbers)).hasSize(12);
      assertThat(all.kv(0).counter("done/" + key).get()).isEqualTo(12);
    });
  }

  @ParameterizedTest
  @EnumSource
  @Tag("slow")
  @Tag("long")
  void workersShareABacklogWithoutColliding(Setup setup) throws Exception {
    start(setup);
    AtomicIntegerArray done = new AtomicIntegerArray(3);
    for (int i = 0; i < 3; i++) {
      int instance = i;
      work(
          tasks().open(all.kv(i)),
          i == 0 ? 6 : 5,
          job -> {
            Thread.sleep(10);
            note(job);
            done.incrementAndGet(instance);
          });
    }
    enqueue(1000);
    long began = System.nanoTime();
    awaitEmpty();

    assertThat(ran).hasSize(1000).doesNotHaveDuplicates();
    if (TestWorld.isSimulated()) {
      assertThat(IntStream.range(0, 3).map(done::get)).allMatch(share -> share >= 200);
      assertThat(Duration.ofNanos(System.nanoTime() - began))
          .isLessThan(Duration.ofMillis(1000 * 10 / 8));
    }
  }

  @ParameterizedTest
  @EnumSource
  void racingProducersKeepALimitOnTheDepth(Setup setup) throws Exception {
    start(setup);
    together(
        12,
        i -> {
          WorkQueue<Task> own = tasks().open(all.kv(i));
          atomically(
              all.kv(i),
              tx -> {
                if (own.statistics().depth() < 3) {
                  own.in(tx).enqueue(new Task(null, i));
                }
              });
        });

    work(queue, 1, this::note);
    awaitEmpty();
    assertThat(ran).hasSize(3);
  }

  @Test
  @Tag("slow")
  @Tag("long")
  void aLongBacklogIsClaimedInBatchesAndIdleWorkersMakeNoCalls() throws Exception {
    start(Setup.NODES);
    AtomicInteger calls = new AtomicInteger();
    AtomicInteger done = new AtomicInteger();
    Link counting =
        (method, store) -> {
          calls.incrementAndGet();
          return store.call();
        };
    work(
        tasks().lease(Duration.ofSeconds(6)).open(through(all.kv(1), counting)),
        1,
        job -> done.incrementAndGet());
    enqueue(1);
    awaitEmpty();
    enqueue(10_500); // more than a process keeps in memory, and than one further scan
    awaitEmpty();
    assertThat(done).hasValue(10_501);
    assertThat(calls).hasValueLessThan(500);

    await(() -> all.keys("q/live/").isEmpty());
    calls.set(0);
    Thread.sleep(7000);
    assertThat(calls).hasValue(0);
    enqueue(1);
    awaitEmpty();
  }

  @Test
  void aJobWaitsForItsCommitItsDelayAndItsBackoff() throws Exception {
    start(Setup.NODES);
    AtomicLong minutes = new AtomicLong();
    queue =
        tasks()
            .clock(() -> Instant.ofEpochSecond(60 * minutes.get()))
            .backoff(Duration.ofMinutes(4), Duration.ofMinutes(8))
            .open(all.kv(0));
    Consumer<Transaction> aborted =
        tx -> {
          queue.in(tx).enqueue(new Task(null, 0));
          throw new ArithmeticException();
        };
    assertThatThrownBy(() -> atomically(all.kv(0), aborted))
        .isInstanceOf(ArithmeticException.class);
    String id = queue.enqueue(new Task(null, 1), Duration.ofMinutes(10));
    List<String> attempts = new CopyOnWriteArrayList<>();
    work(
        queue,
        1,
        job -> {
          attempts.add(job.id().equals(id) + " " + job.attempt() + " at " + minutes);
          if (job.attempt() < 4) {
            throw new StackOverflowError();
          }
        });

    for (int due : new int[] {10, 15, 25, 35}) {
      int before = attempts.size();
      minutes.set(due - 3);
      Thread.sleep(500);
      assertThat(queue.statistics().depth()).isOne();
      assertThat(queue.statistics().age()).hasMinutes(Math.max(0, due - 3 - 10));
      minutes.set(due);
      await(() -> attempts.size() > before && all.keys("q/claim/").isEmpty());
    }
    assertThat(attempts)
        .containsExactly("true 1 at 10", "true 2 at 15", "true 3 at 25", "true 4 at 35");
  }

  @ParameterizedTest
  @EnumSource
  void deadLettersHoldUpOnlyTheirKey(Setup setup) throws Exception {
    start(setup);
    String unreadable = queue.enqueue(new Task("a", 1));
    all.kv(0).put(bytes(all.keys("q/job/").get(0)), bytes("{\"key\":5}"));
    String failing = queue.enqueue(new Task("b", 2));
    List.of(new Task("a", 3), new Task("b", 4), new Task("c", 5)).forEach(queue::enqueue);
    work(
        tasks().maxAttempts(3).open(all.kv(2)),
        1,
        job -> {
          if (job.id().equals(failing) && proceed.getCount() > 0) {
            throw new IOException("down \ud800" + "!".repeat(5000));
          }
          note(job);
        });
    await(() -> queue.statistics().deadLetters() == 2 && queue.statistics().depth() == 2);

    assertThat(ran).containsExactly(5L);
    List<WorkQueue.DeadLetter<Task>> dead = queue.deadLetters().stream().toList();
    assertThat(dead).map(WorkQueue.DeadLetter::id).containsExactly(unreadable, failing);
    assertThat(dead.get(0).payload()).isEmpty();
    assertThat(dead.get(0).json()).isEqualTo("{\"key\":5}");
    assertThat(dead.get(0).error()).contains("CodecException", "field key");
    assertThat(dead.get(1).payload()).contains(new Task("b", 2));
    assertThat(dead.get(1).attempts()).isEqualTo(3);
    assertThat(dead.get(1).error()).startsWith("java.io.IOException: down").hasSize(1000);

    proceed.countDown();
    assertThat(List.of(queue.retry(failing), queue.retry(failing), queue.discard(unreadable)))
        .containsExactly(true, false, true);
    awaitEmpty();
    assertThat(ran).containsExactlyInAnyOrder(5L, 2L, 3L, 4L).containsSubsequence(2L, 4L);
  }

  /** Cuts off the dispatcher of the queue "q", but not its handlers. */
  private static Link heartbeats(AtomicBoolean isCut) {
    return (method, store) -> {
      if (isCut.get() && Thread.currentThread().getName().equals("kvorum-queue-q")) {
        throw new UnavailableException("cut off", null);
      }
      return store.call();
    };
  }

  @Test
  void aWorkerThatReturnsAfterItsLeaseInterruptsItsHandlers() throws Exception {
    start(Setup.NODES);
    AtomicBoolean isCut = new AtomicBoolean();
    CompletableFuture<Throwable> ended = new CompletableFuture<>();
    work(
        tasks().lease(Duration.ofSeconds(6)).open(through(all.kv(1), heartbeats(isCut))),
        1,
        job -> {
          note(job);
          ended.complete(catchThrowable(proceed::await));
        });
    enqueue(1);
    await(() -> ran.size() == 1);
    isCut.set(true);
    work(queue, 1, this::note);
    awaitEmpty();

    isCut.set(false);

    await(ended::isDone);
    assertThat(ended.join()).isInstanceOf(InterruptedException.class);
    assertThat(ran).hasSize(2);
  }

  @ParameterizedTest
  @EnumSource
  void workersOutlastTheRetentionAndTheLeader(Setup setup) throws Exception {
    start(setup);
    LocalCluster cluster = all.group.cluster();
    KvNode leader = cluster.awaitLeader();
    ReplicatedKv kv = setup == Setup.NODES ? cluster.awaitFollower().kv() : all.kv(2);
    queue = tasks().clock(all.group.clock().asClock()).open(kv);
    work(queue, 2, this::note);
    queue.enqueue(new Task("a", 1));
    queue.enqueue(new Task("a", 2), Duration.ofHours(2));
    await(() -> ran.size() == 1);

    all.group.clock().advance(Duration.ofHours(1));
    cluster.stop(leader.id());
    queue.enqueue(new Task("a", 3));
    queue.enqueue(new Task("b", 4));
    await(() -> ran.size() == 2);
    all.group.clock().advance(Duration.ofHours(1));
    awaitEmpty();

    assertThat(ran).containsExactly(1L, 4L, 2L, 3L);
    all.useOnly(kv);
  }

  @ParameterizedTest
  @EnumSource
  void theJobOfALostWorkerReturnsAndThatWorkerIsFenced(Setup setup) throws Exception {
    start(setup);
    AtomicBoolean isCut = new AtomicBoolean();
    CompletableFuture<Throwable> late = new CompletableFuture<>();
    Workers lost =
        work(
            tasks().lease(Duration.ofSeconds(6)).open(through(all.kv(1), heartbeats(isCut))),
            1,
            job -> {
              note(job);
              proceed.await();
              late.complete(
                  catchThrowable(() -> job.complete(tx -> all.kv(1).counter("n").add(tx, 100))));
            });
    enqueue(1);
    await(() -> ran.size() == 1);
    work(
        tasks().maxAttempts(1).open(all.kv(2)),
        1,
        job -> {
          note(job);
          late.join();
          job.complete(tx -> all.kv(2).counter("n").add(tx, job.attempt()));
        });
    Thread.sleep(8000);
    assertThat(ran).as("a live worker keeps its job beyond the lease").hasSize(1);

    isCut.set(true);
    await(() -> ran.size() == 2);
    assertThat(lost.failure()).containsInstanceOf(UnavailableException.class);
    proceed.countDown();
    awaitEmpty();
    isCut.set(false);

    assertThat(late.join()).isInstanceOf(LockLostException.class);
    assertThat(all.kv(0).counter("n").get()).isEqualTo(2);
    await(() -> lost.failure().isEmpty());
  }

  @Test
  void workersAndTheirJobsOutlastAnOutage() throws Exception {
    start(Setup.CLIENTS);
    for (int i = 1; i < 3; i++) {
      work(
          tasks().open(all.kv(i).withTimeout(Duration.ofSeconds(3))),
          1,
          job -> {
            note(job);
            proceed.await();
          });
    }
    enqueue(4);
    await(() -> ran.size() == 2);
    LocalCluster cluster = all.group.cluster();
    cluster.ids().forEach(cluster::stop);
    ReplicatedKv hasty = all.kv(0).withTimeout(Duration.ofSeconds(1));
    assertThatThrownBy(() -> tasks().open(hasty, SHORT)).isInstanceOf(UnavailableException.class);
    FutureTask<WorkQueue<Task>> opening = new FutureTask<>(() -> tasks().open(hasty));
    new Thread(opening).start();
    Thread.sleep(20_000);
    together(3, i -> cluster.start(cluster.ids().get(i)));
    assertThat(opening.get().name()).isEqualTo("q");
    Thread.sleep(10_000);

    proceed.countDown();
    queue.enqueue(new Task(null, 4));
    awaitEmpty();
    assertThat(ran).containsExactlyInAnyOrder(0L, 1L, 2L, 3L, 4L);
  }

  @Test
  void aStopLetsRunningJobsFinishAndGivesBackTheOthers() throws Exception {
    start(Setup.NODES);
    enqueue(100);
    AtomicBoolean isWaiting = new AtomicBoolean();
    Workers first =
        work(
            queue,
            1,
            job -> {
              if (ran.size() == 10) {
                isWaiting.set(true);
                workers.get(0).close(); // returns at once
                Thread.sleep(300);
              }
              note(job);
            });
    await(isWaiting::get);
    first.close();
    assertThat(ran).hasSize(11);
    assertThat(all.keys("q/live/")).hasSize(89);

    AtomicInteger started = new AtomicInteger();
    Workers stuck =
        work(
            queue,
            2,
            job -> {
              started.incrementAndGet();
              proceed.await();
            });
    await(() -> started.get() == 2);
    stuck.close(SHORT);
    assertThat(all.keys("q/claim/")).isEmpty();

    List<Integer> attempts = new CopyOnWriteArrayList<>();
    work(
        queue,
        1,
        job -> {
          note(job);
          attempts.add(job.attempt());
        });
    awaitEmpty();
    assertThat(ran).hasSize(100).doesNotHaveDuplicates();
    assertThat(attempts).as("a stop uses no attempt").containsOnly(1);
  }

  @Test
  void aSlowJobHoldsUpNoJobThatWasClaimedAhead() throws Exception {
    start(Setup.NODES);
    enqueue(100);
    work(
        queue,
        1,
        job -> {
          note(job);
          if (job.payload().number() == 10) {
            proceed.await();
          }
        });
    await(() -> ran.contains(10L));
    work(tasks().open(all.kv(1)), 1, this::note);
    await(() -> ran.size() == 100);
  }

  @Test
  void anAttemptThatTimesOutIsInterruptedAndFenced() throws Exception {
    start(Setup.NODES);
    List<Throwable> seen = new CopyOnWriteArrayList<>();
    Counter counter = all.kv(0).counter("n");
    enqueue(1);
    work(
        tasks().timeout(Duration.ofSeconds(5)).open(all.kv(0)),
        2,
        job -> {
          note(job);
          if (job.attempt() == 1) {
            seen.add(catchThrowable(proceed::await));
            await(() -> ran.size() == 2); // the second attempt has the same slot
            seen.add(catchThrowable(() -> job.complete(tx -> counter.add(tx, 100))));
          } else {
            await(() -> seen.size() == 2);
            job.complete(tx -> counter.add(tx, 1));
            seen.add(catchThrowable(() -> job.complete(tx -> counter.add(tx, 100))));
          }
        });
    await(() -> seen.size() == 3);
    assertThat(seen)
        .hasExactlyElementsOfTypes(
            InterruptedException.class, LockLostException.class, IllegalStateException.class);
    assertThat(counter.get()).isOne();
  }

  @Test
  void aFailedCompletionIsRetriedEvenIfTheHandlerHidesIt() throws Exception {
    start(Setup.NODES);
    record Newer(String key, long count, boolean urgent) {}
    WorkQueue.builder("q", Newer.class)
        .orderedBy(Newer::key)
        .renamed("number", "count")
        .added("urgent", false)
        .open(all.kv(1))
        .enqueue(new Newer(null, 6, false));
    Counter counter = all.kv(0).counter("n");
    work(
        queue,
        1,
        job -> {
          Throwable _ =
              catchThrowable(() ->
                  job.complete(
                      tx -> counter.add(tx, job.payload().number() / (job.attempt() - 1))));
        });
    awaitEmpty();
    assertThat(counter.get()).isEqualTo(6);
  }
}
