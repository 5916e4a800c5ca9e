// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.queue;

import static io.kvorum.records.internal.queue.QueueStore.OCCURRENCE;
import static io.kvorum.records.internal.queue.QueueStore.RECURRING;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.api.Codec;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.KvMap;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.Transaction;
import io.kvorum.api.internal.range.CallCursor;
import io.kvorum.records.Schedule;
import io.kvorum.records.internal.CommitTimes;
import io.kvorum.records.internal.Json;
import io.kvorum.records.internal.RecurringJob;
import io.kvorum.records.internal.ValuesByKey;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The recurring jobs of a queue. One transaction enqueues an occurrence and advances the time of
 * the next one, so any worker may try, and no leader is needed. Thread-safe.
 */
public final class RecurringJobs {

  private static final Logger LOG = LoggerFactory.getLogger(RecurringJobs.class);

  /** An occurrence that is later than this stands for all that were missed since. */
  private static final long CATCH_UP_MILLIS = 60_000;

  /** A smaller difference between clocks is waited out, so that no occurrence runs twice. */
  static final long MAX_SKEW_MILLIS = 3_600_000;

  private static final long INCOMPLETE_MILLIS = 5_000;
  private static final long UNREADABLE_MILLIS = 60_000;
  private static final String EVERY = "every ";

  /**
   * The times of the next occurrence, and of the last one that was enqueued.
   *
   * @param clockMillis the time that the writer took for the present
   */
  public record Progress(long nextMillis, long lastMillis, long clockMillis) {
    public static Progress parse(byte[] bytes) {
      String[] parts = new String(bytes, UTF_8).split(" ", -1);
      return new Progress(
          Long.parseLong(parts[0]), Long.parseLong(parts[1]), Long.parseLong(parts[2]));
    }

    boolean isAheadOf(long nowMillis) {
      return clockMillis - nowMillis > MAX_SKEW_MILLIS;
    }

    byte[] bytes() {
      return (nextMillis + " " + lastMillis + " " + clockMillis).getBytes(UTF_8);
    }
  }

  private record Definition(String schedule, String json, @Nullable String orderingKey) {
    static Definition parse(byte[] bytes) {
      Map<String, Object> tree = Json.parse(bytes);
      Object key = tree.get("orderingKey");
      return new Definition(
          Json.string(tree.get("schedule")),
          Json.string(tree.get("payload")),
          key == null ? null : Json.string(key));
    }

    byte[] bytes() {
      Map<String, Object> tree = new LinkedHashMap<>();
      tree.put("schedule", schedule);
      tree.put("payload", json);
      tree.put("orderingKey", orderingKey);
      return Json.bytes(tree);
    }
  }

  private record Occurrence(String id, long dueMillis, QueueStore.Content content) {}

  private final QueueStore queue;
  private final KvMap<String, Definition> definitions;

  public RecurringJobs(QueueStore queue) {
    this.queue = queue;
    definitions =
        queue.kv.unregisteredMap(
            queue.name + "/" + RECURRING,
            Codec.utf8(),
            Codec.of(Definition::bytes, Definition::parse));
  }

  /** Creates or changes a recurring job, and returns the time of its next occurrence. */
  public Instant put(Transaction tx, String name, Schedule schedule, QueueStore.Content content) {
    Definition wanted =
        new Definition(
            schedule.toString(), new String(content.payload(), UTF_8), content.orderingKey());
    Definition old = definitions.in(tx).get(name);
    byte[] stored = tx.get(progressKey(name));
    Progress before = stored == null ? null : Progress.parse(stored);
    long now = queue.nowMillis();
    long last = before == null ? 0 : before.lastMillis();
    long from = Math.max(now, last);
    // A deployment must neither skip an occurrence that is due, nor repeat one with a slow clock.
    Progress progress =
        old != null
                && before != null
                && (old.schedule().equals(wanted.schedule()) || before.nextMillis() <= now)
            ? before
            : new Progress(next(schedule::next, from), last, from);
    if (!wanted.equals(old) || !progress.equals(before)) {
      QueueStore.allOrNothing(
          tx,
          keys(name),
          () -> {
            definitions.in(tx).put(name, wanted);
            tx.put(progressKey(name), progress.bytes());
          });
    }
    return Instant.ofEpochMilli(progress.nextMillis());
  }

  public boolean remove(Transaction tx, String name) {
    if (tx.getAll(keys(name)).isEmpty()) {
      return false;
    }
    QueueStore.allOrNothing(
        tx,
        keys(name),
        () -> {
          definitions.in(tx).remove(name);
          tx.delete(progressKey(name));
        });
    return true;
  }

  /** All recurring jobs, by name. Their payloads are read in pages. */
  public Stream<RecurringJob> list(JobReader reader) {
    ValuesByKey progress = new ValuesByKey(reader.entries(OCCURRENCE).toList());
    return reader
        .entries(RECURRING)
        .mapMulti((each, all) -> {
          String name = queue.path(each.key()).substring(RECURRING.length());
          Definition definition = Definition.parse(each.value());
          byte[] times = progress.get(progressKey(name));
          if (times != null) {
            Instant next = Instant.ofEpochMilli(Progress.parse(times).nextMillis());
            all.accept(new RecurringJob(name, definition.schedule(), next, definition.json()));
          }
        });
  }

  /**
   * Enqueues up to one batch of the occurrences that these recurring jobs have due.
   *
   * @return for each job that the batch had room for, when to look at it again
   */
  Map<String, Long> enqueueDue(Transaction tx, List<String> names) {
    QueueStore.prefetch(tx, names.stream().flatMap(name -> keys(name).stream()));
    long now = queue.nowMillis();
    Map<String, Long> checks = new HashMap<>();
    List<Occurrence> batch = new ArrayList<>();
    for (String name : names) {
      while (batch.size() < QueueStore.BATCH && checks.getOrDefault(name, now) <= now) {
        checks.put(name, advance(tx, name, now, batch));
      }
    }
    QueueStore.prefetch(
        tx, batch.stream().flatMap(job -> queue.readsOfAdd(job.id(), job.content())));
    batch.forEach(job -> queue.addIfAbsent(tx, job.id(), job.content(), job.dueMillis(), false));
    return checks;
  }

  /**
   * Moves a recurring job past its next occurrence and adds that to the batch, if it is due.
   *
   * @return when to look at the job again; after {@code now} unless the batch has grown
   */
  private long advance(Transaction tx, String name, long now, List<Occurrence> batch) {
    List<KeyValue> found = tx.getAll(keys(name));
    if (found.size() < 2) {
      // An undo or an import may write the two keys in different commits.
      return found.isEmpty() ? Long.MAX_VALUE : now + INCOMPLETE_MILLIS;
    }
    Progress progress = Progress.parse(found.get(1).value());
    long due = progress.nextMillis();
    if (due > now && !progress.isAheadOf(now)) {
      return due;
    }
    long committed = progress.isAheadOf(now) ? commitMillis(progressKey(name)) : 0;
    Definition definition;
    long following;
    long next;
    try {
      definition = Definition.parse(found.get(0).value());
      UnaryOperator<Instant> schedule = parse(definition.schedule());
      if (committed != 0) {
        // This clock or the writer's is wrong, and the cluster's decides. A fast worker has run the
        // first occurrence early. While it goes on writing, the second never becomes due.
        due = Math.min(due, next(schedule, next(schedule, committed)));
      }
      if (due > now) {
        return due;
      }
      following = next(schedule, due);
      next = now - due > CATCH_UP_MILLIS ? next(schedule, now) : following;
    } catch (RuntimeException e) { // for example a time zone that only a newer JDK knows
      LOG.warn(
          "queue {}: skipping the recurring job {}, because this instance cannot read its schedule; another instance may still schedule it. Cause: {}",
          queue.name,
          name,
          e.toString());
      return now + UNREADABLE_MILLIS;
    }
    var content =
        new QueueStore.Content(
            definition.json().getBytes(UTF_8), definition.orderingKey(), Map.of());
    String id = name + "@" + Instant.ofEpochMilli(due);
    batch.add(new Occurrence(JobIds.choose(id), due, content));
    if (following < next) {
      tx.onCommit(commit -> logDropped(id, following, next));
    }
    tx.put(progressKey(name), new Progress(next, due, now).bytes());
    return next;
  }

  private void logDropped(String id, long fromMillis, long nextMillis) {
    LOG.warn(
        "queue {}: job {} is over a minute late, so it stands for the occurrences from {} on, which are dropped; the next one is at {}",
        queue.name,
        id,
        Instant.ofEpochMilli(fromMillis),
        Instant.ofEpochMilli(nextMillis));
  }

  /** When a key was written, by the cluster's clock; 0 if it has no value. */
  private long commitMillis(byte[] key) {
    try (MvccCursor cursor = CallCursor.of(queue.kv.openCursor(KeyRange.only(key)))) {
      return cursor.next() ? CommitTimes.millisOf(cursor.commitTs()) : 0;
    }
  }

  /* Releases before 0.11 have stored cron steps that Schedule refuses. */
  private static UnaryOperator<Instant> parse(String text) {
    if (text.startsWith(EVERY)) {
      return Schedule.every(Duration.parse(text.substring(EVERY.length())))::next;
    }
    int zone = text.lastIndexOf(' ');
    return new CronTimes(text.substring(0, zone), ZoneId.of(text.substring(zone + 1)))::next;
  }

  private static long next(UnaryOperator<Instant> schedule, long afterMillis) {
    return schedule.apply(Instant.ofEpochMilli(afterMillis)).toEpochMilli();
  }

  private List<byte[]> keys(String name) {
    return List.of(queue.key(RECURRING + name), progressKey(name));
  }

  private byte[] progressKey(String name) {
    return queue.key(OCCURRENCE + name);
  }
}
