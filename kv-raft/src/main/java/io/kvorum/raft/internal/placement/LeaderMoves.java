// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.placement;

import io.kvorum.raft.internal.runtime.Backoff;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

/**
 * Backs off the steps that move leadership. A group takes no writes during such a step, so a step
 * that fails in every round would stop all writes. The backoff ends with the leader. One thread at
 * a time.
 */
public final class LeaderMoves {

  private static final int FIRST_TIMEOUTS = 2;
  private static final int MOST_TIMEOUTS = 128;

  private record Failure(String leader, int retries, long nextNanos) {}

  private final Backoff backoff;
  private final Scheduler scheduler;
  private final Map<String, Failure> failures = new HashMap<>(); // by group

  /**
   * @param election the longest election timeout, which also bounds one attempt
   */
  public LeaderMoves(Duration election, Scheduler scheduler) {
    long millis = election.toMillis();
    this.backoff = Backoff.ofMillis(FIRST_TIMEOUTS * millis, MOST_TIMEOUTS * millis);
    this.scheduler = scheduler;
  }

  /**
   * Takes a step, unless it moves leadership and must wait. The removal of a leader moves
   * leadership, too.
   *
   * @param group of the step
   * @param work takes the step; its exception is passed on
   */
  public void take(Step step, Layout.Group group, Runnable work) {
    String leader = group.leader();
    boolean removesLeader = step.kind() == Step.Kind.REMOVE && step.node().equals(leader);
    if (leader == null || (step.kind() != Step.Kind.LEAD && !removesLeader)) {
      work.run();
      return;
    }
    Failure last = failures.get(group.name());
    int retries = 0;
    if (last != null && last.leader().equals(leader)) {
      if (scheduler.nanos() - last.nextNanos() < 0) {
        return;
      }
      retries = last.retries() + 1;
    }
    try {
      work.run();
      failures.remove(group.name());
    } catch (RuntimeException e) {
      long next = scheduler.nanos() + scheduler.backoffNanos(backoff, retries);
      failures.put(group.name(), new Failure(leader, retries, next));
      throw e;
    }
  }
}
