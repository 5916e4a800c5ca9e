// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation;

import io.kvorum.api.Codec;
import io.kvorum.api.KvMap;
import io.kvorum.api.Transaction;
import io.kvorum.api.TransactionMap;
import io.kvorum.records.Job;
import io.kvorum.records.JobState;
import io.kvorum.records.QueuedJob;
import io.kvorum.records.Schedule;
import io.kvorum.records.WorkQueue;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * The part of {@link Queues} that adds, cancels, reschedules, postpones and lists jobs by id, and
 * has a recurring job. Each transaction also updates a model in the store, which must agree with
 * the queue in every commit.
 */
final class JobVerbs {

  static final String BY_ID = "by id";
  static final String ORDERED_BY_ID = "by id, ordered";
  static final String TICK = "tick";

  private static final Duration INTERVAL = Duration.ofSeconds(3);
  private static final int SLOTS = 6;

  private final Load load;
  private long serial;

  JobVerbs(Load load) {
    this.load = load;
  }

  /** The job in a slot. The serial number is its header, and differs when an id is reused. */
  private record Expected(String id, String serial) {}

  void act(Session session, WorkQueue<Queues.Task> queue) {
    long slot = load.random.nextInt(SLOTS);
    var task = new Queues.Task(slot % 3 == 0 ? BY_ID : ORDERED_BY_ID, slot);
    Duration delay = Duration.ofMillis(load.oneOf(0, 20, 700, 3000));
    String header = "" + ++serial;
    String verb =
        List.of("add", "add", "cancel", "reschedule", "list", "recur").get(load.random.nextInt(6));
    Function<Transaction, Boolean> body =
        tx -> {
          var jobs = queue.withHeaders(() -> Map.of("serial", header)).in(tx);
          TransactionMap<Long, Expected> model = model(session).in(tx);
          Expected expected = model.get(slot);
          String id = expected == null ? "slot/" + slot : expected.id();
          JobState state = jobs.find(id).map(QueuedJob::state).orElse(null);
          boolean isPending = state != null && state != JobState.RUNNING && state != JobState.DEAD;
          return (state == null) == (expected == null)
              && switch (verb) {
                case "add" -> {
                  if (expected == null && slot % 2 == 0) {
                    model.put(slot, new Expected(jobs.enqueue(task, delay), header));
                    yield true;
                  } else if (expected == null) {
                    model.put(slot, new Expected(id, header));
                  }
                  yield jobs.enqueueIfAbsent(id, task, delay) == (expected == null);
                }
                case "cancel" -> {
                  if (isPending) {
                    model.remove(slot);
                  }
                  yield jobs.cancel(id) == isPending;
                }
                case "reschedule" -> jobs.reschedule(id, delay) == isPending;
                case "list" ->
                    state == null
                        || isListed(jobs, state, id)
                        || (state == JobState.DELAYED && isListed(jobs, JobState.WAITING, id));
                default ->
                    jobs.putRecurring(TICK, Schedule.every(INTERVAL), new Queues.Task(TICK, 0))
                        .equals(jobs.nextOccurrences().get(TICK));
              };
        };
    boolean agrees = session.call(verb + " a job", kv -> kv.transact(body));
    load.check(agrees, () -> verb + " in slot " + slot + " disagrees with the model");
  }

  /** Adds and cancels jobs of an ordering key of its own. All but the first must be blocked. */
  void changeChain(Session session, WorkQueue<Queues.Task> queue) {
    var task = new Queues.Task("chain " + ++serial, 0);
    int cancelled = load.random.nextInt(3);
    Function<Transaction, List<JobState>> body =
        tx -> {
          var jobs = queue.in(tx);
          List<String> ids =
              new ArrayList<>(Stream.generate(() -> jobs.enqueue(task)).limit(3).toList());
          jobs.cancel(ids.remove(cancelled));
          ids.add(jobs.enqueue(task));
          List<JobState> states =
              ids.stream().flatMap(id -> jobs.find(id).stream()).map(QueuedJob::state).toList();
          ids.forEach(jobs::cancel);
          return states;
        };
    List<JobState> states = session.guarded("change a chain", () -> session.kv().transact(body));
    load.check(
        states.equals(List.of(JobState.WAITING, JobState.BLOCKED, JobState.BLOCKED)),
        () -> "after job " + cancelled + " was cancelled and one added, the chain is " + states);
  }

  private static boolean isListed(WorkQueue<Queues.Task> jobs, JobState state, String id) {
    for (String token = ""; token != null; ) {
      var page = jobs.jobs(state, token, 50);
      if (page.items().stream().anyMatch(job -> job.id().equals(id))) {
        return true;
      }
      token = page.next();
    }
    return false;
  }

  void complete(Session session, Job<Queues.Task> job) {
    job.complete(tx -> {
      if (job.payload().kind().equals(TICK)) {
        ticks(session).in(tx).merge(job.id(), 1L, Long::sum);
        return;
      }
      Expected own = new Expected(job.id(), job.headers().getOrDefault("serial", "none"));
      if (!model(session).in(tx).remove(job.payload().number(), own)) {
        model(session).in(tx).put(-1L, own);
      }
    });
  }

  /** Checks the model once the queue is empty. */
  void judge(Session session) {
    var left = model(session).entries().stream().toList();
    load.check(
        left.isEmpty(), () -> "jobs were lost or, in slot -1, completed without existing: " + left);
    Instant previous = null;
    for (var tick : ticks(session).entries().stream().toList()) {
      Instant time = Instant.parse(tick.getKey().substring(TICK.length() + 1));
      Duration gap = previous == null ? INTERVAL : Duration.between(previous, time);
      load.check(
          tick.getValue() == 1 && (gap.equals(INTERVAL) || gap.toMinutes() >= 1),
          () -> "the occurrence " + tick + " follows a gap of " + gap);
      previous = time;
    }
  }

  private static KvMap<Long, Expected> model(Session session) {
    return session.kv().map("sent-by-id/", Codec.int64(), Codec.ofRecord(Expected.class));
  }

  private static KvMap<String, Long> ticks(Session session) {
    return session.kv().map("ticks/", Codec.utf8(), Codec.int64());
  }
}
