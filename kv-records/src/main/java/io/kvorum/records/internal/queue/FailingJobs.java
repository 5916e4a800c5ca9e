// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.queue;

import static io.kvorum.records.internal.queue.QueueStore.DETAILS;
import static io.kvorum.records.internal.queue.QueueStore.FAILING;
import static io.kvorum.records.internal.queue.QueueStore.JOB;
import static io.kvorum.records.internal.queue.QueueStore.LATER;
import static io.kvorum.records.internal.queue.QueueStore.READY;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.Transaction;
import io.kvorum.records.internal.queue.JobReader.Located;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Stream;

/**
 * The index of the jobs that have failed and are not dead, those with the most failures first.
 *
 * <p>Workers before 0.11 neither add nor delete entries. So an entry is only a hint, and expires
 * long after its job was due. The failures that those workers have stored are among the {@link
 * #oldest} jobs, because a failure leaves the payload at its first due time.
 */
public record FailingJobs(QueueStore queue) {

  private static final Duration LIFE = Duration.ofDays(30);
  private static final int RANK_DIGITS = 8;
  private static final int MAX_PAYLOAD_BYTES = 4 << 20;

  /** The ids of the first jobs that became due, and whether no other job is due. */
  public record Oldest(List<String> ids, boolean areAll) {}

  /** Lists a job if it has failed. */
  void add(Transaction tx, JobTicket ticket, long pauseMillis) {
    keys(ticket).forEach(key -> tx.put(key, new byte[0], LIFE.plusMillis(pauseMillis)));
  }

  void remove(Transaction tx, JobTicket ticket) {
    keys(ticket).forEach(tx::delete);
  }

  /** The key of a job's entry; none if it has never failed. */
  List<byte[]> keys(JobTicket ticket) {
    if (ticket.failures() == 0) {
      return List.of();
    }
    String rank = HexFormat.of().toHexDigits(~ticket.failures(), RANK_DIGITS);
    return List.of(queue.key(FAILING + rank + ticket.id()));
  }

  /** The listed jobs that wait for an attempt. Reads them as the stream is consumed. */
  public Stream<Located> listed(JobReader snapshot) {
    return snapshot
        .pages(queue.range(FAILING), QueueStore.BATCH)
        .map(page -> page.stream().map(entry -> after(FAILING, entry).substring(RANK_DIGITS)))
        .flatMap(ids -> among(snapshot, ids));
  }

  /** About the first {@code limit} jobs that became due between two times. */
  public Oldest oldest(JobReader snapshot, long fromMillis, long toMillis, int limit) {
    KeyRange due =
        KeyRange.of(
            queue.key(JOB + JobTicket.position(fromMillis, "")),
            queue.key(JOB + JobTicket.position(toMillis + 1, "")));
    List<String> ids = new ArrayList<>();
    long bytes = 0;
    for (var pages = snapshot.pages(due, QueueStore.BATCH).iterator(); pages.hasNext(); ) {
      if (ids.size() >= limit || bytes >= MAX_PAYLOAD_BYTES) {
        return new Oldest(ids, false);
      }
      for (KeyValue payload : pages.next()) {
        ids.add(snapshot.idAt(payload.key()));
        bytes += payload.valueLength();
      }
    }
    return new Oldest(ids, true);
  }

  /** Those of these jobs that have failed, and wait for an attempt. Takes two reads. */
  public Stream<Located> among(JobReader snapshot, Stream<String> ids) {
    Stream<String> paths =
        snapshot.getAll(ids.map(id -> queue.key(DETAILS + id))).stream().flatMap(this::places);
    return snapshot.getAll(paths.distinct().map(queue::key)).stream().flatMap(snapshot::ifFailing);
  }

  private Stream<String> places(KeyValue stored) {
    try {
      JobDetails details = JobDetails.parse(stored.value());
      String position = JobTicket.position(details.dueMillis(), after(DETAILS, stored));
      return Stream.of(details.path(), READY + position, LATER + position);
    } catch (IllegalArgumentException damaged) {
      return Stream.empty();
    }
  }

  private String after(String prefix, KeyValue entry) {
    return queue.path(entry.key()).substring(prefix.length());
  }
}
