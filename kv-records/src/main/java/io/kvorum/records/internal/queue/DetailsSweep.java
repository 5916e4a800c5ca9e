// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.queue;

import static io.kvorum.records.internal.queue.QueueStore.DEAD;
import static io.kvorum.records.internal.queue.QueueStore.DETAILS;
import static io.kvorum.records.internal.queue.QueueStore.JOB;

import io.kvorum.api.KeyValue;
import io.kvorum.api.KvPage;
import io.kvorum.api.internal.call.ApplicationCode;
import io.kvorum.api.internal.call.Daemons;
import io.kvorum.records.internal.Description;
import io.kvorum.records.internal.ValuesByKey;
import io.kvorum.records.internal.schema.Schema;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes the details of jobs that workers of 0.5 have finished. A pass runs when workers start,
 * and hourly while they have work. It has its own thread, because it must not delay a heartbeat.
 * Only the dispatcher calls this class.
 */
public final class DetailsSweep {

  private static final Logger LOG = LoggerFactory.getLogger(DetailsSweep.class);
  private static final long PERIOD_NANOS = TimeUnit.HOURS.toNanos(1);
  private static final long PAUSE_MILLIS = 100;

  /** This many candidates share one scan of the tickets. */
  private static final int MAX_CANDIDATES = 4096;

  private static final int MAX_CANDIDATE_BYTES = 4 << 20;

  private final QueueStore queue;
  private @Nullable Thread thread;
  private long startedAt;
  private volatile boolean isClosed;

  public DetailsSweep(QueueStore queue) {
    this.queue = queue;
  }

  public void startIfDue(boolean hasWork) {
    long now = System.nanoTime();
    if (thread == null || (hasWork && now - startedAt >= PERIOD_NANOS && !thread.isAlive())) {
      startedAt = now;
      thread = Daemons.start("kvorum-queue-" + queue.name + "-sweep", this::run);
    }
  }

  public void close() {
    isClosed = true;
  }

  private void run() {
    try {
      Map<String, KeyValue> candidates = new LinkedHashMap<>();
      String token = null;
      while (!isClosed) {
        KvPage<KeyValue> page =
            queue.kv.entries(queue.range(DETAILS)).page(token, QueueStore.BATCH);
        withoutJob(JobReader.of(queue, null), page.items())
            .forEach(each -> candidates.put(idOf(each), each));
        token = page.next();
        int bytes = candidates.values().stream().mapToInt(each -> each.value().length).sum();
        if (candidates.size() >= (token == null ? 1 : MAX_CANDIDATES)
            || bytes >= MAX_CANDIDATE_BYTES) {
          delete(candidates);
          candidates.clear();
        }
        if (token == null) {
          return;
        }
        Thread.sleep(PAUSE_MILLIS);
      }
    } catch (Throwable e) { // the queue's clock is the application's code

      LOG.debug(
          "queue {}: the cleanup of job details stopped, and will run again later: {}",
          queue.name,
          ApplicationCode.describe(e));
    }
  }

  private void delete(Map<String, KeyValue> candidates) {
    // When 0.5 retries a dead letter, it moves the payload. Only the ticket reveals such a job.
    JobReader snapshot = JobReader.of(queue, null);
    snapshot.tickets().forEach(job -> candidates.remove(job.ticket().id()));
    List<KeyValue> orphans = withoutJob(snapshot, List.copyOf(candidates.values()));
    for (int from = 0; from < orphans.size() && !isClosed; from += QueueStore.BATCH) {
      List<KeyValue> batch =
          orphans.subList(from, Math.min(orphans.size(), from + QueueStore.BATCH));
      queue.kv.transact(
          tx -> {
            byte[] schema = tx.get(Schema.key(queue.name));
            if (schema == null
                || Schema.describe(queue.name, schema).map(Description::isClosed).orElse(true)) {
              return null; // an import or an undo may have written details before their jobs
            }
            List<KeyValue> unchanged =
                new ArrayList<>(tx.getAll(batch.stream().map(KeyValue::key).toList()));
            unchanged.retainAll(batch);
            withoutJob(JobReader.of(queue, tx), unchanged).forEach(each -> tx.delete(each.key()));
            return null;
          });
    }
  }

  private List<KeyValue> withoutJob(JobReader reader, List<KeyValue> details) {
    long now = queue.nowMillis();
    List<KeyValue> due = details.stream().filter(each -> dueMillisOf(each) <= now).toList();
    ValuesByKey found = new ValuesByKey(reader.getAll(due.stream().flatMap(this::keysOfJob)));
    return due.stream()
        .filter(each -> keysOfJob(each).allMatch(key -> found.get(key) == null))
        .toList();
  }

  private Stream<byte[]> keysOfJob(KeyValue details) {
    String id = idOf(details);
    return Stream.of(JOB + JobTicket.position(dueMillisOf(details), id), DEAD + id).map(queue::key);
  }

  private String idOf(KeyValue details) {
    return queue.path(details.key()).substring(DETAILS.length());
  }

  private static long dueMillisOf(KeyValue details) {
    return JobDetails.parse(details.value()).dueMillis();
  }
}
