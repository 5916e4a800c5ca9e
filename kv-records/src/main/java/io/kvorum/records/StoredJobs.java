// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.KvListing;
import io.kvorum.api.KvPage;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Transaction;
import io.kvorum.records.internal.Description;
import io.kvorum.records.internal.Jobs;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Gives tools the jobs of a queue, through the same transitions that applications use. */
final class StoredJobs implements Jobs {

  private static final long SKEW_MILLIS = 60_000;

  private final QueueStore queue;
  private final QueueGauges gauges;
  private final ReadOptions options;
  private final Schema schema;

  StoredJobs(ReplicatedKv kv, ReadOptions options, Schema schema) {
    this.options = options;
    this.schema = schema;
    queue = new QueueStore(kv, schema.name, QueueSettings.DEFAULTS);
    gauges = new QueueGauges(queue);
  }

  @Override
  public Status status() {
    long now = queue.nowMillis();
    JobReader snapshot = snapshot();
    QueueGauges.Reading reading = gauges.read(snapshot);
    // No ticket is older than the oldest job, so the tombstones before that time are skipped.
    String oldest = Ticket.position(now - reading.age().toMillis(), "");
    LongStream jobs =
        Stream.of(QueueStore.READY, QueueStore.LATER)
            .map(lane -> KeyRange.of(queue.key(lane + oldest), queue.range(lane).end()))
            .flatMap(lane -> snapshot.scan(lane, 1).stream())
            .mapToLong(first -> JobReader.millisOf(queue.path(first.key())));
    LongStream occurrences =
        snapshot
            .entries(QueueStore.OCCURRENCE)
            .mapToLong(each -> RecurringJobs.Progress.parse(each.value()).nextMillis());
    long firstDue = LongStream.concat(jobs, occurrences).reduce(now, Math::min);
    long alive = snapshot.entries(QueueStore.WORKER).filter(each -> isAlive(each.value())).count();
    return new Status(
        reading.depth(),
        reading.deadLetters(),
        reading.running(),
        reading.age(),
        Duration.ofMillis(now - firstDue),
        (int) alive);
  }

  @Override
  public KvPage<Entry> page(String state, @Nullable String token, int limit) {
    return snapshot().page(JobState.valueOf(state), token, limit);
  }

  @Override
  public Optional<Entry> find(String id) {
    return snapshot().find(id);
  }

  @Override
  public List<Worker> workers() {
    JobReader snapshot = snapshot();
    List<Worker> workers = new ArrayList<>();
    for (KeyValue record : snapshot.entries(QueueStore.WORKER).toList()) {
      String id = queue.path(record.key()).substring(QueueStore.WORKER.length());
      long jobs = snapshot.entries(QueueStore.CLAIM + id + "/").count();
      workers.add(
          new Worker(
              id, jobs, QueueStore.timeOf(record.value()).orElse(null), isAlive(record.value())));
    }
    return workers;
  }

  private boolean isAlive(byte[] heartbeat) {
    long since = queue.nowMillis() - QueueStore.leaseMillisOf(heartbeat) - SKEW_MILLIS;
    return QueueStore.timeOf(heartbeat).map(time -> time.toEpochMilli() >= since).orElse(true);
  }

  @Override
  public List<Recurring> recurring() {
    return new RecurringJobs(queue).list(snapshot());
  }

  @Override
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

  @Override
  public boolean retry(Transaction tx, String id) {
    return open(tx).resolve(tx, id, true);
  }

  @Override
  public boolean discard(Transaction tx, String id) {
    return open(tx).resolve(tx, id, false);
  }

  @Override
  public Repair reopen() {
    // As a reset: an undo cannot merge the old state with the keys that the repair writes.
    Closure closure = new Closure(queue.kv, queue.name, Description.Closure.RESET);
    closure.take(schema::wasReadFrom, schema);
    Repair repair = new QueueRepair(queue, schema.isOrderedQueue(), closure).run();
    closure.release(Schema::openBytes);
    return repair;
  }

  @Override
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
}
