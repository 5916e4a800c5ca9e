// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.resources;

import io.kvorum.fsm.checkpoint.Checkpointer;
import io.kvorum.fsm.checkpoint.LogTail;
import io.kvorum.raft.internal.group.log.BoundedTail;
import io.kvorum.raft.internal.group.raft.RaftGroup;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;

/**
 * Has the logs of all groups of a node share the disk that one log may take. Thread-safe.
 *
 * <ul>
 *   <li>The checkpoint schedule: when all logs together have grown by it, the longest takes a
 *       checkpoint.
 *   <li>The tail below the checkpoints: each group has an equal share. Beyond that it keeps only
 *       entries that a replica lacks.
 * </ul>
 */
public final class LogBudget {

  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  private record Log(RaftGroup raft, Checkpointer checkpointer) {}

  private record Growth(Checkpointer checkpointer, double part) {}

  private final Map<UUID, Log> logs = new ConcurrentSkipListMap<>();

  private double grownBefore; // of the poll under way: there is one at a time

  /** The budget ends with the scheduler. */
  LogBudget(Scheduler scheduler) {
    scheduler.every(POLL_NANOS, this::poll);
  }

  /** Counts the log of a group, until the result is closed. */
  public AutoCloseable add(RaftGroup raft, Checkpointer checkpointer) {
    Log log = new Log(raft, checkpointer);
    logs.put(raft.group(), log);
    return () -> logs.remove(raft.group(), log);
  }

  /**
   * The tail of a group.
   *
   * @param whole its tail if it were alone, and the most that it keeps for a replica
   */
  public LogTail tail(UUID group, BoundedTail whole) {
    return new LogTail() {
      @Override
      public long purgeTo(long checkpoint) {
        Log log = logs.get(group);
        int groups = logs.size();
        return log == null || groups < 2 || !log.raft().isAlive()
            ? whole.purgeTo(checkpoint)
            : whole.purgeTo(checkpoint, groups, Collections.min(log.raft().commits().values()));
      }

      @Override
      public boolean hasRoom() {
        return whole.hasRoom();
      }
    };
  }

  private void poll() {
    List<Growth> longestFirst =
        logs.values().stream()
            .filter(log -> log.raft().isAlive())
            .map(log -> new Growth(log.checkpointer(), log.checkpointer().grown()))
            .sorted(Comparator.comparingDouble(Growth::part).reversed())
            .toList();
    if (longestFirst.size() < 2) {
      return;
    }
    double grown = longestFirst.stream().mapToDouble(Growth::part).sum();
    if (grown < grownBefore) { // after a checkpoint: an idle group's tail may no longer be needed
      longestFirst.forEach(log -> log.checkpointer().cutAgain());
    }
    grownBefore = grown;
    for (Growth log : longestFirst) {
      // A short log frees too little to stand in for a long one that cannot take a checkpoint now.
      boolean isLong = log.part() * longestFirst.size() >= 1;
      if (grown >= 1 && isLong && log.checkpointer().takeEarly()) {
        grown -= log.part();
      }
    }
  }
}
