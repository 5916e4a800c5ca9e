// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.tools;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.records.JobState;
import io.kvorum.records.internal.queue.FailingJobs;
import io.kvorum.records.internal.queue.JobReader;
import io.kvorum.records.internal.queue.JobReader.Located;
import io.kvorum.records.internal.queue.QueueGauges;
import io.kvorum.records.internal.queue.QueueStore;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * The jobs of a queue by state, and those that fail. Only the first {@link #MAX_TICKETS} tickets of
 * each state are read, which are the next to become due. The failing jobs behind them come from
 * {@link FailingJobs}.
 *
 * @param failing the jobs that have failed at least once, and are not dead
 * @param found those that were counted, with the most failed attempts first
 */
public record JobCounts(Map<JobState, Count> byState, Count failing, List<Located> found) {

  public static final int MAX_TICKETS = 1000;

  /** A number of jobs. If it is not exact, there are at least that many. */
  public record Count(long value, boolean isExact) {}

  static JobCounts read(
      JobReader snapshot, FailingJobs index, QueueGauges.Reading totals, long now) {
    long oldest = now - totals.age().toMillis();
    Map<JobState, Count> counts = new EnumMap<>(JobState.class);
    Map<String, Located> failing = new LinkedHashMap<>();
    Consumer<Located> add = job -> failing.put(job.ticket().id(), job);
    Set<String> untried = new HashSet<>();
    for (JobState state : List.of(JobState.WAITING, JobState.DELAYED, JobState.BLOCKED)) {
      List<KeyValue> jobs = new ArrayList<>();
      for (KeyRange range : snapshot.ranges(state, oldest, now)) {
        jobs.addAll(snapshot.scan(range, totals.depth() == 0 ? 0 : MAX_TICKETS - jobs.size()));
      }
      counts.put(state, new Count(jobs.size(), jobs.size() < MAX_TICKETS));
      jobs.stream().flatMap(snapshot::ifFailing).forEach(add);
      if (state == JobState.WAITING) {
        jobs.forEach(job -> untried.add(snapshot.idAt(job.key())));
      }
    }
    snapshot.entries(QueueStore.CLAIM).flatMap(snapshot::ifFailing).forEach(add);
    // A blocked job has never run.
    boolean seesAllFailing =
        Stream.of(JobState.WAITING, JobState.DELAYED).map(counts::get).allMatch(Count::isExact);
    if (!seesAllFailing) {
      List<Located> listed = index.listed(snapshot).limit(MAX_TICKETS).toList();
      FailingJobs.Oldest first = index.oldest(snapshot, oldest, now, MAX_TICKETS);
      Stream.concat(listed.stream(), index.among(snapshot, first.ids().stream())).forEach(add);
      // Workers take the oldest job first, so none has failed behind one that they have not tried.
      untried.removeAll(failing.keySet());
      seesAllFailing =
          listed.size() < MAX_TICKETS
              && (first.areAll() || first.ids().stream().anyMatch(untried::contains));
    }
    counts.put(JobState.RUNNING, new Count(totals.running(), true));
    if (counts.values().stream().filter(count -> !count.isExact()).count() == 1) {
      long uncounted = totals.depth() - counts.values().stream().mapToLong(Count::value).sum();
      counts.replaceAll(
          (state, count) -> count.isExact() ? count : new Count(count.value() + uncounted, true));
    }
    counts.put(JobState.DEAD, new Count(totals.deadLetters(), true));
    return new JobCounts(
        Map.copyOf(counts),
        new Count(failing.size(), seesAllFailing),
        failing.values().stream()
            .sorted(Comparator.comparingInt(job -> -job.ticket().failures()))
            .toList());
  }
}
