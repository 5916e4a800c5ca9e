// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.remote;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KvException;
import io.kvorum.api.StoreFailedException;
import io.kvorum.api.internal.call.Backoff;
import io.kvorum.api.internal.call.ShortLock;
import io.kvorum.raft.internal.group.read.ThresholdWaiters;
import io.kvorum.raft.internal.group.watch.ChangeWait;
import io.kvorum.raft.internal.net.protocol.NodeProto.CallProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.FeedProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.PairProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.ReadProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.ResultProto;
import io.kvorum.raft.internal.net.protocol.Protos;
import io.kvorum.raft.internal.runtime.CompletionCause;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/*
 * Implementation notes. A poll carries the changes of the set of idle watches, and stays at the
 * member until there is news. A second poll ends the first, so a new watch need not wait; more than
 * two are never under way. Answers are taken in the order of their polls. After any error the feed
 * is opened anew, and each watch is added from the timestamp up to which it is known to be quiet.
 *
 * Each answer tells how far all idle watches are quiet, so they report progress without leaving the
 * feed. A watch whose progress is due takes an answer that has just come. Otherwise it waits for the
 * next one, and asks for it when the last is as old as the watch's interval. Watches of one interval
 * thus fall into step, and share one poll in each interval. While nothing is committed, that poll
 * stays at the member until the next commit.
 *
 * A member on which the watches exceed the budget opens no feed.
 * One long poll then waits for the next commit, which wakes all watches.
 */
/**
 * The one long poll by which all watches of a process wait for a remote group. The member tells
 * which watches have a commit in their range, so an idle watch costs no message. Thread-safe; never
 * blocks.
 */
final class RemoteFeed {

  private static final Duration PLAIN_POLL = Duration.ofSeconds(5);
  private static final Duration POLL = Duration.ofSeconds(8);
  private static final Backoff BACKOFF = Backoff.ofMillis(20, 200);
  private static final int POLL_BYTES = 256 << 10;
  private static final int MAX_POLLS = 2;
  private static final long DECLINED_NANOS = TimeUnit.MINUTES.toNanos(1);

  /** A feed stays this long at a member that has answered in the place of the leader. */
  private static final long BESIDE_LEADER_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** An answer of this age still serves a watch whose progress becomes due. */
  private static final long FRESH_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  private static final long NEVER = Long.MAX_VALUE;

  private final ShortLock lock = new ShortLock();
  private final Failover members;
  private final LeaderCache leaderCache;
  private final Scheduler scheduler;
  private final AtomicInteger steps = new AtomicInteger();

  // guarded by lock
  private final Map<Long, Watch> watches = new LinkedHashMap<>();
  private final Set<Watch> unsent = new LinkedHashSet<>();
  private final Set<DueProgress> dueProgress = new LinkedHashSet<>();
  private long progressTs = NEVER; // a poll is to end when the member has reached this
  private long answeredNanos;
  private ThresholdWaiters<Long> reached = new ThresholdWaiters<>(0L, Long::longValue);
  private @Nullable Session session;
  private @Nullable Supplier<KvException> closed;
  private boolean isSearching; // a call without a session, or its backoff, is under way
  private boolean isDeclined;
  private long declinedNanos;
  private long lastId;
  private int failures;
  private long newsSeen; // before the last search

  RemoteFeed(Failover members) {
    this.members = members;
    this.leaderCache = members.leaderCache();
    this.scheduler = members.scheduler();
    this.answeredNanos = scheduler.nanos();

    leaderCache.onNewLeader(this::followLeader);
  }

  /** A feed at one member. Guarded by the lock of the RemoteFeed. */
  private final class Session {

    final String member;
    final long handle;
    final long openedNanos = scheduler.nanos();
    final List<Long> removed = new ArrayList<>();
    CompletableFuture<?> lastAnswer = CompletableFuture.completedFuture(true);
    long untilTs = NEVER; // the last poll ends when the member has reached this
    long sent;
    long answered;
    long quietTo;

    Session(String member, long handle) {
      this.member = member;
      this.handle = handle;
    }
  }

  /** An idle watch. Guarded by the lock of the RemoteFeed. */
  private final class Watch {

    final long id = ++lastId;
    final KeyRange range;
    final CompletableFuture<Long> woken = new CompletableFuture<>();
    long afterTs;
    long addedBy; // the poll of the session; 0: none

    Watch(KeyRange range, long afterTs) {
      this.range = range;
      this.afterTs = afterTs;
    }

    long quietTo() {
      try (var _ = lock.hold()) {
        return session != null && addedBy != 0 && addedBy <= session.answered
            ? Math.max(afterTs, session.quietTo)
            : afterTs;
      }
    }

    void leaveSession(long quietTo) {
      afterTs = quietTo;
      addedBy = 0;
    }
  }

  /** A watch that waits to be quiet beyond a timestamp. */
  private record DueProgress(Watch watch, long beyondTs, CompletableFuture<Boolean> known) {

    boolean isKnown() {
      return watch.quietTo() > beyondTs;
    }
  }

  /** Whether a member filters for this process. */
  boolean isOpen() {
    try (var _ = lock.hold()) {
      return session != null && session.sent > session.answered;
    }
  }

  /** Completes once a member has reached a timestamp. */
  CompletableFuture<Long> awaitTimestamp(long ts) {
    CompletableFuture<Long> end;
    long known = members.reached();
    try (var _ = lock.hold()) {
      end = known >= ts ? CompletableFuture.completedFuture(known) : reached.await(ts);
    }
    step();
    return end;
  }

  /** Waits for a commit in a range, above a timestamp up to which the caller has read it. */
  ChangeWait awaitChange(KeyRange range, long afterTs) {
    Watch watch = afterTs > members.reached() ? null : add(range, afterTs);
    if (watch == null) {
      return ChangeWait.untilAnyCommit(awaitTimestamp(afterTs + 1), afterTs);
    }
    CompletableFuture<Long> _ = watch.woken.whenComplete((ts, error) -> remove(watch));
    step();
    return new ChangeWait(watch.woken, watch::quietTo, (ts, nanos) -> progress(watch, ts, nanos));
  }

  private CompletableFuture<?> progress(Watch watch, long beyondTs, long afterNanos) {
    DueProgress due = new DueProgress(watch, beyondTs, new CompletableFuture<>());
    after(afterNanos, due, () -> await(due, afterNanos));
    CompletableFuture<Boolean> _ = due.known().whenComplete((known, error) -> forget(due));
    return due.known();
  }

  private void after(long nanos, DueProgress due, Runnable task) {
    Future<?> alarm = scheduler.after(Math.max(0, nanos), task);
    if (alarm != null) { // else the feed is closed too
      CompletableFuture<Boolean> _ =
          due.known().whenComplete((known, error) -> alarm.cancel(false));
    }
  }

  private void await(DueProgress due, long intervalNanos) {
    long age;
    boolean isKnown;
    try (var _ = lock.hold()) {
      age = scheduler.nanos() - answeredNanos;
      isKnown = age < FRESH_NANOS && due.isKnown();
      if (!isKnown && !due.known().isDone()) {
        dueProgress.add(due);
      }
    }
    if (isKnown) {
      due.known().complete(true);
    } else {
      after(intervalNanos - age, due, () -> askFor(due));
    }
  }

  private void askFor(DueProgress due) {
    try (var _ = lock.hold()) {
      if (dueProgress.contains(due)) {
        progressTs = Math.min(progressTs, due.beyondTs() + 1);
      }
    }
    step();
  }

  private void forget(DueProgress due) {
    try (var _ = lock.hold()) {
      dueProgress.remove(due);
    }
  }

  /* The watches that an answer leaves waiting have the next poll end at a commit. */
  private List<DueProgress> takeProgress() {
    try (var _ = lock.hold()) {
      List<DueProgress> known = dueProgress.stream().filter(DueProgress::isKnown).toList();
      known.forEach(dueProgress::remove);
      progressTs = dueProgress.stream().mapToLong(due -> due.beyondTs() + 1).min().orElse(NEVER);
      answeredNanos = scheduler.nanos();
      return known;
    }
  }

  /* Null if no member is to filter. */
  private @Nullable Watch add(KeyRange range, long afterTs) {
    try (var _ = lock.hold()) {
      if (closed != null || isDeclined) {
        return null;
      }
      Watch watch = new Watch(range, afterTs);
      watches.put(watch.id, watch);
      unsent.add(watch);
      return watch;
    }
  }

  /* The next poll tells the member. */
  private void remove(Watch watch) {
    try (var _ = lock.hold()) {
      if (watches.remove(watch.id) != null && !unsent.remove(watch) && session != null) {
        session.removed.add(watch.id);
        watch.leaveSession(watch.quietTo());
      }
    }
  }

  /* One thread at a time sends, outside the lock, so that the polls leave in their order. */
  private void step() {
    if (steps.getAndIncrement() == 0) {
      do {
        nextCall().run();
      } while (steps.decrementAndGet() != 0);
    }
  }

  private Runnable nextCall() {
    try (var _ = lock.hold()) {
      Session now = session;
      boolean isAwaited = reached.isAwaited();
      boolean isNeeded = isAwaited || !watches.isEmpty();
      if (closed != null || isSearching) {
        return () -> {};
      } else if (now == null) {
        isSearching = isNeeded;
        newsSeen = scheduler.leaderSignal().count();
        isDeclined &= scheduler.nanos() - declinedNanos < DECLINED_NANOS;
        boolean opens = !isDeclined;
        long ts = reached.value() + 1;
        return isNeeded ? () -> search(opens, ts) : () -> {};
      }
      long underWay = now.sent - now.answered;
      long timeTs = isAwaited ? reached.value() + 1 : NEVER;
      long untilTs = Math.min(timeTs, progressTs);
      boolean isDue =
          underWay == 0
              ? isNeeded || !now.removed.isEmpty()
              : underWay < MAX_POLLS && (!unsent.isEmpty() || untilTs < now.untilTs);
      // A poll that has waited for a while may bring the progress itself, once this one ends it.
      boolean endsOldPoll = underWay > 0 && scheduler.nanos() - answeredNanos >= FRESH_NANOS;
      return isDue ? poll(now, endsOldPoll ? timeTs : untilTs) : () -> {};
    }
  }

  private static ReadProto.Builder until(long ts) {
    return Protos.applied(ts).setConsistency(ReadProto.Consistency.APPLIED_OR_TIMEOUT);
  }

  // ---- without a session ---------------------------------------------------------------------

  private void search(boolean opens, long ts) {
    ReadProto.Builder read =
        opens ? Protos.applied(0).setFeed(FeedProto.getDefaultInstance()) : until(ts);
    scheduler.watch(
        CompletableFuture.completedFuture(scheduler.deadline(PLAIN_POLL))
            .thenCompose(deadline -> members.read(CallProto.Builder::setTime, read, deadline))
            .handle((answered, error) -> {
              if (answered != null) {
                found(answered, opens);
              } else {
                if (CompletionCause.of(error) instanceof StoreFailedException forGood) {
                  failAll(() -> forGood);
                }
                searchLater();
              }
              return true;
            }));
  }

  private void found(Failover.Answered answered, boolean opens) {
    members.routes().note(answered.result());
    long handle = answered.result().getHandle();
    List<Watch> woken = List.of();
    try (var _ = lock.hold()) {
      isSearching = false;
      if (handle != 0) {
        session = new Session(answered.member(), handle);
      } else {
        failures = 0;
        woken = opens ? decline() : woken;
      }
    }
    tell(answered.result(), woken);
  }

  /* The watches read for themselves, and then wait for timestamps. */
  private List<Watch> decline() {
    isDeclined = true;
    declinedNanos = scheduler.nanos();
    return List.copyOf(watches.values());
  }

  private void searchLater() {
    long nanos;
    long seen;
    try (var _ = lock.hold()) {
      nanos = failures++ == 0 ? 0 : scheduler.backoffNanos(BACKOFF, failures - 2);
      seen = newsSeen;
    }
    boolean _ =
        scheduler
            .leaderSignal()
            .await(
                seen,
                nanos,
                () -> {
                  try (var _ = lock.hold()) {
                    isSearching = false;
                  }
                  step();
                });
  }

  // ---- in a session --------------------------------------------------------------------------

  private Runnable poll(Session now, long untilTs) {
    FeedProto.Builder feed =
        FeedProto.newBuilder()
            .setHandle(now.handle)
            .setNumber(++now.sent)
            .addAllRemove(now.removed);
    now.removed.clear();
    now.untilTs = untilTs;
    for (long bytes = 0; bytes < POLL_BYTES && !unsent.isEmpty(); ) {
      Watch watch = unsent.iterator().next();
      unsent.remove(watch);
      watch.addedBy = now.sent;
      FeedProto.Watch added =
          FeedProto.Watch.newBuilder()
              .setId(watch.id)
              .setKeys(Protos.range(watch.range))
              .setAfterTs(watch.afterTs)
              .build();
      bytes += added.getSerializedSize();
      feed.addAdd(added);
    }
    boolean hasMore = !unsent.isEmpty();
    CallProto.Builder call = CallProto.newBuilder().setTime(until(untilTs).setFeed(feed));
    CompletableFuture<?> before = now.lastAnswer;
    CompletableFuture<Boolean> taken = new CompletableFuture<>();
    now.lastAnswer = taken;
    return () -> {
      CompletableFuture<ResultProto> answer =
          members.askOne(now.member, call, scheduler.deadline(POLL));
      scheduler.watch(
          before
              .thenCompose(earlier -> answer)
              .handle((result, error) -> {
                if (result != null) {
                  answered(now, result);
                } else {
                  end(now);
                }
                return taken.complete(true);
              }));
      if (hasMore) {
        step();
      }
    };
  }

  private void answered(Session from, ResultProto result) {
    List<Watch> woken = new ArrayList<>();
    List<DueProgress> progressed;
    // Before any watch can skip: it may report its position at once.
    members.routes().note(result);
    var _ = members.reached(result.getQuietTs());
    try (var _ = lock.hold()) {
      if (session != from) {
        return;
      }
      failures = 0;
      if (result.getHandle() == 0) {
        woken.addAll(decline());
      } else {
        for (PairProto one : result.getWokenList()) {
          Watch watch = watches.remove(one.getFirst());
          if (watch != null) {
            watch.leaveSession(Math.max(watch.quietTo(), one.getSecond()));
            woken.add(watch);
          }
        }
        from.answered++;
        from.quietTo = Math.max(from.quietTo, result.getQuietTs());
      }
      progressed = takeProgress();
    }
    // A member that is cut off would answer for ever, and have no news.
    leaderCache.refreshIdle();
    boolean isOld = scheduler.nanos() - from.openedNanos >= BESIDE_LEADER_NANOS;
    if (result.getHandle() == 0 || (isOld && leaderCache.isSuperseded(from.member))) {
      end(from);
    }
    tell(result, woken);
    progressed.forEach(due -> due.known().complete(true));
  }

  private void followLeader() {
    Session now;
    try (var _ = lock.hold()) {
      now = session;
    }
    if (now != null && leaderCache.isSuperseded(now.member)) {
      end(now);
    }
  }

  /* The member closes the feed by itself if this message is lost. */
  private void end(Session ended) {
    try (var _ = lock.hold()) {
      if (session != ended) {
        return;
      }
      watches.values().forEach(watch -> watch.leaveSession(watch.quietTo()));
      unsent.addAll(watches.values());
      session = null;
      isSearching = true;
    }
    var _ =
        members.askOne(
            ended.member, CallProto.newBuilder().setClose(ended.handle), scheduler.deadline(POLL));
    searchLater();
  }

  // ---- the waiters ---------------------------------------------------------------------------

  private void tell(ResultProto result, List<Watch> woken) {
    long ts = members.reached(Math.max(result.getTimestamp(), result.getQuietTs()));
    ThresholdWaiters<Long> level;
    try (var _ = lock.hold()) {
      level = reached;
    }
    level.advance(members.reached());
    woken.forEach(watch -> watch.woken.complete(ts));
    step();
  }

  private void failAll(Supplier<KvException> reason) {
    ThresholdWaiters<Long> level;
    List<Watch> failed;
    try (var _ = lock.hold()) {
      level = reached;
      if (closed == null) {
        reached = new ThresholdWaiters<>(level.value(), Long::longValue);
      }
      failed = List.copyOf(watches.values());
    }
    level.stop(reason);
    failed.forEach(watch -> watch.woken.completeExceptionally(reason.get()));
  }

  /** Fails all present and future waits. */
  void close(Supplier<KvException> reason) {
    try (var _ = lock.hold()) {
      closed = reason;
    }
    failAll(reason);
  }
}
