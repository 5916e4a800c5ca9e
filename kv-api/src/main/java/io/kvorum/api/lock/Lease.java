// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.lock;

import io.kvorum.api.BackgroundTask;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KvMap;
import io.kvorum.api.LockBusyException;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.internal.RetryLoop;
import io.kvorum.api.internal.call.Blocking;
import io.kvorum.api.internal.call.Preconditions;
import io.kvorum.api.internal.call.StackReserve;
import io.kvorum.api.internal.lock.LockKeys;
import io.kvorum.api.internal.lock.LockKeys.Seat;
import io.kvorum.api.internal.lock.LockKeys.SeatKey;
import io.kvorum.api.internal.lock.LockKeys.Ticket;
import io.kvorum.api.lock.Claim.LockRequest;
import io.kvorum.api.lock.Claim.Purpose;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * A renewable lease that owns a process's locks. Locks, semaphore permits, leaderships and
 * registered entries all belong to the lease, and end when the process dies.
 *
 * <p>A lease is one record of the state machine, which the library renews as long as the lease is
 * open. Renewals and releases are exempt from the limit of writes in flight and the disk reserve.
 * {@link #close} frees everything that the lease holds. The group does the same if the process
 * dies, stops or is cut off for longer than the time to live. The clock of the log measures that
 * time, so no clock of a single host decides. After an election every lease gets ten more seconds,
 * or its time to live, whichever is shorter. After a restart of all nodes, or a long outage, a
 * lease may also keep the time that it had left: a node cannot tell these from a step of its clock.
 *
 * <p>A lock costs one small key, which is gone while the lock is free. So a lock for each order or
 * customer is a normal use. The keys begin with {@code kvorum.lock/}; leave them alone. A release
 * hands the lock over in the same log entry, and wakes only the next waiter.
 *
 * <p>A lease can guard writes and register entries only in the store on which it was opened. In a
 * sharded store, it has one record in each group where it holds a lock or an entry, and {@link
 * #close} takes one commit in each of these groups.
 *
 * <p>One lease is enough for a process. All methods may be called from any thread, but not in the
 * body of a transaction.
 *
 * <pre>{@code
 * Lease process = Lease.open(kv, Duration.ofSeconds(10)); // one for the life of the process
 * try (HeldLock lock = process.lock("accounts/7", Duration.ofSeconds(5))) {
 *   kv.guardedBy(lock).put(key, value); // never after another holder has got the lock
 * }
 * process.close();
 * }</pre>
 */
public final class Lease implements AutoCloseable {

  /** The shortest time to live. */
  public static final Duration SHORTEST = Duration.ofSeconds(1);

  /** The longest time to live. */
  public static final Duration LONGEST = Duration.ofHours(1);

  /**
   * The maximum number of locks, waiting calls and announced entries that one lease holds together.
   */
  public static final int MOST_ENTRIES = 10_000;

  /** The maximum number of permits of a semaphore. */
  public static final int MOST_PERMITS = LockKeys.MOST_PERMITS;

  private static final Duration MAX_WAIT = Duration.ofDays(366);

  private final ReplicatedKv kv;
  private final LeaseRenewer renewer;

  /** Of the keeper's thread. */
  private final Map<ByteBuffer, AnnouncedKey> announced = new HashMap<>();

  private Lease(ReplicatedKv kv, Duration timeToLive) {
    this.kv = kv;
    this.renewer = new LeaseRenewer(kv, timeToLive);
  }

  /**
   * Opens a lease. It costs nothing until it holds something.
   *
   * @param timeToLive from {@link #SHORTEST} to {@link #LONGEST}; the longest time for which a dead
   *     process keeps its locks. Ten seconds suit most services. With less than four seconds, a
   *     pause of the garbage collector or an election may cause the locks to be lost
   */
  public static Lease open(ReplicatedKv kv, Duration timeToLive) {
    StackReserve.check();
    Preconditions.notNull(kv, "kv");
    Preconditions.notNull(timeToLive, "timeToLive");
    if (timeToLive.compareTo(SHORTEST) < 0 || timeToLive.compareTo(LONGEST) > 0) {
      throw new InvalidArgumentException(
          "timeToLive is " + timeToLive + "; it must be between " + SHORTEST + " and " + LONGEST);
    }
    return new Lease(kv, timeToLive);
  }

  /**
   * Takes a lock, and waits for it while it has another holder. The caller that has waited longest
   * gets it next. The wait continues while the store cannot be reached. If the wait ends early,
   * even by an error or an interrupt, nothing is left behind.
   *
   * @param wait the longest wait for other holders; the store's own timeout is added to it. With
   *     zero the call makes one attempt
   * @throws LockBusyException if the lock has other holders for the whole wait
   * @throws UnavailableException if the store was not reached in time
   */
  public HeldLock lock(String name, Duration wait) {
    return take(new LockRequest(name, 1, renewer.owner(), wait, Purpose.LOCK));
  }

  /** Takes a lock if it is free now; null if it is not. */
  public @Nullable HeldLock tryLock(String name) {
    return tryPermit(name, 1);
  }

  /** See {@link #lock}. Cancel the future to give up. */
  public CompletableFuture<HeldLock> lockAsync(String name, Duration wait) {
    return claim(new LockRequest(name, 1, renewer.owner(), wait, Purpose.LOCK), renewer::callBack);
  }

  /**
   * Takes one of the permits of a semaphore, and waits for it as {@link #lock} does.
   *
   * @param permits the total number of permits, up to {@link #MOST_PERMITS}; the same in every call
   * @throws InvalidArgumentException if the name is in use with another number
   */
  public HeldLock permit(String semaphore, int permits, Duration wait) {
    return take(new LockRequest(semaphore, permits, renewer.owner(), wait, Purpose.LOCK));
  }

  /** Takes a permit if one is free now; null if none is. See {@link #permit}. */
  public @Nullable HeldLock tryPermit(String semaphore, int permits) {
    try {
      return take(new LockRequest(semaphore, permits, renewer.owner(), Duration.ZERO, Purpose.TRY));
    } catch (LockBusyException e) {
      return null;
    }
  }

  /**
   * Becomes the leader of an election, and waits for that as {@link #lock} does.
   *
   * @param candidate a text that {@link #leader} returns to every caller, such as an address
   */
  public HeldLock lead(String election, String candidate, Duration wait) {
    Preconditions.notNull(candidate, "candidate");
    return take(new LockRequest(election, 1, candidate, wait, Purpose.ELECTION));
  }

  /**
   * Runs a task repeatedly in one process at a time. Every process makes this call, which returns
   * at once. The leader of the election runs the task, and the others stand by without a time
   * limit.
   *
   * <p>When the leadership is lost, the task is interrupted. When the task throws, this process
   * resigns and backs off. In both cases another process takes over, and this one stands by again.
   * This continues until the returned task or this lease is closed.
   *
   * @param candidate as in {@link #lead}
   * @param pause between the end of one run and the start of the next, zero or more. A new leader
   *     starts at once
   */
  public BackgroundTask runAsLeader(
      String election, String candidate, Duration pause, LeaderTask task) {
    StackReserve.check();
    Preconditions.notNull(election, "election");
    Preconditions.notNull(candidate, "candidate");
    Preconditions.notNull(task, "task");
    LeaderLoop loop =
        new LeaderLoop(
            renewer, () -> lead(election, candidate, MAX_WAIT), checked(pause, "pause"), task);
    checkClaim("runAsLeader", election, candidate, renewer.nextId());
    if (renewer.isClosing()) {
      throw closed();
    }
    return RetryLoop.start("kvorum-leader-" + election, kv, loop);
  }

  /** Returns the current leader's candidate name; empty if there is none. */
  public Optional<String> leader(String election) {
    Preconditions.notNull(election, "election");
    Seat seat = Seat.decode(kv.get(new SeatKey(election, 0).encode()));
    return seat == null || seat.isFree() ? Optional.empty() : Optional.of(seat.holder());
  }

  /**
   * Puts an entry into a map and keeps it there as long as this lease is open: a registry of live
   * processes. Use the returned {@link Announcement} to change or remove the entry. If the entry
   * has expired during a pause, or was removed through the map, it is put again. A value that is
   * put through the map or by another process stays, and outlives this lease. A later announcement
   * of the same key replaces this announcement. An entry of a guarded map is renewed only while the
   * guard holds, and expires within the lease's time to live afterwards.
   *
   * @throws InvalidArgumentException if the map belongs to another store than the lease
   */
  public <K, V> Announcement<V> register(KvMap<K, V> map, K key, V value) {
    Preconditions.notNull(map, "map");
    Preconditions.notNull(key, "key");
    var _ = kv.transact(map::in); // refuses a map of another store
    return new Announcement<>(next -> announce(MapEntryBytes.of(map, key, next)), value);
  }

  private AnnouncedKey announce(MapEntryBytes bytes) {
    renewer.checkCall("announce", bytes.key(), bytes.value());
    AnnouncedKey entry = new AnnouncedKey(renewer, bytes, announced);
    renewer.add(entry, entry::start);
    try {
      Blocking.join(entry.written);
      return entry;
    } catch (CompletionException e) {
      throw LeaseRenewer.cause(e);
    }
  }

  /**
   * Frees everything that the lease holds in one commit, even in an interrupted thread. The locks
   * of the lease count as lost before that commit. Calls that wait end with an {@link
   * UnavailableException}. If the store cannot be reached, everything expires after the time to
   * live. A second close does nothing.
   */
  @Override
  public void close() {
    StackReserve.check();
    renewer.close();
  }

  private CompletableFuture<HeldLock> claim(LockRequest request, Executor answers) {
    StackReserve.check();
    Preconditions.notNull(request.lock(), "name");
    if (request.permits() < 1 || request.permits() > MOST_PERMITS) {
      throw new InvalidArgumentException(
          "permits is " + request.permits() + "; it must be between 1 and " + MOST_PERMITS);
    }
    var _ = checked(request.longestWait(), "wait");
    Claim claim = new Claim(renewer, request, answers);
    checkClaim("lock", request.lock(), request.holder(), claim.id);
    renewer.add(claim, claim::start);
    return claim.result();
  }

  private void checkClaim(String call, String name, String holder, UUID id) {
    renewer.checkCall(call, new Ticket(name, 0, id).encode(), new Seat(id, holder, 0).encode());
  }

  private HeldLock take(LockRequest request) {
    CompletableFuture<HeldLock> claimed = claim(request, Runnable::run);
    try {
      return Blocking.get(claimed);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      if (!claimed.cancel(true) && !claimed.isCompletedExceptionally()) {
        return Blocking.join(claimed); // the claim completed at the same time
      }
      throw new UnavailableException("interrupted while waiting for a lock", e);
    } catch (ExecutionException e) {
      throw LeaseRenewer.cause(e.getCause());
    }
  }

  static IllegalStateException closed() {
    return new IllegalStateException("the lease is closed");
  }

  private static Duration checked(Duration wait, String name) {
    Preconditions.notNull(wait, name);
    if (wait.isNegative() || wait.compareTo(MAX_WAIT) > 0) {
      throw new InvalidArgumentException(
          name + " is " + wait + "; it must be between 0 and " + MAX_WAIT.toDays() + " days");
    }
    return wait;
  }

  /** The work of {@link #runAsLeader}. */
  @FunctionalInterface
  public interface LeaderTask {

    /**
     * Does one round of the work. A paused process may still be in this method when another has
     * taken over, so write through {@code guardedBy(leadership)}.
     */
    void run(HeldLock leadership) throws Exception;
  }
}
