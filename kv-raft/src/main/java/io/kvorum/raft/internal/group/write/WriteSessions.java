// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.write;

import io.kvorum.api.KvException;
import io.kvorum.api.OverloadedException;
import io.kvorum.api.internal.call.Blocking;
import io.kvorum.api.internal.call.ShortLock;
import io.kvorum.fsm.wire.Commands;
import io.kvorum.fsm.wire.Outcome;
import io.kvorum.fsm.wire.Reply;
import io.kvorum.fsm.wire.Request;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/*
 * Implementation notes. A node has one session for new writes. The session is opened by the first
 * write, and kept alive until no write came for its time to live; the next write then opens another
 * session. A session with an outcome in doubt is kept alive for as long as the node runs. A
 * session's window is used up when one number, under way or in doubt, has more than a window of
 * later numbers: then the session is retired and another session is opened, at the price of two
 * entries for thousands of writes. So there is no bound on the writes of a node but WriteAdmission, and
 * an outcome in doubt stays until its session expires or RETIRED later sessions were retired.
 *
 * Times here are this host's; the session expires by the time of the log. Where they disagree, a
 * session is given up too early, which costs an entry, or its requests are answered SessionUnknown,
 * which Submission deals with.
 */

/**
 * The sessions of this node in the log: every write gets its number from here. Thread-safe.
 *
 * <p>Invariants: (1) at most one session is being opened at a time; (2) at most {@value #RETIRED}
 * retired sessions that have no write under way are kept.
 */
public final class WriteSessions {

  static final int RETIRED = 16;

  private static final Duration TIMEOUT = Duration.ofSeconds(10);
  private static final Duration SOON = Duration.ofSeconds(1);

  private final ShortLock lock = new ShortLock();

  // Immutable after construction.
  private final BiFunction<ByteString, Deadline, CompletableFuture<Reply>> log;
  private final Scheduler scheduler;
  private final Duration timeToLive;

  // guarded by lock
  private final Deque<ClientSession> retired = new ArrayDeque<>();
  private @Nullable ClientSession current;
  private @Nullable CompletableFuture<?> opening;
  private boolean ticking;
  private @Nullable Supplier<KvException> closed;

  /**
   * @param log brings a command into the log
   * @param timeToLive of a session without a sign of life
   */
  WriteSessions(
      BiFunction<ByteString, Deadline, CompletableFuture<Reply>> log,
      Scheduler scheduler,
      Duration timeToLive) {
    this.log = log;
    this.scheduler = scheduler;
    this.timeToLive = timeToLive;
  }

  // ---- numbers -------------------------------------------------------------------------------

  /** A number for a write; null if no session is open, and {@link #open} opens one. */
  @Nullable SequenceNumber poll() {
    List<ClientSession> ends;
    try (var _ = lock.hold()) {
      ClientSession session = current;
      if (session == null || closed != null) {
        return null;
      }
      long now = scheduler.nanos();
      boolean hasExpired = session.nanosSinceSign(now) >= timeToLive.toNanos();
      SequenceNumber ticket = hasExpired ? null : session.take(now);
      if (ticket != null) {
        return ticket;
      } else if (!hasExpired || !session.isSettled()) { // after an outage the leader has renewed it
        retired.add(session);
      }
      current = null;
      ends = takeEnded();
    }
    var _ = end(ends, TIMEOUT);
    return null;
  }

  /** Completes when a session is open. Fails if none can be opened, or the sessions are closed. */
  CompletableFuture<?> open() {
    CompletableFuture<Boolean> open = new CompletableFuture<>();
    try (var _ = lock.hold()) {
      if (closed != null) {
        return CompletableFuture.failedFuture(closed.get());
      } else if (current != null) {
        return CompletableFuture.completedFuture(true);
      } else if (opening != null) {
        return opening;
      }
      opening = open;
    }
    long sent = scheduler.nanos();
    var _ =
        submit(new Request.OpenSession(timeToLive.toMillis()), TIMEOUT)
            .handle((outcome, error) -> {
              opened(outcome, sent);
              return outcome instanceof Outcome.Committed
                  ? open.complete(true)
                  : open.completeExceptionally( // as a rule: too many are open
                      error != null
                          ? error
                          : new OverloadedException(String.valueOf(outcome), SOON));
            });
    return open;
  }

  private void opened(@Nullable Outcome outcome, long sent) {
    try (var _ = lock.hold()) {
      opening = null;
      if (outcome instanceof Outcome.Committed committed) {
        current = new ClientSession(committed.commitTs(), sent);
        if (!ticking) {
          ticking = true;
          tickLater();
        }
      }
    }
  }

  /** The state machine does not know this session: no write shall use it any more. */
  void expired(ClientSession session) {
    try (var _ = lock.hold()) {
      if (current == session) {
        current = null;
      }
      retired.remove(session);
    }
  }

  // ---- signs of life -------------------------------------------------------------------------

  private void tickLater() {
    scheduler.later(timeToLive.toNanos() / 8, this::tick);
  }

  /** Sends the signs of life that are needed now. The timer calls it, from the first session on. */
  void tick() {
    List<ClientSession> ends;
    List<ClientSession> keep = new ArrayList<>();
    try (var _ = lock.hold()) {
      if (closed != null) {
        return;
      }
      long now = scheduler.nanos();
      ClientSession session = current;
      if (session != null
          && session.isSettled()
          && session.nanosSinceUse(now) > timeToLive.toNanos()) {
        current = null; // idle: it expires by itself
      } else if (session != null) {
        keep.add(session);
      }
      retired.stream().filter(one -> !one.isSettled()).forEach(keep::add);
      keep.removeIf(one -> one.nanosSinceSign(now) < timeToLive.toNanos() / 3);
      ends = takeEnded();
    }
    var _ = end(ends, TIMEOUT);
    keep.forEach(this::keepAlive);
    tickLater();
  }

  private void keepAlive(ClientSession session) {
    long sent = scheduler.nanos();
    Duration timeout = Collections.min(List.of(timeToLive.dividedBy(3), TIMEOUT));
    var _ = // after a failure the next tick tries again
        submit(new Request.KeepAlive(session.id()), timeout)
            .thenAccept(outcome -> {
              if (outcome instanceof Outcome.Committed) {
                session.sign(sent);
              } else if (outcome instanceof Outcome.SessionUnknown) {
                expired(session);
              }
            });
  }

  // ---- ends ----------------------------------------------------------------------------------

  /* Retired sessions that no caller needs, and the oldest of too many that are in doubt. */
  private List<ClientSession> takeEnded() {
    List<ClientSession> ends = new ArrayList<>();
    retired.removeIf(session -> session.isSettled() && ends.add(session));
    List<ClientSession> idle = retired.stream().filter(session -> !session.isBusy()).toList();
    ends.addAll(idle.subList(0, Math.max(0, idle.size() - RETIRED)));
    retired.removeAll(ends);
    return ends;
  }

  /* A session that is not ended this way expires. */
  private CompletableFuture<?> end(List<ClientSession> sessions, Duration timeout) {
    return CompletableFuture.allOf(
        sessions.stream()
            .map(session -> submit(new Request.CloseSession(session.id()), timeout))
            .toArray(CompletableFuture<?>[]::new));
  }

  /**
   * Gives out no number any more, and ends the sessions in the log that owe no caller an answer;
   * the others expire by themselves.
   *
   * @param reason the exception for later callers that ask for a number
   * @param maxWait how long to wait for that
   */
  public void close(Supplier<KvException> reason, Duration maxWait) {
    List<ClientSession> ends;
    try (var _ = lock.hold()) {
      closed = reason;
      if (current != null) {
        retired.add(current);
        current = null;
      }
      ends = retired.stream().filter(ClientSession::isSettled).toList();
      retired.clear();
    }
    try {
      boolean _ = Blocking.isDoneWithin(end(ends, maxWait), maxWait.toNanos());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private CompletableFuture<Outcome> submit(Request request, Duration timeout) {
    return log.apply(Commands.of(request), scheduler.deadline(timeout))
        .thenApply(reply -> reply.outcomes().get(0));
  }
}
