// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal;

import io.kvorum.api.KvPage;
import io.kvorum.api.Transaction;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The jobs of a queue, without the application's classes. Thread-safe, and holds no resources. */
public interface Jobs {

  /**
   * The state of a queue. The first four components are those of its statistics.
   *
   * @param longestWait how long an unclaimed job or an occurrence has been due; blocked jobs and
   *     pauses before retries do not count
   * @param liveWorkers the processes that are working. An idle process stores nothing
   */
  record Status(
      long depth,
      long deadLetters,
      long running,
      Duration age,
      Duration longestWait,
      int liveWorkers) {

    /** Whether there is work, and no process to do it. */
    public boolean isUnattended() {
      return liveWorkers == 0 && (running > 0 || longestWait.toMinutes() >= 1);
    }
  }

  /**
   * A job, as {@code QueuedJob} describes it.
   *
   * @param state the name of a {@code JobState}
   * @param failedAt when the last attempt of a dead letter failed
   * @param worker the process that has claimed a running job
   */
  record Entry(
      String id,
      String state,
      Instant dueAt,
      int attempts,
      @Nullable String orderingKey,
      Map<String, String> headers,
      @Nullable String error,
      @Nullable Instant failedAt,
      @Nullable String worker,
      String json) {}

  /**
   * A process that holds jobs, or did so a moment ago.
   *
   * @param lastHeartbeat null for a process of release 0.5, which always counts as alive
   * @param isAlive false once its lease, and a minute for the skew of clocks, have passed
   */
  record Worker(String id, long jobs, @Nullable Instant lastHeartbeat, boolean isAlive) {}

  /** A recurring job, with its payload as JSON. */
  record Recurring(String name, String schedule, Instant next, String json) {}

  /**
   * The result of {@link #reopen}.
   *
   * @param lostJobs how many jobs were removed because they had no payload
   * @param lostRecurring the recurring jobs that were removed because they were incomplete
   */
  record Repair(long corrections, long lostJobs, List<String> lostRecurring) {}

  /** Takes a few reads, however deep the queue is. */
  Status status();

  /** One page of the jobs in the {@code JobState} with this name, as in {@code WorkQueue.jobs}. */
  KvPage<Entry> page(String state, @Nullable String token, int limit);

  Optional<Entry> find(String id);

  List<Worker> workers();

  List<Recurring> recurring();

  /** The ids of the dead letters, up to the last one that exists now. Reads them in pages. */
  Stream<String> deadIds();

  /** As {@code WorkQueue.retry}. Like {@link #discard}, it refuses a closed queue. */
  boolean retry(Transaction tx, String id);

  boolean discard(Transaction tx, String id);

  boolean cancel(Transaction tx, String id);

  /**
   * Takes a closed queue over from its undo, repairs it with the jobs that it has, and opens it.
   */
  Repair reopen();
}
