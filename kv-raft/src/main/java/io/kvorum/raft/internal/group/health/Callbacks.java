// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.health;

import io.kvorum.api.internal.call.ApplicationCode;
import io.kvorum.raft.internal.group.write.DiskReserve;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.raft.internal.runtime.Worker;
import io.kvorum.raft.observe.NodeListener;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Calls a user's listener, one call at a time. Each run compares the current state with the state
 * that was last reported, so no events queue up behind a slow listener.
 */
public final class Callbacks implements AutoCloseable {

  /** A full disk and a lost leader raise no event, so they are polled. */
  private static final long POLL_NANOS = TimeUnit.SECONDS.toNanos(1);

  private static final Logger LOG = LoggerFactory.getLogger(Callbacks.class);

  private final NodeListener listener;
  private final Supplier<Optional<String>> leader;
  private final DiskReserve reserve;
  private final Supplier<Optional<Throwable>> failure;
  private final Worker worker;
  private final Scheduler scheduler;
  private final Supplier<? extends Map<String, Throwable>> groups;
  private final Supplier<? extends Map<String, String>> groupLeaders;

  private volatile boolean isStarted;
  private volatile boolean closed;

  // Confined to the worker: the state that was last reported.
  private boolean hasEnded;
  private Optional<String> reportedLeader = Optional.empty();
  private boolean reportedLow;
  private final Map<String, Throwable> reportedGroups = new HashMap<>();
  private Map<String, String> reportedLeaders = Map.of();

  /**
   * @param node its name in the log
   * @param failure why the replica has stopped, if it has
   * @param groups returns the additional groups that have failed, with the causes
   * @param groupLeaders returns the known leader of each additional group
   */
  public Callbacks(
      String node,
      NodeListener listener,
      Supplier<Optional<String>> leader,
      DiskReserve reserve,
      Supplier<Optional<Throwable>> failure,
      Supplier<? extends Map<String, Throwable>> groups,
      Supplier<? extends Map<String, String>> groupLeaders,
      Scheduler scheduler) {
    this.groups = groups;
    this.groupLeaders = groupLeaders;
    this.listener = listener;
    this.leader = leader;
    this.reserve = reserve;
    this.failure = failure;
    this.scheduler = scheduler;
    this.worker = scheduler.worker(this::run);
  }

  /** Begins the calls; call once. */
  public void start() {
    isStarted = true;
    worker.start();
    scheduler.every(POLL_NANOS, worker::start);
  }

  /** Something may have changed. Does not wait. */
  public void wake() {
    if (isStarted) {
      worker.start();
    }
  }

  /** Whether the calling thread runs the listener. */
  public boolean isOwn() {
    return worker.isOwn();
  }

  /**
   * After the current call the listener is told nothing more but a failure that has happened by
   * now. Does not wait for that.
   */
  @Override
  public void close() {
    closed = true;
    wake();
    worker.stop();
  }

  private void run() {
    if (hasEnded) {
      return;
    }
    Optional<Throwable> reason = failure.get();
    hasEnded = reason.isPresent() || closed;
    reason.ifPresent(why -> tell(() -> listener.failed(why)));
    if (!hasEnded) {
      tellLeader(leader.get());
      reserve.poll();
      tellDisk(reserve.isLow());
      tellGroupLeaders(groupLeaders.get());
      tellGroups(groups.get());
    }
  }

  private void tellLeader(Optional<String> now) {
    if (!now.equals(reportedLeader)) {
      reportedLeader = now;
      tell(() -> listener.leaderChanged(now));
    }
  }

  private void tellGroupLeaders(Map<String, String> now) {
    Set<String> names = new TreeSet<>(reportedLeaders.keySet());
    names.addAll(now.keySet());
    for (String name : names) {
      Optional<String> leads = Optional.ofNullable(now.get(name));
      if (!leads.equals(Optional.ofNullable(reportedLeaders.get(name))) && !closed) {
        tell(() -> listener.groupLeaderChanged(name, leads));
      }
    }
    reportedLeaders = now;
  }

  private void tellDisk(boolean isLow) {
    if (isLow != reportedLow) {
      reportedLow = isLow;
      tell(() -> listener.diskLow(isLow, reserve.freeBytes(), reserve.reserveBytes()));
    }
  }

  /* A group that was started again may fail again. */
  @SuppressWarnings("ReferenceEquality")
  private void tellGroups(Map<String, Throwable> failed) {
    reportedGroups.values().retainAll(failed.values());
    failed.forEach((name, reason) -> {
      if (reportedGroups.put(name, reason) != reason) {
        tell(() -> listener.groupFailed(name, reason));
      }
    });
  }

  private static void tell(ApplicationCode.Call call) {
    ApplicationCode.run(LOG, "a listener of this replica threw an exception", call);
  }
}
