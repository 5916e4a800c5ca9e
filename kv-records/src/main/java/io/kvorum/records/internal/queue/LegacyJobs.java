// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.queue;

import static io.kvorum.records.internal.queue.QueueStore.COUNT;
import static io.kvorum.records.internal.queue.QueueStore.JOB;

import io.kvorum.api.MvccCursor;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.internal.range.CallCursor;
import io.kvorum.records.internal.queue.JobReader.Located;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/** Finds the jobs that release 0.5 has enqueued, which only a scan can do. Thread-safe. */
final class LegacyJobs {

  /*
   * Their ids look like any UUID without hyphens, so the scan must be avoided where no such job
   * exists. Each enqueue adds to a counter, and releases before 0.7 use counters of their own. While
   * those are absent, or unchanged since a scan that met no such job, there is none.
   */

  private final QueueStore queue;

  /** The commit timestamps of those counters in a state without such jobs. */
  private volatile List<Long> cleared = List.of();

  LegacyJobs(QueueStore queue) {
    this.queue = queue;
  }

  /**
   * @param at the options with which {@code snapshot} reads
   */
  @Nullable Located find(String id, JobReader snapshot, ReadOptions at) {
    List<Long> versions = versionsOfOldCounters(at);
    if (versions.isEmpty() || versions.equals(cleared)) {
      return null;
    }
    AtomicBoolean hasMetAny = new AtomicBoolean();
    Located found =
        snapshot
            .tickets()
            .filter(job -> !job.ticket().isMarked() && JobIds.isLegacy(job.ticket().id()))
            .peek(job -> hasMetAny.set(true))
            .filter(job -> job.ticket().id().equals(id))
            .findFirst()
            .orElse(null);
    if (!hasMetAny.get()) {
      cleared = versions;
    }
    return found;
  }

  private List<Long> versionsOfOldCounters(ReadOptions at) {
    List<Long> versions = new ArrayList<>();
    try (MvccCursor counters = CallCursor.of(queue.kv.openCursor(queue.range(COUNT + JOB), at))) {
      while (counters.next()) {
        String stripe = queue.path(counters.key()).substring((COUNT + JOB).length());
        if (Integer.parseInt(stripe) < QueueStore.FIRST_STRIPE) {
          versions.add(counters.commitTs());
        }
      }
    }
    return versions;
  }
}
