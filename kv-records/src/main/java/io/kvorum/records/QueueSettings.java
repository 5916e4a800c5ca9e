// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records;

import java.time.Duration;
import java.time.InstantSource;
import java.util.concurrent.ThreadLocalRandom;

/** The settings of a queue in this process, see {@link WorkQueue.Builder}. None is stored. */
record QueueSettings(
    int maxAttempts,
    Duration firstBackoff,
    Duration maxBackoff,
    Duration lease,
    Duration timeout,
    InstantSource clock) {

  /** Exponential, with jitter: jobs that failed together must not return together. */
  long backoffMillis(int failures) {
    double millis =
        Math.min(
            (double) maxBackoff.toMillis(),
            Math.scalb((double) firstBackoff.toMillis(), failures - 1));
    return (long) (millis * ThreadLocalRandom.current().nextDouble(1, 1.25));
  }
}
