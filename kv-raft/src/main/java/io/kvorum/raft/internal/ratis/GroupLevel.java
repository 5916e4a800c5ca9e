// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.ratis;

import io.kvorum.api.KvException;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.UpgradeIncompleteException;
import io.kvorum.fsm.interpret.FeatureLevel;
import io.kvorum.raft.internal.protocol.PeerAnswer;
import io.kvorum.raft.internal.protocol.PeerRequest;
import io.kvorum.raft.internal.protocol.Refusal;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * The {@link FeatureLevel} of the group: has the log raise it when all members can do more, and
 * tells who holds it back. It asks the members for their releases only until the group can do all
 * that this replica can. Any thread; blocks only where it says so.
 */
public final class GroupLevel {

  private static final long PERIOD_NANOS = TimeUnit.MILLISECONDS.toNanos(250);
  private static final long SOON_NANOS = TimeUnit.MILLISECONDS.toNanos(20); // only a leader lacks
  private static final long ANSWER_MILLIS = 1_000;
  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  /** What the log has raised the level to. */
  public interface Stored {

    /** As far as this node knows; does not wait. */
    int known();

    /** The same, but a node without a replica of the group asks one, and waits for it. */
    default int asked(Deadline deadline) {
      return known();
    }
  }

  private final Stored stored;
  private final Supplier<Set<String>> others;
  private final BiFunction<String, PeerRequest, CompletableFuture<PeerAnswer>> ask;
  private final IntFunction<CompletableFuture<?>> raise;
  private final Scheduler scheduler;

  private volatile int reached = FeatureLevel.FIRST;
  private volatile SortedMap<String, String> holdBack = new TreeMap<>();

  /**
   * @param others the members without this one, by name
   * @param ask asks one of them
   * @param raise has the log raise it, if this replica leads; ends when that is done or has failed
   */
  public GroupLevel(
      Stored stored,
      Supplier<Set<String>> others,
      BiFunction<String, PeerRequest, CompletableFuture<PeerAnswer>> ask,
      IntFunction<CompletableFuture<?>> raise,
      Scheduler scheduler) {
    this.stored = stored;
    this.others = others;
    this.ask = ask;
    this.raise = raise;
    this.scheduler = scheduler;
  }

  /** Begins; once. It ends with the timer. */
  public void start() {
    scheduler.later(0, this::look);
  }

  /** Whether the group's log may hold what came with this level. */
  public boolean has(int level) {
    if (reached < level) {
      reached = stored.known();
    }
    return reached >= level;
  }

  /** The same for a thread that may wait, see {@link Stored#asked}. */
  public boolean has(int level, Deadline deadline) {
    return has(level) || stored.asked(deadline) >= level;
  }

  /**
   * Completes when the group has the level. Fails at the deadline, with UpgradeIncompleteException
   * if members are too old for it.
   */
  public CompletableFuture<Void> reach(int level, Deadline deadline) {
    CompletableFuture<Void> end = new CompletableFuture<>();
    await(level, deadline, end);
    return end;
  }

  private void await(int level, Deadline deadline, CompletableFuture<Void> end) {
    try {
      if (has(level)) {
        end.complete(null);
      } else if (deadline.hasPassed()
          || scheduler.after(POLL_NANOS, () -> await(level, deadline, end)) == null) {
        end.completeExceptionally(refusal());
      }
    } catch (RuntimeException e) { // the store is closed, or has failed
      end.completeExceptionally(e);
    }
  }

  private KvException refusal() {
    SortedMap<String, String> old = holdBack;
    if (old.isEmpty()) {
      return new UnavailableException(
          "the group has not agreed yet on what all its replicas can do, because no leader was"
              + " there for long enough; nothing was written",
          null);
    }
    return new UpgradeIncompleteException(
        "not all replicas of the group know this feature: "
            + old.entrySet().stream()
                .map(member -> member.getKey() + " " + member.getValue())
                .collect(Collectors.joining(", "))
            + "; upgrade or remove them. Nothing was written",
        List.copyOf(old.keySet()));
  }

  /* One round of questions; the next begins when it has ended. */
  private void look() {
    if (has(FeatureLevel.NEWEST)) {
      return;
    }
    Map<String, CompletableFuture<Integer>> levels = new TreeMap<>();
    others.get().forEach(peer -> levels.put(peer, levelOf(peer)));
    CompletableFuture<Void> unused =
        CompletableFuture.allOf(levels.values().toArray(CompletableFuture<?>[]::new))
            .thenCompose(nothing -> raiseTo(judge(levels)))
            .handle(
                (nothing, e) -> { // whatever was in the way: it is tried again
                  scheduler.later(holdBack.isEmpty() ? SOON_NANOS : PERIOD_NANOS, this::look);
                  return null;
                });
  }

  /* 0: it does not answer. */
  private CompletableFuture<Integer> levelOf(String peer) {
    return scheduler
        .ticker()
        .orTimeout(ask.apply(peer, new PeerRequest.Clock()), ANSWER_MILLIS, TimeUnit.MILLISECONDS)
        .thenApply(GroupLevel::level)
        .exceptionally(e -> 0);
  }

  private static int level(PeerAnswer answer) {
    if (answer instanceof PeerAnswer.Clock told) {
      return told.level();
    }
    boolean isFirst =
        answer instanceof PeerAnswer.Refused refused && refused.refusal() == Refusal.INVALID;
    return isFirst ? FeatureLevel.FIRST : 0;
  }

  private CompletableFuture<?> raiseTo(int level) {
    return has(level) ? CompletableFuture.completedFuture(null) : raise.apply(level);
  }

  /* What all members can do. */
  private int judge(Map<String, CompletableFuture<Integer>> levels) {
    SortedMap<String, String> old = new TreeMap<>();
    int all = FeatureLevel.NEWEST;
    for (Map.Entry<String, CompletableFuture<Integer>> member : levels.entrySet()) {
      int level = member.getValue().join();
      all = Math.min(all, level);
      if (level == 0) {
        old.put(member.getKey(), "does not answer");
      } else if (level < FeatureLevel.NEWEST) {
        old.put(
            member.getKey(),
            level == FeatureLevel.FIRST ? "runs version 0.1" : "runs an older version");
      }
    }
    holdBack = old;
    return all;
  }
}
