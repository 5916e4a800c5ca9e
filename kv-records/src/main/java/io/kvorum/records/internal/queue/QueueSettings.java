// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.queue;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.concurrent.ThreadLocalRandom;

/** The settings of a queue in this process. None is stored. */
public record QueueSettings(
    int maxAttempts,
    Duration firstBackoff,
    Duration maxBackoff,
    Duration lease,
    Duration timeout,
    InstantSource clock) {

  public static final QueueSettings DEFAULTS =
      new QueueSettings(
          20,
          Duration.ofSeconds(1),
          Duration.ofMinutes(10),
          Duration.ofSeconds(15),
          Duration.ofMinutes(15),
          () -> Instant.now());

  /** Exponential, with jitter: jobs that failed together must not return together. */
  long backoffMillis(int failures) {
    double millis =
        Math.min(
            (double) maxBackoff.toMillis(),
            Math.scalb((double) firstBackoff.toMillis(), failures - 1));
    return withJitter(millis);
  }

  /**
   * The pause of a job that workers could not take. It grows slowly, because during a deployment
   * the job may meet many old workers before a new one.
   */
  static long deferralMillis(int deferrals) {
    return withJitter(Math.min(60_000, 50 * Math.pow(1.15, deferrals)));
  }

  private static long withJitter(double millis) {
    return (long) (millis * ThreadLocalRandom.current().nextDouble(1, 1.25));
  }
}
