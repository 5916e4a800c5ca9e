// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.queue;

import static io.kvorum.records.internal.queue.QueueStore.CLAIM;
import static io.kvorum.records.internal.queue.QueueStore.COUNT;
import static io.kvorum.records.internal.queue.QueueStore.DEAD;
import static io.kvorum.records.internal.queue.QueueStore.JOB;

import io.kvorum.api.Codec;
import io.kvorum.api.KeyRange;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/** Reads the depth and the age of a queue. Thread-safe. */
public final class QueueGauges {

  /*
   * The oldest job is the first payload, but the keys before it are tombstones, which are slow to
   * cross. So a search begins a margin before the previous result. A producer whose clock is behind
   * by more than the margin writes before that point. Therefore there are several margins, and each
   * is searched as often as the next smaller one is long. A job that a margin misses has a skew
   * above that margin, and is found before it has waited that long.
   */

  private static final long[] MARGIN_MILLIS = {10_000, 60_000, 300_000, Long.MAX_VALUE / 2};

  /**
   * The gauges at one moment.
   *
   * @param occurrenceWait how long the first occurrence that is not enqueued has been due
   */
  public record Reading(
      long depth, long deadLetters, long running, Duration age, Duration occurrenceWait) {}

  private record Search(long atMillis, long oldestMillis) {}

  private final QueueStore queue;

  /**
   * For each margin, the last search that covered it. A lost update only causes a longer search.
   */
  private volatile List<Search> searches =
      Collections.nCopies(MARGIN_MILLIS.length, new Search(0, 0));

  public QueueGauges(QueueStore queue) {
    this.queue = queue;
  }

  public Reading read(JobReader snapshot) {
    long now = queue.nowMillis();
    List<Search> last = new ArrayList<>(searches);
    int widest = MARGIN_MILLIS.length - 1;
    while (widest > 0 && Math.abs(now - last.get(widest).atMillis()) < MARGIN_MILLIS[widest - 1]) {
      widest--;
    }
    long depth = sum(snapshot, JOB);
    long oldest = now;
    long running = 0;
    if (depth > 0) {
      long from = Long.MAX_VALUE;
      for (int i = 0; i <= widest; i++) {
        from = Math.min(from, Math.min(now, last.get(i).oldestMillis()) - MARGIN_MILLIS[i]);
      }
      oldest = Math.min(now, firstDue(snapshot, from).or(() -> firstDue(snapshot, 0)).orElse(now));
      running = snapshot.entries(CLAIM).count();
    }
    // An occurrence becomes a job with its own time, so the next search must reach back to it.
    long occurrence =
        snapshot
            .entries(QueueStore.OCCURRENCE)
            .mapToLong(each -> RecurringJobs.Progress.parse(each.value()).nextMillis())
            .reduce(now, Math::min);
    oldest = Math.min(oldest, occurrence);
    if (snapshot.isSnapshot()) {
      Collections.fill(last.subList(0, widest + 1), new Search(now, oldest));
      searches = last;
    }
    return new Reading(
        depth,
        sum(snapshot, DEAD),
        running,
        Duration.ofMillis(now - oldest),
        Duration.ofMillis(now - occurrence));
  }

  private Optional<Long> firstDue(JobReader snapshot, long fromMillis) {
    KeyRange jobs =
        KeyRange.of(queue.key(JOB + JobTicket.position(fromMillis, "")), queue.range(JOB).end());
    return snapshot.scan(jobs, 1).stream()
        .findFirst()
        .map(job -> JobReader.millisOf(queue.path(job.key())));
  }

  public static long sum(JobReader snapshot, String counter) {
    return snapshot
        .entries(COUNT + counter)
        .mapToLong(stripe -> Codec.int64().decode(stripe.value()))
        .sum();
  }
}
