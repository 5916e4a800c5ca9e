// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.lock;

import io.kvorum.api.ConflictException;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KvException;
import io.kvorum.api.LockLostException;
import io.kvorum.api.OutcomeUnknownException;
import io.kvorum.api.OverloadedException;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.TryLaterException;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.internal.LeaseOrigin;
import io.kvorum.api.internal.StoreInternals;
import io.kvorum.api.internal.call.AsyncCall;
import io.kvorum.api.internal.call.Backoff;
import io.kvorum.api.internal.call.Blocking;
import io.kvorum.api.internal.call.Daemons;
import io.kvorum.api.internal.call.ThreadPool;
import io.kvorum.api.internal.lock.LeaseLog;
import io.kvorum.api.internal.lock.LeaseLog.Loss;
import io.kvorum.api.internal.lock.LeaseStep;
import io.kvorum.api.internal.lock.StepResult;
import io.kvorum.api.internal.time.HostTime;
import io.kvorum.api.internal.time.SkippedTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/*
 * Implementation notes. One thread owns all state of a lease: this class, its entries and channels.
 * That thread never waits, and runs no code of users. Other threads hand it tasks with run().
 *
 * An entry has at most one step under way. A failed step is sent again, with backoff, until the
 * entry gives up; a step that removes an entry is sent until it succeeds, because the lease would
 * keep the key for ever. An entry stays with a group until the group reports that it no longer
 * keeps the entry.
 */

/** Keeps the entries of one lease in the store: routes their steps, repeats them, and renews. */
final class LeaseRenewer implements SkippedTime.Renewer {

  private static final int RENEWALS_PER_LIFE = 3;
  private static final int TICKS_PER_LIFE = 20;
  private static final long MAX_TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
  private static final Backoff BACKOFF = Backoff.ofMillis(2, 500);

  /** Shared by all leases of the process. */
  private static final Executor CALLBACKS =
      new ThreadPool(
          ThreadPool.UNBOUNDED, Daemons.factory("kvorum-lease-callback", Daemons.OWN_LOADER));

  // immutable after construction
  final ReplicatedKv kv;
  final Duration timeToLive;
  final String origin;
  final Handovers handovers;

  /** The timeout of the store's calls. */
  private final Duration timeout;

  private final LeaseLog log;
  private final boolean isGuarded;
  private final SkippedTime skipped;
  private final long tickNanos;
  private final ClassLoader loader;
  private final ThreadPool thread;
  private final TransactionChannel transactions;

  /* Ids rise, so claims that one commit queues keep the order of their calls. */
  private final UUID firstId = UUID.randomUUID();

  // any thread
  private final AtomicLong ids = new AtomicLong();
  private final AtomicInteger size = new AtomicInteger();
  private final CompletableFuture<Void> closed = new CompletableFuture<>();
  private volatile boolean isClosing;

  // the lease's thread only
  private final Map<UUID, Entry> entries = new LinkedHashMap<>();
  private final Map<String, LogChannel> groups = new HashMap<>();
  private final Map<Loss, List<String>> losses = new EnumMap<>(Loss.class);
  private @Nullable RuntimeException trouble;
  private HostTime announcementsChecked;
  private boolean isEnding;

  LeaseRenewer(ReplicatedKv kv, Duration timeToLive) {
    StoreInternals store = StoreInternals.of(kv);
    this.kv = kv;
    this.timeToLive = timeToLive;
    this.log = store.leaseLog();
    this.origin = LeaseOrigin.of(log.owner());
    this.isGuarded = !kv.guards().isEmpty();
    this.timeout = store.callTimeout();
    this.skipped = log.skippedTime();
    this.handovers = Handovers.of(log);
    this.tickNanos = Math.min(timeToLive.toNanos() / TICKS_PER_LIFE, MAX_TICK_NANOS);
    this.loader = Daemons.taskLoader(store.classLoader());
    this.thread = new ThreadPool(1, Daemons.factory("kvorum-lease", loader));
    this.transactions = new TransactionChannel(this, kv, log);
    this.announcementsChecked = now();
    skipped.add(this);
    var _ = later(tickNanos, this::tick);
  }

  // ---- any thread ----------------------------------------------------------------------------

  boolean isClosing() {
    return isClosing;
  }

  UUID nextId() {
    long low = (firstId.getLeastSignificantBits() >>> 2) + ids.incrementAndGet();
    return new UUID(firstId.getMostSignificantBits(), low);
  }

  /** The holder of a lock as an operator sees it: the node or client. */
  String owner() {
    return log.owner();
  }

  /** See {@link LeaseLog#countWaiter}. */
  Runnable countWaiter() {
    return log.countWaiter();
  }

  /** See {@link LeaseLog#checkCall}. */
  void checkCall(String call, byte[] key, byte[] value) {
    log.checkCall(call, key, value);
  }

  /**
   * Adds a new entry.
   *
   * @param start sends its first step
   */
  void add(Entry entry, Runnable start) {
    if (isClosing) {
      throw Lease.closed();
    } else if (size.incrementAndGet() > Lease.MOST_ENTRIES) {
      size.decrementAndGet();
      throw new OverloadedException(
          "the lease has reached its limit of "
              + Lease.MOST_ENTRIES
              + " entries (locks and announcements); open another lease",
          Duration.ofSeconds(1));
    }
    Runnable added =
        () -> {
          entries.put(entry.id, entry);
          if (isClosing) {
            entry.close();
          } else {
            start.run();
          }
        };
    if (later(0, added) == null) {
      throw Lease.closed();
    }
  }

  /** Runs a user's listener or dependent action, which may wait, in another thread. */
  void callBack(Runnable action) {
    CALLBACKS.execute(Daemons.with(loader, action));
  }

  /** Runs a task on the lease's thread, unless the lease has ended. */
  void run(Runnable task) {
    var _ = later(0, task);
  }

  /** As {@link #run}, after a delay; returns null if the lease has ended. */
  @Nullable Future<?> later(long nanos, Runnable task) {
    try {
      return thread.schedule(
          () -> {
            task.run();
            reportLosses();
          },
          nanos);
    } catch (RejectedExecutionException e) {
      return null;
    }
  }

  /**
   * Runs a task and waits for {@code end}, ignoring interrupts. The store's timeouts bound the
   * wait.
   */
  void runAndAwait(Runnable task, CompletableFuture<Void> end) {
    if (later(0, task) != null) {
      Blocking.join(end);
    }
  }

  /** Takes all entries out of the store, and ends the thread. */
  void close() {
    isClosing = true;
    runAndAwait(this::closeEntries, closed);
  }

  // ---- steps ---------------------------------------------------------------------------------

  /** Sends the next step of the entry, after any step that is under way. */
  void send(Entry entry) {
    if (!has(entry)) {
      return;
    } else if (entry.isSending) {
      entry.wantsMore = true;
      return;
    }
    entry.isSending = true;
    try {
      Channel channel = entry.channel instanceof LogChannel kept ? kept : route(entry);
      entry.channel = channel;
      channel.add(entry);
    } catch (KvException | IllegalStateException e) {
      failed(entry, e);
    }
  }

  private Channel route(Entry entry) {
    String group = isGuarded || entry.guard() != null ? null : log.groupOf(entry.keys());
    return group == null
        ? transactions
        : groups.computeIfAbsent(group, name -> new LogChannel(this, log, name));
  }

  /** False once the entry needs no step any more; a channel then skips it. */
  boolean has(Entry entry) {
    return entries.containsKey(entry.id);
  }

  /** The step that a channel sends now. */
  LeaseStep stepOf(Entry entry) {
    entry.isUnderWay = true;
    entry.wantsMore = false;
    entry.sent = now();
    return entry.isLeaving ? entry.leave() : entry.stay();
  }

  /**
   * A step was carried out.
   *
   * @param attaches whether renewals of the lease keep the key that the step has written
   */
  void answered(
      Entry entry, LeaseStep step, StepResult result, Validity validity, boolean attaches) {
    boolean leaves = step instanceof LeaseStep.Release || step instanceof LeaseStep.Withdraw;
    switch (result.kind()) {
      case LOCKED ->
          failed(
              entry,
              new UnavailableException("the key is locked by a transaction; try again", null));
      case DETACHED -> {
        entry.isAttached = false;
        entry.channel = null;
        failed(
            entry,
            new UnavailableException("the key is being moved to another group; try again", null));
      }
      case INVALID -> failed(entry, new InvalidArgumentException(result.why()));
      default -> {
        entry.isSending = false;
        entry.isUnderWay = false;
        entry.mayBeStored = true;
        entry.failures = 0;
        entry.isAttached = attaches;
        if (leaves) {
          remove(entry);
        } else if (entry.isLeaving) {
          entry.mayHave(result);
        } else {
          entry.answered(result, validity);
        }
        if (entry.wantsMore && !entry.isSending) {
          send(entry);
        }
      }
    }
  }

  /** A step has failed, and may have been carried out. */
  void failed(Entry entry, RuntimeException why) {
    entry.isUnderWay = false;
    entry.mayBeStored |= why instanceof OutcomeUnknownException;
    if (!entry.isLeaving) {
      entry.failed(why);
    }
    if (entry.isLeaving && (!entry.mayBeStored || hasStopped())) {
      remove(entry); // the entry is not in the store, or will expire
      return;
    } else if (entry.isLeaving && (isTimedOut(entry.leavingSince) || !mayPass(why))) {
      entry.left.complete(null);
    }
    long backoff = BACKOFF.nanos(entry.failures++);
    var _ = later(Math.min(backoff, tickNanos), () -> again(entry));
  }

  /** Sends the entry's step once more. */
  void again(Entry entry) {
    entry.isUnderWay = false;
    entry.isSending = false;
    send(entry);
  }

  /** The group of its channel no longer keeps the entry. */
  void detached(Entry entry, boolean hasExpired) {
    boolean wasAttached = entry.isAttached;
    entry.isAttached = false;
    entry.detached(hasExpired && wasAttached);
    send(entry);
  }

  /** Takes the entry out of the store. */
  void leave(Entry entry) {
    if (!entry.isLeaving) {
      entry.isLeaving = true;
      entry.leavingSince = System.nanoTime();
      if (!entry.mayBeStored && !entry.isUnderWay) {
        remove(entry);
      } else {
        send(entry);
      }
    }
  }

  /** Forgets an entry that has nothing in the store. */
  void remove(Entry entry) {
    entry.isLeaving = true;
    if (entries.remove(entry.id) != null) {
      size.decrementAndGet();
    }
    entry.left.complete(null);
  }

  @Nullable Entry find(UUID id, Channel channel) {
    Entry entry = entries.get(id);
    return entry != null && entry.channel == channel ? entry : null;
  }

  List<Entry> entriesOf(Channel channel) {
    return entries.values().stream().filter(entry -> entry.channel == channel).toList();
  }

  // ---- time ----------------------------------------------------------------------------------

  private void tick() {
    var _ = later(tickNanos, this::tick);
    look(now());
  }

  /** The clock of renewals and validities. Any thread. */
  HostTime now() {
    return HostTime.now().plusNanos(skipped.nanos());
  }

  /** Sends the renewals that are due, ahead of the next tick. Any thread. */
  void renewIfDue() {
    run(() -> look(now()));
  }

  @Override
  public CompletableFuture<Void> renewNow() {
    CompletableFuture<Void> settled = new CompletableFuture<>();
    run(() ->
        settle(now().plusNanos(timeToLive.toNanos()), settled)); // by then every renewal is due
    return settled.applyToEither(closed, nothing -> null);
  }

  private void settle(HostTime now, CompletableFuture<Void> settled) {
    look(now);
    boolean isBusy =
        groups.values().stream().anyMatch(LogChannel::isUnderWay)
            || entries.values().stream().anyMatch(entry -> entry.isSending);
    if (isBusy && !hasStopped()) {
      var _ = later(BACKOFF.nanos(0), () -> settle(now(), settled));
    } else {
      settled.complete(null);
    }
  }

  private void look(HostTime now) {
    Set<LogChannel> inUse = new HashSet<>();
    for (Entry entry : List.copyOf(entries.values())) {
      if (!entry.isLeaving) {
        entry.tick();
      } else if (isTimedOut(entry.leavingSince)) {
        entry.left.complete(null); // the caller returns; the retries continue
      }
      if (entry.channel instanceof LogChannel channel) {
        inUse.add(channel);
        if (!entry.isSending
            && entry instanceof Claim claim
            && claim.isQueued()
            && hasMoved(entry)) {
          send(entry); // the former group sends it on, and would not wake it
        }
      } else if (entry.channel != null
          && !entry.isSending
          && (isRenewalDue(entry.sent, now) || hasMoved(entry))) {
        send(entry);
      }
    }
    inUse.forEach(channel -> channel.renew(now));
    if (isRenewalDue(announcementsChecked, now)) {
      announcementsChecked = now;
      inUse.forEach(channel -> AnnouncedKey.check(this, entriesOf(channel)));
    }
    handovers.rest();
  }

  /** Whether the routes name a group for the entry that differs from the group of its channel. */
  boolean hasMoved(Entry entry) {
    try {
      Channel now = route(entry);
      return now != transactions && now != entry.channel;
    } catch (KvException | IllegalStateException e) {
      return false; // the entry's next step meets the same error
    }
  }

  boolean isRenewalDue(HostTime last, HostTime now) {
    return now.maxNanosSince(last) >= timeToLive.toNanos() / RENEWALS_PER_LIFE;
  }

  /** Whether a call that started at {@code begun} has timed out. */
  boolean isTimedOut(long begun) {
    return System.nanoTime() - begun >= timeout.toNanos();
  }

  // ---- failures ------------------------------------------------------------------------------

  boolean hasStopped() {
    return log.hasStopped();
  }

  /** Whether a later try may succeed. */
  boolean mayPass(RuntimeException why) {
    return (why instanceof TryLaterException
            || (why instanceof ConflictException && !(why instanceof LockLostException))
            || why instanceof OutcomeUnknownException)
        && !hasStopped();
  }

  /** The error of a claim that was withdrawn, whatever the outcome of its last step. */
  static RuntimeException nothingDone(RuntimeException why) {
    return why instanceof TryLaterException
        ? why
        : new UnavailableException("the lock could not be acquired: " + why.getMessage(), why);
  }

  void noteTrouble(RuntimeException why) {
    trouble = why;
  }

  /** The last failure on the way to the store. */
  @Nullable RuntimeException trouble() {
    return trouble;
  }

  void noteLoss(Loss loss, String lock) {
    losses.computeIfAbsent(loss, any -> new ArrayList<>()).add(lock);
  }

  /* One report for all locks that one task has lost. */
  private void reportLosses() {
    losses.forEach((loss, locks) -> {
      String more = locks.size() == 1 ? "" : " and " + (locks.size() - 1) + " more";
      String cause = loss == Loss.REVOKED || trouble == null ? "" : "; last failure: " + trouble;
      log.lost(loss, "lock \"" + locks.get(0) + "\"" + more + cause);
    });
    losses.clear();
  }

  /** Calls the store, and returns every exception through the future. Its stages must not block. */
  static <T> CompletableFuture<T> caught(Supplier<CompletableFuture<T>> call) {
    try {
      return AsyncCall.answerOf(call.get());
    } catch (RuntimeException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  static RuntimeException cause(@Nullable Throwable error) {
    Throwable cause = error instanceof CompletionException ? error.getCause() : error;
    return cause instanceof RuntimeException known ? known : new IllegalStateException(cause);
  }

  // ---- the end -------------------------------------------------------------------------------

  /** Whether all entries are leaving, so that each group can end the lease. */
  boolean isEnding() {
    return isEnding;
  }

  /* Guarded announcements go first: one of the locks may be their guard. */
  private void closeEntries() {
    var _ =
        closeAll(entries.values().stream().filter(entry -> entry.guard() != null).toList())
            .thenCompose(nothing -> {
              isEnding = true;
              return closeAll(List.copyOf(entries.values()));
            })
            .thenRun(() -> run(this::stop));
  }

  private static CompletableFuture<Void> closeAll(List<Entry> some) {
    some.forEach(Entry::close);
    return CompletableFuture.allOf(
        some.stream().map(entry -> entry.left).toArray(CompletableFuture<?>[]::new));
  }

  private void stop() {
    groups.values().forEach(LogChannel::endEmpty);
    skipped.remove(this);
    thread.shutdown();
    List.copyOf(entries.values()).forEach(this::remove);
    handovers.rest();
    closed.complete(null);
  }
}
