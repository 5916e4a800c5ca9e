// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.lock;

import io.kvorum.api.KvException;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Transaction;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Writes the entries of a lease again before they expire, all in one commit, a third of their time
 * to live after the last time. An entry that could not be renewed counts as lost after three
 * quarters of that time, by this process's own monotonic clock: the last quarter covers what the
 * clocks of the group may differ.
 *
 * <p>What was written a moment ago is left out. So locks that are taken and given back all the time
 * do not get into the way of those that are held for long: a key that changes meanwhile is a
 * conflict, and all would have to be renewed again.
 */
final class Renewals {

  private static final int PERIODS = 3;
  private static final int PERIODS_AFTER_ERROR = 20;
  private static final int LOOKS = 20;
  private static final int YOUNG = 6;

  /** The release of a lock scans its queue, and a transaction may scan so many ranges. */
  private static final int LOCKS_PER_COMMIT = 64;

  /** An entry that lives as long as its lease. */
  interface Entry {

    /** Writes it again with its time to live; false if it is lost. May be called more than once. */
    boolean renew(Transaction tx);

    /** Takes it out of the store, if it is there. */
    void leave(Transaction tx);

    /** It is there until this {@code System.nanoTime()}, whatever happens. */
    void renewed(long until);

    /** See {@link #renewed}. */
    long until();

    /** It is lost, or may be from now on. Must not block. */
    void lost();
  }

  private final ReplicatedKv kv;
  private final long lifeNanos;
  private final ScheduledThreadPoolExecutor timer;
  private final Runnable afterwards;

  /** All entries, and when the commit began that wrote them last. */
  private final Map<Entry, Long> entries = new ConcurrentHashMap<>();

  private volatile boolean isClosed;
  private volatile @Nullable Transaction closing;

  /**
   * @param timer its thread is not held up; it drops what comes after its shutdown
   * @param afterwards called each time, whether or not they could be renewed
   */
  Renewals(
      ReplicatedKv kv,
      Duration timeToLive,
      ScheduledThreadPoolExecutor timer,
      Runnable afterwards) {
    this.kv = kv;
    this.lifeNanos = timeToLive.toNanos();
    this.timer = timer;
    this.afterwards = afterwards;
    later(lifeNanos / PERIODS, this::renew);
    var unused =
        timer.scheduleWithFixedDelay(
            this::endOverdue, lifeNanos / LOOKS, lifeNanos / LOOKS, TimeUnit.NANOSECONDS);
  }

  /** Until when something is there that was written by a commit that began at this time. */
  long until(long begun) {
    return begun + lifeNanos / 4 * 3;
  }

  int size() {
    return entries.size();
  }

  /**
   * Keeps an entry from now on; false after {@link #leaveAll}, which has not seen it.
   *
   * @param begun {@code System.nanoTime()} before the commit that wrote it
   */
  boolean add(Entry entry, long begun) {
    entries.put(entry, begun);
    return !isClosed || !remove(entry);
  }

  /** False if it was lost, or removed before. */
  boolean remove(Entry entry) {
    return entries.remove(entry) != null;
  }

  void removeIf(Predicate<Entry> isGone) {
    entries.keySet().removeIf(isGone);
  }

  /** Takes all out of the store, and renews none of them any more. */
  void leaveAll(ReplicatedKv store) {
    isClosed = true; // first: an entry that comes now is either among these, or refused
    List<Entry> all = new ArrayList<>(entries.keySet());
    all.removeIf(entry -> !remove(entry));
    all.forEach(Entry::lost); // before the commit that gives them to others
    // Announcements first: one of the locks may be their guard.
    all.sort(Comparator.comparing(entry -> !(entry instanceof Announcement)));
    int end = (int) all.stream().filter(Announcement.class::isInstance).count();
    boolean isReached = true;
    for (int start = 0; isReached && start < all.size(); start = end) {
      end = Math.min(all.size(), end + LOCKS_PER_COMMIT);
      List<Entry> some = all.subList(start, end);
      isReached =
          release(
              store,
              tx -> {
                closing = tx;
                some.forEach(entry -> entry.leave(tx));
              });
    }
  }

  /** Whether this is a transaction of {@link #leaveAll}. */
  boolean isClosingIn(Transaction tx) {
    return tx == closing;
  }

  /**
   * Takes entries that are no longer renewed out of the store, also in an interrupted thread.
   *
   * @return false if the store was not reached; the entries then expire
   */
  static boolean release(ReplicatedKv store, Consumer<Transaction> leave) {
    boolean wasInterrupted = Thread.interrupted();
    try {
      return store.transact(
          tx -> {
            leave.accept(tx);
            return true;
          });
    } catch (KvException e) {
      return false;
    } finally {
      if (wasInterrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  private void renew() {
    long young = System.nanoTime() - lifeNanos / YOUNG;
    List<Entry> all = new ArrayList<>();
    entries.forEach(
        (entry, begun) -> {
          if (begun - young <= 0) {
            all.add(entry);
          }
        });
    if (all.isEmpty()) {
      afterwards.run();
      later(lifeNanos / PERIODS, this::renew);
      return;
    }
    AtomicLong begun = new AtomicLong();
    CompletableFuture<Void> unused =
        kv.transactAsync(tx -> renewAll(tx, all, begun))
            .handle(
                (lost, error) -> {
                  if (error == null) {
                    renewed(all, lost, begun.get());
                  }
                  afterwards.run();
                  int periods = error == null ? PERIODS : PERIODS_AFTER_ERROR;
                  later(lifeNanos / periods, this::renew);
                  return null;
                });
  }

  private Set<Entry> renewAll(Transaction tx, List<Entry> all, AtomicLong begun) {
    begun.set(System.nanoTime()); // before the commit, from which their time is counted
    Set<Entry> lost = new HashSet<>();
    for (Entry entry : all) {
      if (entries.containsKey(entry) && !entry.renew(tx)) {
        lost.add(entry);
      }
    }
    return lost;
  }

  private void renewed(List<Entry> all, Set<Entry> lost, long begun) {
    for (Entry entry : all) {
      if (!lost.contains(entry)) {
        entry.renewed(until(begun));
        Long unused = entries.replace(entry, begun);
      } else if (remove(entry)) {
        entry.lost();
      }
    }
  }

  private void endOverdue() {
    long now = System.nanoTime();
    for (Entry entry : List.copyOf(entries.keySet())) {
      if (entry.until() - now <= 0 && remove(entry)) {
        entry.lost();
      }
    }
  }

  private void later(long nanos, Runnable task) {
    var unused = timer.schedule(task, nanos, TimeUnit.NANOSECONDS);
  }
}
