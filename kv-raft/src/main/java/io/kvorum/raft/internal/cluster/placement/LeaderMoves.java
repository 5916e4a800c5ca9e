// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster.placement;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KvException;
import io.kvorum.api.internal.call.Backoff;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Supplier;

/**
 * Takes the steps that move leadership, and backs them off. A group takes no writes during such a
 * step, so a step that fails in every round would stop all writes. The backoff ends with the
 * leader. One thread at a time.
 */
public final class LeaderMoves {

  private static final int FIRST_TIMEOUTS = 2;
  private static final int MAX_TIMEOUTS = 128;

  /** How long a balance repeats the moves that were refused. */
  private static final long RETRY_MILLIS = 5_000;

  private static final long RETRY_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);

  private record Failure(String leader, int retries, long nextNanos) {}

  private final Backoff backoff;
  private final Scheduler scheduler;
  private final Map<String, Failure> failures = new HashMap<>(); // by group

  /**
   * @param election the longest election timeout, which also bounds one attempt
   */
  public LeaderMoves(Duration election, Scheduler scheduler) {
    long millis = election.toMillis();
    this.backoff = Backoff.ofMillis(FIRST_TIMEOUTS * millis, MAX_TIMEOUTS * millis);
    this.scheduler = scheduler;
  }

  /**
   * Moves leaders until no node leads two groups more than another node that could lead one of
   * them.
   *
   * @param poll finds the present layout
   * @param transfer sends a step to the given leader, or throws
   * @return the problems that remain
   */
  public static List<String> balance(
      Supplier<Layout> poll, BiConsumer<Step, String> transfer, Deadline deadline) {
    Layout layout = poll.get();
    List<String> problems = new ArrayList<>();
    layout.all().stream()
        .filter(group -> group.leader() == null)
        .forEach(group -> problems.add(group.title() + " has no leader"));
    List<String> refusals = balance(layout, transfer);
    // The refusing node may be gone, which the next poll shows and which is no problem of leaders.
    for (Deadline retries = deadline.atMost(RETRY_MILLIS);
        !refusals.isEmpty() && !retries.hasPassed(); ) {
      retries
          .ticker()
          .pause(Math.min(RETRY_PAUSE_NANOS, retries.remainingNanos()), "while balancing leaders");
      refusals = balance(poll.get(), transfer);
    }
    problems.addAll(refusals);
    return problems;
  }

  /* Returns the refusals that have left the leaders uneven. */
  private static List<String> balance(Layout found, BiConsumer<Step, String> transfer) {
    Map<Step, String> refusals = new LinkedHashMap<>();
    Layout layout = found;
    while (true) {
      List<Step> steps = PlacementPlan.leaderSteps(layout, layout.all(), refusals.keySet());
      if (steps.isEmpty()) {
        break;
      }
      Step step = steps.get(0);
      try {
        transfer.accept(step, Objects.requireNonNull(layout.group(step.group()).leader()));
        layout = layout.after(step);
      } catch (KvException | InvalidArgumentException e) {
        refusals.put(
            step,
            "could not transfer leadership of "
                + Layout.title(step.group())
                + " to "
                + step.node()
                + ": "
                + e.getMessage());
      }
    }
    Layout end = layout;
    refusals
        .keySet()
        .removeIf(step ->
            !PlacementPlan.leaderSteps(end, List.of(end.group(step.group())), Set.of())
                .contains(step));
    return List.copyOf(refusals.values());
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
