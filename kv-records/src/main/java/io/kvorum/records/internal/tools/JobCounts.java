// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.tools;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.records.JobState;
import io.kvorum.records.internal.JobEntry;
import io.kvorum.records.internal.queue.JobReader;
import io.kvorum.records.internal.queue.JobReader.Located;
import io.kvorum.records.internal.queue.QueueGauges;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/**
 * The jobs of a queue by state, and those that fail. Only the first {@link #MAX_TICKETS} tickets of
 * each state are read, which are the next to become due. A stored counter would be exact, but
 * workers of earlier releases would not keep it.
 *
 * @param failing the jobs that have failed at least once, and are not dead
 * @param worst up to {@link #MAX_WORST} of them, those with the most failed attempts first
 */
public record JobCounts(Map<JobState, Count> byState, Count failing, List<JobEntry> worst) {

  public static final int MAX_TICKETS = 1000;
  public static final int MAX_WORST = 20;

  /** A number of jobs. If it is not exact, there are at least that many. */
  public record Count(long value, boolean isExact) {}

  public Count of(JobState state) {
    return Objects.requireNonNull(byState.get(state));
  }

  static JobCounts read(JobReader snapshot, QueueGauges.Reading totals, long now) {
    Map<JobState, Count> counts = new EnumMap<>(JobState.class);
    List<Located> failing = new ArrayList<>();
    for (JobState state :
        List.of(JobState.WAITING, JobState.DELAYED, JobState.BLOCKED, JobState.RUNNING)) {
      List<KeyValue> jobs = new ArrayList<>();
      for (KeyRange range : snapshot.ranges(state, now - totals.age().toMillis(), now)) {
        jobs.addAll(snapshot.scan(range, totals.depth() == 0 ? 0 : MAX_TICKETS - jobs.size()));
      }
      counts.put(state, new Count(jobs.size(), jobs.size() < MAX_TICKETS));
      jobs.forEach(job -> ifFailing(snapshot, job).ifPresent(failing::add));
    }
    // A blocked job has never run.
    boolean seesAllFailing =
        counts.entrySet().stream()
            .allMatch(each -> each.getKey() == JobState.BLOCKED || each.getValue().isExact());
    counts.put(JobState.RUNNING, new Count(totals.running(), true));
    if (counts.values().stream().filter(count -> !count.isExact()).count() == 1) {
      long uncounted = totals.depth() - counts.values().stream().mapToLong(Count::value).sum();
      counts.replaceAll(
          (state, count) -> count.isExact() ? count : new Count(count.value() + uncounted, true));
    }
    counts.put(JobState.DEAD, new Count(totals.deadLetters(), true));
    failing.sort(Comparator.comparingInt(job -> -job.ticket().failures()));
    return new JobCounts(
        Map.copyOf(counts),
        new Count(failing.size(), seesAllFailing),
        snapshot.describe(failing.subList(0, Math.min(failing.size(), MAX_WORST)), now));
  }

  private static Optional<Located> ifFailing(JobReader snapshot, KeyValue ticket) {
    try {
      return Optional.of(snapshot.located(ticket)).filter(job -> job.ticket().failures() > 0);
    } catch (NumberFormatException | IndexOutOfBoundsException damaged) {
      return Optional.empty(); // workers skip it, and it shows in the age
    }
  }
}
