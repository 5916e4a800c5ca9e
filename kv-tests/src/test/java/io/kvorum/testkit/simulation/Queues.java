// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation;

import static io.kvorum.testkit.simulation.Load.MILLI;
import static io.kvorum.testkit.simulation.Load.SECOND;

import io.kvorum.api.Codec;
import io.kvorum.api.KvMap;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.records.Job;
import io.kvorum.records.WorkQueue;
import io.kvorum.records.Workers;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * Producers, and workers that come and go. Handlers fail, postpone, and overrun their timeout.
 * Every job that was committed is completed exactly once, and those of an ordering key in order.
 */
final class Queues implements Workload {

  private static final String UNORDERED = "unordered";

  /** The handlers of these jobs just return, so they run at least once. */
  private static final String PLAIN = "plain";

  private static final List<String> KINDS = List.of("a", "a", "b", UNORDERED, PLAIN);
  private static final Set<String> WITHOUT_KEY = Set.of(UNORDERED, JobVerbs.BY_ID, JobVerbs.TICK);
  private static final int MAX_SHIFTS = 3;
  private static final int MAX_CHAINS = 12;

  /** The workers are slow, and a backlog would only make the seed long. */
  private static final int MAX_JOBS = 400;

  /** The jobs of a kind are numbered in the order of their commits. */
  record Task(String kind, long number) {}

  private final Load load;
  private final JobVerbs verbs;
  private final Map<String, WorkQueue<Task>> byCaller = new HashMap<>();
  private final Set<Long> plainRuns = new TreeSet<>();
  private int shifts;
  private int attempts;
  private int chains;

  Queues(Load load) {
    this.load = load;
    verbs = new JobVerbs(load);
  }

  @Override
  public boolean isBrief() {
    return false;
  }

  @Override
  public List<String> borders() {
    return List.of("done/", "sent/", "work/", "work/live/", "work0");
  }

  @Override
  public void act(Session session) {
    WorkQueue<Task> queue = open(session);
    if (shifts < MAX_SHIFTS && load.random.nextInt(3) == 0) {
      shifts++;
      Workers workers = queue.work(load.oneOf(1, 3), job -> handle(session, job));
      long end = load.kernel.nanos() + load.oneOf(1, 4, 15) * SECOND;
      while (load.kernel.nanos() < end && session.goesOn()) {
        load.kernel.sleep(200 * MILLI);
      }
      workers.close(Duration.ofSeconds(load.oneOf(0, 3)));
      shifts--;
      return;
    }
    if (load.random.nextInt(8) == 0 && chains++ < MAX_CHAINS) {
      verbs.changeChain(session, queue);
      return;
    }
    if (load.random.nextBoolean()) {
      verbs.act(session, queue);
      return;
    }
    if (attempts++ > MAX_JOBS) {
      return;
    }
    String kind = KINDS.get(load.random.nextInt(KINDS.size()));
    Duration delay = Duration.ofMillis(load.oneOf(0, 0, 0, 700));
    session.call(
        "enqueue",
        kv ->
            kv.transact(tx ->
                queue
                    .in(tx)
                    .enqueue(new Task(kind, sent(kv).in(tx).merge(kind, 1L, Long::sum)), delay)));
  }

  private void handle(Session session, Job<Task> job) throws IOException {
    Task task = job.payload();
    if (load.isRunning()) {
      try {
        Thread.sleep(load.oneOf(0, 0, 0, 30, 800, 5000));
      } catch (InterruptedException e) {
        load.kernel.count("load: handlers that go on after their interrupt");
        load.kernel.sleep(load.oneOf(1, 500) * MILLI);
      }
      if (load.random.nextInt(10) == 0) {
        throw new IOException("the handler fails");
      } else if (load.random.nextInt(10) == 0) {
        job.postpone(Duration.ofMillis(load.oneOf(0, 300)));
        return;
      }
    }
    if (!KINDS.contains(task.kind())) {
      verbs.complete(session, job);
    } else if (task.kind().equals(PLAIN)) {
      plainRuns.add(task.number());
    } else {
      job.complete(
          tx -> done(session.kv()).in(tx).merge(task.kind(), task.number() + " ", String::concat));
    }
  }

  @Override
  public void judge(Session session) {
    if (byCaller.isEmpty()) {
      return;
    }
    byCaller.remove(session.name());
    WorkQueue<Task> queue = open(session);
    queue.removeRecurring(JobVerbs.TICK);
    try (Workers _ = queue.work(4, job -> handle(session, job))) {
      long end = load.kernel.nanos() + 120 * SECOND;
      for (var left = queue.statistics();
          left.depth() != 0 || left.deadLetters() != 0;
          left = queue.statistics()) {
        if (load.kernel.nanos() > end) {
          throw new AssertionError("the queue does not run empty: " + left);
        }
        queue.deadLetters().stream().forEach(letter -> queue.retry(letter.id()));
        load.kernel.sleep(500 * MILLI);
      }
    }
    verbs.judge(session);
    for (String kind : KINDS) {
      long sent = sent(session.kv()).getOrDefault(kind, 0L);
      Stream<Long> completed =
          Pattern.compile("\\d+")
              .matcher(done(session.kv()).getOrDefault(kind, ""))
              .results()
              .map(number -> Long.valueOf(number.group()));
      List<Long> ran =
          kind.equals(PLAIN)
              ? List.copyOf(plainRuns)
              : (kind.equals(UNORDERED) ? completed.sorted() : completed).toList();
      load.check(
          ran.equals(LongStream.rangeClosed(1, sent).boxed().toList()),
          () -> "of " + sent + " jobs of kind " + kind + ", these were completed: " + ran);
    }
  }

  private WorkQueue<Task> open(Session session) {
    WorkQueue<Task> queue = byCaller.get(session.name());
    if (queue == null) {
      WorkQueue.Builder<Task> builder =
          WorkQueue.builder("work", Task.class)
              .orderedBy(task -> WITHOUT_KEY.contains(task.kind()) ? null : task.kind())
              .maxAttempts(load.oneOf(2, 20))
              .backoff(Duration.ofMillis(50), Duration.ofSeconds(1))
              .lease(Duration.ofSeconds(load.oneOf(1, 5)))
              .timeout(Duration.ofSeconds(2))
              // The clock of a host may be hours ahead, and would delay jobs for that long.
              .clock(() -> Instant.EPOCH.plusNanos(load.kernel.nanos()));
      queue =
          session.guarded("open a queue", () -> builder.open(session.kv(), Session.LONG_TIMEOUT));
      byCaller.put(session.name(), queue);
    }
    return queue;
  }

  private static KvMap<String, Long> sent(ReplicatedKv kv) {
    return kv.map("sent/", Codec.utf8(), Codec.int64());
  }

  private static KvMap<String, String> done(ReplicatedKv kv) {
    return kv.map("done/", Codec.utf8(), Codec.utf8());
  }
}
