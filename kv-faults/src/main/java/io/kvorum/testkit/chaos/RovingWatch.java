// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.chaos;

import io.kvorum.api.CommitEvent;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KvException;
import io.kvorum.testkit.history.RecordedWatch;
import io.kvorum.testkit.process.ProcessCluster;
import java.time.Duration;
import java.util.Random;
import java.util.concurrent.TimeUnit;

/** A watch that subscribes at another replica each time, and resumes after its last event. */
final class RovingWatch implements Client {

  private static final Duration STEP = Duration.ofMillis(200);
  private static final Duration LAST_STEP = Duration.ofSeconds(2);
  private static final long PATIENCE_NANOS = TimeUnit.MINUTES.toNanos(3);
  private static final int MAX_EVENTS = 20;

  private final ProcessCluster cluster;
  private final Replicas replicas;
  private final KeyRange range;
  private final Random random;
  private final RecordedWatch recorded;
  private long seen;

  /**
   * @param afterTs the timestamp after which the watch begins
   */
  RovingWatch(
      ProcessCluster cluster,
      Replicas replicas,
      KeyRange range,
      long afterTs,
      Random random,
      RecordedWatch recorded) {
    this.cluster = cluster;
    this.replicas = replicas;
    this.range = range;
    this.seen = afterTs;
    this.random = random;
    this.recorded = recorded;
  }

  @Override
  public boolean call() {
    step(STEP);
    return false;
  }

  /** Continues up to the last commit. */
  void finish(long last) {
    long end = System.nanoTime() + PATIENCE_NANOS;
    while (seen < last) {
      if (System.nanoTime() - end > 0) {
        throw new AssertionError(
            "a watch is stuck at commit " + seen + " and has not delivered commit " + last);
      }
      try {
        step(LAST_STEP);
      } catch (KvException e) {
        Thread.onSpinWait(); // another replica is asked
      }
    }
    recorded.completeThrough(last);
  }

  private void step(Duration patience) {
    int limit = 1 + random.nextInt(MAX_EVENTS);
    for (CommitEvent event : cluster.watch(replicas.any(), range, seen, limit, patience)) {
      recorded.delivered(event);
      seen = event.commitTs();
    }
  }
}
