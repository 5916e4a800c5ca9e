// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.tools;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.KvListing;
import io.kvorum.api.KvPage;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Transaction;
import io.kvorum.api.internal.ProcessName;
import io.kvorum.records.JobState;
import io.kvorum.records.internal.Description;
import io.kvorum.records.internal.JobEntry;
import io.kvorum.records.internal.RecurringJob;
import io.kvorum.records.internal.queue.Heartbeat;
import io.kvorum.records.internal.queue.JobIds;
import io.kvorum.records.internal.queue.JobReader;
import io.kvorum.records.internal.queue.JobReader.Located;
import io.kvorum.records.internal.queue.JobTicket;
import io.kvorum.records.internal.queue.QueueGauges;
import io.kvorum.records.internal.queue.QueueSettings;
import io.kvorum.records.internal.queue.QueueStore;
import io.kvorum.records.internal.queue.RecurringJobs;
import io.kvorum.records.internal.schema.Schema;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The jobs of a queue, without the application's classes. Thread-safe, and holds no resources. */
public final class Jobs {

  private static final int MAX_PAGE_BYTES = 16 << 20;

  private static final long SKEW_MILLIS = 60_000;

  private final QueueStore queue;
  private final QueueGauges gauges;
  private final ReadOptions options;
  private final Schema schema;

  Jobs(ReplicatedKv kv, ReadOptions options, Schema schema) {
    this.options = options;
    this.schema = schema;
    queue = new QueueStore(kv, schema.name, QueueSettings.DEFAULTS);
    gauges = new QueueGauges(queue);
  }

  /** Takes a few reads, however deep the queue is. */
  public Status status() {
    long now = queue.nowMillis();
    JobReader snapshot = snapshot();
    QueueGauges.Reading reading = gauges.read(snapshot);
    // No ticket is older than the oldest job, so the tombstones before that time are skipped.
    String oldest = JobTicket.position(now - reading.age().toMillis(), "");
    LongStream jobs =
        Stream.of(QueueStore.READY, QueueStore.LATER)
            .map(lane -> KeyRange.of(queue.key(lane + oldest), queue.range(lane).end()))
            .flatMap(lane -> snapshot.scan(lane, 1).stream())
            .mapToLong(first -> JobReader.millisOf(queue.path(first.key())));
    long firstDue = jobs.reduce(now - reading.occurrenceWait().toMillis(), Math::min);
    long alive =
        snapshot
            .entries(QueueStore.WORKER)
            .filter(each -> isAlive(Heartbeat.parse(each.value())))
            .count();
    return new Status(
        reading.depth(),
        reading.deadLetters(),
        reading.running(),
        reading.age(),
        Duration.ofMillis(now - firstDue),
        (int) alive);
  }

  /** The number of jobs, with the dead ones. It reads only the queue's counters. */
  public long size() {
    JobReader snapshot = snapshot();
    return QueueGauges.sum(snapshot, QueueStore.JOB) + QueueGauges.sum(snapshot, QueueStore.DEAD);
  }

  /** Reads a bounded number of tickets, however deep the queue is. */
  public JobCounts counts() {
    return counts(snapshot());
  }

  private JobCounts counts(JobReader snapshot) {
    long now = queue.nowMillis();
    return JobCounts.read(snapshot, queue.failing, gauges.read(snapshot), now);
  }

  /**
   * The jobs that have failed and are not dead, in one snapshot. Those with the most failed
   * attempts come first. Takes one read for each as the stream is consumed.
   */
  public Stream<JobEntry> failing() {
    return failingAfter(0);
  }

  /** As {@link #failing}, without the first jobs, which take no reads. */
  public Stream<JobEntry> failingAfter(long skipped) {
    JobReader snapshot = snapshot();
    return findFailing(snapshot)
        .skip(skipped)
        .map(job -> snapshot.describe(List.of(job), queue.nowMillis()).get(0));
  }

  /** The ids of the {@link #failing} jobs, without a read for each. */
  public Stream<String> failingIds() {
    return findFailing(snapshot()).map(job -> job.ticket().jobId());
  }

  private Stream<Located> findFailing(JobReader snapshot) {
    JobCounts counts = counts(snapshot);
    Set<String> seen = new HashSet<>();
    return Stream.concat(
            counts.found().stream(),
            counts.failing().isExact() ? Stream.empty() : queue.failing.listed(snapshot))
        .filter(job -> seen.add(job.ticket().id()));
  }

  /** One page of the jobs in a state, as in {@code WorkQueue.jobs}, but bounded in bytes. */
  public KvPage<JobEntry> page(JobState state, @Nullable String token, int limit) {
    return snapshot().page(state, token, limit, MAX_PAGE_BYTES);
  }

  public Optional<JobEntry> find(String id) {
    return snapshot().find(id);
  }

  public List<Worker> workers() {
    JobReader snapshot = snapshot();
    List<Worker> workers = new ArrayList<>();
    for (KeyValue record : snapshot.entries(QueueStore.WORKER).toList()) {
      String id = queue.path(record.key()).substring(QueueStore.WORKER.length());
      long jobs = snapshot.entries(QueueStore.CLAIM + id + "/").count();
      Heartbeat last = Heartbeat.parse(record.value());
      workers.add(new Worker(id, last.process(), jobs, last.time(), isAlive(last)));
    }
    return workers;
  }

  private boolean isAlive(Heartbeat last) {
    long since = queue.nowMillis() - last.leaseMillis() - SKEW_MILLIS;
    return last.time() == null || last.time().toEpochMilli() >= since;
  }

  public List<RecurringJob> recurring() {
    return new RecurringJobs(queue).list(snapshot()).toList();
  }

  /** The ids of the dead letters, up to the last one that exists now. Reads them in pages. */
  public Stream<String> deadIds() {
    KvListing<String> all = queue.deadLetters.keys().with(options);
    List<String> last = all.reverse().page(null, 1).items();
    if (last.isEmpty()) {
      return Stream.empty();
    }
    KvListing<String> ids = all.to(last.get(0) + " ").map(JobIds::decode);
    return Stream.iterate(
            ids.page(null, QueueStore.BATCH),
            Objects::nonNull,
            page -> page.next() == null ? null : ids.page(page.next(), QueueStore.BATCH))
        .flatMap(page -> page.items().stream());
  }

  /** As {@code WorkQueue.retry}. Like {@link #discard}, it refuses a closed queue. */
  public boolean retry(Transaction tx, String id) {
    return open(tx).resolve(tx, id, true);
  }

  /** Makes a job due that has failed, and waits for its next attempt. It keeps its count. */
  public boolean retryFailing(Transaction tx, String id) {
    return open(tx).retryNow(tx, id);
  }

  public boolean discard(Transaction tx, String id) {
    return open(tx).resolve(tx, id, false);
  }

  /** Whether {@link #reopen} would correct anything. Reads the whole queue. */
  public boolean isDamaged() {
    return new QueueRepair(queue, schema.isOrderedQueue()).isNeeded();
  }

  /**
   * Closes the queue or takes it over from its undo, repairs it with the jobs that it has, and
   * opens it.
   */
  public Repair reopen() {
    // As a reset: an undo cannot merge the old state with the keys that the repair writes.
    ClosingMark closure = new ClosingMark(queue.kv, queue.name, Description.Closure.RESET);
    closure.take(schema::wasReadFrom, schema);
    Repair repair = new QueueRepair(queue, schema.isOrderedQueue()).run(closure);
    closure.release(Schema::openBytes);
    return repair;
  }

  public boolean cancel(Transaction tx, String id) {
    return open(tx).cancel(tx, id);
  }

  /** Refuses a queue that an undo has closed. */
  private QueueStore open(Transaction tx) {
    schema.reread(tx.get(Schema.key(queue.name)));
    return queue;
  }

  private JobReader snapshot() {
    return JobReader.snapshot(queue, options);
  }

  /**
   * The state of a queue. The first four components are those of its statistics.
   *
   * @param longestWait how long an unclaimed job or an occurrence has been due; blocked jobs and
   *     pauses before retries do not count
   * @param liveWorkers the processes that are working. An idle process stores nothing
   */
  public record Status(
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
   * A process that holds jobs, or did so a moment ago.
   *
   * @param process null for a release before 0.7
   * @param lastHeartbeat null for a process of release 0.5, which always counts as alive
   * @param isAlive false once its lease, and a minute for the skew of clocks, have passed
   */
  public record Worker(
      String id,
      @Nullable ProcessName process,
      long jobs,
      @Nullable Instant lastHeartbeat,
      boolean isAlive) {}

  /**
   * The result of {@link #reopen}.
   *
   * @param lostJobs how many jobs were removed because they had no payload
   * @param lostRecurring the recurring jobs that were removed because they were incomplete
   */
  public record Repair(long corrections, long lostJobs, List<String> lostRecurring) {}
}
