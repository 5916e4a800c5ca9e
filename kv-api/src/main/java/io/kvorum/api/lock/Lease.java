// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.lock;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KvMap;
import io.kvorum.api.OverloadedException;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.UnavailableException;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The sign of life of a process in the store. Locks, permits of semaphores, leaderships and entries
 * that announce the process belong to its lease, and end when the process dies.
 *
 * <p>The library renews them, all in one commit, as long as the lease is open. {@link #close}
 * releases them. If the process dies, stops or is cut off for longer than the time to live, they
 * expire. The log counts that time from the last renewal, so no clock of a single host decides. A
 * lock that was taken after the last renewal expires a little later than the rest.
 *
 * <p>A lock costs one small key, which is gone when nobody holds it. So a lock for each order or
 * customer is a normal use. The keys begin with {@code kvorum.lock/}; leave them alone.
 *
 * <p>One lease is enough for a process. All methods may be called from any thread, but not in the
 * body of a transaction.
 *
 * <pre>{@code
 * Lease process = Lease.open(kv, Duration.ofSeconds(10)); // one for the life of the process
 * try (HeldLock lock = process.lock("accounts/7", Duration.ofSeconds(5))) {
 *   kv.guardedBy(lock).put(key, value); // never after somebody else has got the lock
 * }
 * process.close();
 * }</pre>
 */
public final class Lease implements AutoCloseable {

  /** The shortest time to live. */
  public static final Duration SHORTEST = Duration.ofSeconds(1);

  /** The longest time to live. */
  public static final Duration LONGEST = Duration.ofHours(1);

  /** The most locks, waiting calls and announced entries that one lease holds together. */
  public static final int MOST_ENTRIES = 10_000;

  /** The most permits of a semaphore. */
  public static final int MOST_PERMITS = 100;

  private static final Duration LONGEST_WAIT = Duration.ofDays(366);

  private final ReplicatedKv kv;
  private final Duration timeToLive;
  private final LockTable table;
  private final ScheduledThreadPoolExecutor timer;
  private final Handovers handovers;
  private final Renewals held;

  /* Apart, because those who wait change all the time, which would hold up the renewal of locks. */
  private final Renewals waiting;

  private Lease(ReplicatedKv kv, Duration timeToLive) {
    this.kv = kv;
    this.timeToLive = timeToLive;
    this.table = new LockTable(kv);
    this.timer =
        new ScheduledThreadPoolExecutor(
            1,
            task -> {
              Thread thread = new Thread(task, "kvorum-lease");
              thread.setDaemon(true);
              return thread;
            },
            new ThreadPoolExecutor.DiscardPolicy());
    timer.setRemoveOnCancelPolicy(true);
    this.handovers = new Handovers(kv);
    ReplicatedKv brief = kv.withTimeout(timeToLive.dividedBy(4));
    this.held = new Renewals(brief, timeToLive, timer, () -> {});
    this.waiting = new Renewals(brief, timeToLive, timer, handovers::look);
  }

  /**
   * Opens a lease. It costs nothing until it holds something.
   *
   * @param timeToLive from {@link #SHORTEST} to {@link #LONGEST}; the longest time for which a dead
   *     process keeps its locks. Ten seconds suit most. With less than four, a pause of the garbage
   *     collector or an election may cost the locks
   */
  public static Lease open(ReplicatedKv kv, Duration timeToLive) {
    given(kv, "kv");
    given(timeToLive, "timeToLive");
    if (timeToLive.compareTo(SHORTEST) < 0 || timeToLive.compareTo(LONGEST) > 0) {
      throw new InvalidArgumentException(
          "timeToLive is " + timeToLive + ", allowed are " + SHORTEST + " to " + LONGEST);
    }
    return new Lease(kv, timeToLive);
  }

  /**
   * Takes a lock, and waits for it while others hold it. The one who has waited longest is next;
   * only after the death of a holder may a newcomer be faster. If the wait ends early, even by an
   * error or an interrupt, nothing is left behind.
   *
   * @param wait the longest wait for other holders; the store's own timeout comes on top
   * @throws UnavailableException if it is not free in time
   */
  public HeldLock lock(String name, Duration wait) {
    return await(lockAsync(name, wait));
  }

  /** Takes a lock if nobody holds it now; null if somebody does. */
  public @Nullable HeldLock tryLock(String name) {
    return await(claim(name, 1, "", null));
  }

  /** See {@link #lock}. Cancel the future to give up. */
  public CompletableFuture<HeldLock> lockAsync(String name, Duration wait) {
    return claim(name, 1, "", checked(wait));
  }

  /**
   * Takes one of the permits of a semaphore, and waits for it as {@link #lock} does.
   *
   * @param permits the number that the semaphore has, up to {@link #MOST_PERMITS}; the same in
   *     every call
   */
  public HeldLock permit(String semaphore, int permits, Duration wait) {
    if (permits < 1 || permits > MOST_PERMITS) {
      throw new InvalidArgumentException(
          "permits is " + permits + ", allowed are 1 to " + MOST_PERMITS);
    }
    return await(claim(semaphore, permits, "", checked(wait)));
  }

  /**
   * Becomes the leader of an election, and waits for that as {@link #lock} does.
   *
   * @param candidate a text that {@link #leader} gives to everybody, such as an address
   */
  public HeldLock lead(String election, String candidate, Duration wait) {
    given(candidate, "candidate");
    return await(claim(election, 1, candidate, checked(wait)));
  }

  /** The candidate that leads; empty if there is none. */
  public Optional<String> leader(String election) {
    given(election, "election");
    return Optional.ofNullable(table.holder(election));
  }

  /**
   * Puts an entry into a map and keeps it there as long as this lease is open: a registry of those
   * who are alive. After a pause in which it has expired, it is put again. If another process puts
   * an entry with this key, that one stays. A later announcement of the same key replaces this one.
   * An entry of a guarded map is renewed only while the guard stands.
   *
   * @throws InvalidArgumentException if the map is of another store than the lease
   */
  public <K, V> void announce(KvMap<K, V> map, K key, V value) {
    given(map, "map");
    checkRoom();
    long begun = System.nanoTime();
    boolean unused =
        kv.transact(
            tx -> {
              map.in(tx).put(key, value, timeToLive);
              return true;
            });
    Announcement<K, V> announcement = new Announcement<>(map, key, value, timeToLive);
    held.removeIf(announcement::replaces);
    if (!held.add(announcement, begun)) {
      boolean unusedGone = map.remove(key, value);
      throw closed();
    }
  }

  /**
   * Releases everything that the lease holds, in one commit for each 64 locks. Its locks count as
   * lost before. Calls that wait end with an {@link UnavailableException}. If the store cannot be
   * reached, all of it expires after the time to live. Closing it again does nothing.
   */
  @Override
  public void close() {
    timer.shutdownNow();
    handovers.close();
    held.leaveAll(kv);
  }

  /* A wait of null: only a look. Then null is the result if others hold it. */
  private CompletableFuture<HeldLock> claim(
      String name, int permits, String holder, @Nullable Duration wait) {
    given(name, "name");
    checkRoom();
    LockTable.Wish wish = new LockTable.Wish(name, permits, UUID.randomUUID(), holder, timeToLive);
    Claim claim = new Claim(kv, table, wish, held, waiting, handovers, wait != null);
    claim.look(); // before the alarm, so that the first look counts however short the wait is

    if (wait != null) {
      var alarm =
          timer.schedule(() -> tooLate(claim, wait), wait.toMillis(), TimeUnit.MILLISECONDS);
      var unused = claim.result().whenComplete((lock, why) -> alarm.cancel(false));
    }
    return claim.result();
  }

  private static void tooLate(Claim claim, Duration wait) {
    claim.giveUp(
        new UnavailableException(
            "\"" + claim.wish().lock() + "\" was not free within " + wait, null));
  }

  private static HeldLock await(CompletableFuture<HeldLock> claimed) {
    try {
      return claimed.get();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      if (!claimed.cancel(true) && !claimed.isCompletedExceptionally()) {
        return claimed.join(); // it came at the same moment
      }
      throw new UnavailableException("interrupted while waiting for a lock", e);
    } catch (ExecutionException e) {
      if (e.getCause() instanceof RuntimeException cause) {
        throw cause;
      }
      throw new IllegalStateException(e.getCause());
    }
  }

  private void checkRoom() {
    if (timer.isShutdown()) {
      throw closed();
    }
    if (held.size() + waiting.size() >= MOST_ENTRIES) {
      throw new OverloadedException(
          "the lease holds " + MOST_ENTRIES + " entries, which is its limit; open another lease",
          Duration.ofSeconds(1));
    }
  }

  private static IllegalStateException closed() {
    return new IllegalStateException("the lease is closed");
  }

  private static Duration checked(Duration wait) {
    given(wait, "wait");
    if (wait.isNegative() || wait.compareTo(LONGEST_WAIT) > 0) {
      throw new InvalidArgumentException(
          "wait is " + wait + ", allowed are 0 to " + LONGEST_WAIT.toDays() + " days");
    }
    return wait;
  }

  private static void given(@Nullable Object value, String name) {
    if (value == null) {
      throw new InvalidArgumentException(name + " is null; it must not be");
    }
  }
}
