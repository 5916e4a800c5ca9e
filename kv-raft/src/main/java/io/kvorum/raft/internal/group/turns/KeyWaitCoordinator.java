// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.turns;

import io.kvorum.raft.internal.group.raft.LeaderRoute;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.net.protocol.PeerRequest.Turn.Step;
import io.kvorum.raft.internal.runtime.Owner;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * Lets nodes take turns on a key. The leader grants them from memory, first to the node with the
 * oldest call, unless another has waited long. Nodes report ages, not times, so no clocks are
 * compared. A grant is advice: the state machine still checks every transaction. So a node goes on
 * without one when the leader is away, is too old to know turns, or does not answer. Thread-safe;
 * never blocks.
 */
final class KeyWaitCoordinator {

  /** How long a node waits for a grant. */
  private static final long TIMEOUT_NANOS = 3 * KeyWaitQueue.MAX_NANOS;

  /**
   * How long older calls may pass a request. A node sees the key advance only in its own turns, and
   * its callers would leave a queue that seems to stand still.
   */
  private static final long PASSED_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

  /** How long a key counts as contended after a node has lost in its own turn. */
  private static final long CONTENDED_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** The end of a turn with this number reports a conflict. */
  private static final long NO_TURN = 0;

  private final LeaderRoute route;
  private final HotKeys hotKeys;
  private final Scheduler scheduler;

  /* Changed under the lock of this. */
  private final Map<ByteString, Requests> requests = new ConcurrentHashMap<>();

  /* The value tells one announcement from the next. */
  private final Map<ByteString, Object> contended = new ConcurrentHashMap<>();

  /**
   * A request for a turn.
   *
   * @param since when its oldest call began, by the ticker of this node
   * @param arrived when the request came
   * @param ended completes when the request has left the queue
   */
  private record Asked(
      long number,
      long since,
      long arrived,
      CompletableFuture<PeerAnswer> grant,
      CompletableFuture<Boolean> ended) {}

  /** The requests for one key by their numbers. */
  private static final class Requests {
    final Map<Long, Asked> open = new LinkedHashMap<>();
    long granted;
    long grantedAt;
    @Nullable Future<?> lapse;
  }

  KeyWaitCoordinator(LeaderRoute route, HotKeys hotKeys, Scheduler scheduler) {
    this.hotKeys = hotKeys;
    this.route = route;
    this.scheduler = scheduler;
  }

  /** Whether {@link #isWanted} is false for every key. */
  boolean isQuiet() {
    return requests.isEmpty() && contended.isEmpty();
  }

  /** Whether any node is known to want turns on the key. */
  boolean isWanted(ByteString key) {
    return requests.containsKey(key) || contended.containsKey(key);
  }

  /**
   * Completes, and never fails, when this node is to go on. The result ends the turn.
   *
   * @param since when the oldest call began that waits here
   */
  CompletableFuture<Runnable> take(ByteString key, long since) {
    String leader = route.leader().orElse(route.self());
    long number = scheduler.random().nextLong() | 1; // never NO_TURN
    Runnable end = () -> tell(leader, new PeerRequest.Turn(Step.END, number, key));
    CompletableFuture<Runnable> granted = new CompletableFuture<>();
    Future<?> late = scheduler.after(TIMEOUT_NANOS, () -> granted.complete(end));
    CompletableFuture<PeerAnswer> unused =
        ask(leader, new PeerRequest.Turn(Step.TAKE, number, key, scheduler.nanos() - since))
            .whenComplete(
                (answer, error) -> {
                  KeyWaitQueue.cancel(late);
                  granted.complete(end);
                });
    return granted;
  }

  /** Has the callers of all replicas take turns on the key for a while. */
  void lostInTurn(ByteString key) {
    tell(route.leader().orElse(route.self()), new PeerRequest.Turn(Step.LOST, 0, key));
  }

  /** Has the leader count a conflict that did not reach the log. */
  void lostEarly(ByteString key) {
    tell(route.leader().orElse(route.self()), new PeerRequest.Turn(Step.END, NO_TURN, key));
  }

  private void tell(String node, PeerRequest.Turn request) {
    CompletableFuture<PeerAnswer> unused = ask(node, request); // a turn also ends by itself
  }

  private CompletableFuture<PeerAnswer> ask(String node, PeerRequest.Turn request) {
    return node.equals(route.self()) ? answer(request, Owner.PROCESS) : route.ask(node, request);
  }

  CompletableFuture<PeerAnswer> answer(PeerRequest.Turn request, Owner asker) {
    ByteString key = request.key();
    switch (request.step()) {
      case TAKE -> {
        Asked asked = enqueue(key, request.number(), request.ageNanos());
        endWith(asker, key, asked);
        return asked.grant();
      }
      case END -> {
        if (request.number() == NO_TURN) {
          hotKeys.countConflict(key);
        }
        end(key, request.number());
      }
      case LOST -> {
        mark(key);
        route.others().forEach(node -> tell(node, new PeerRequest.Turn(Step.CONTENDED, 0, key)));
      }
      case CONTENDED -> mark(key);
    }
    return CompletableFuture.completedFuture(new PeerAnswer.Done());
  }

  private void mark(ByteString key) {
    Object announcement = new Object();
    contended.put(key, announcement);
    scheduler.later(CONTENDED_NANOS, () -> contended.remove(key, announcement));
  }

  private void endWith(Owner asker, ByteString key, Asked asked) {
    Runnable disown = asker.own(() -> end(key, asked.number()));
    CompletableFuture<Void> unused = asked.ended().thenRun(disown);
  }

  private synchronized Asked enqueue(ByteString key, long number, long ageNanos) {
    long now = scheduler.nanos();
    Requests all = requests.computeIfAbsent(key, k -> new Requests());
    boolean isFirst = all.open.isEmpty();
    Asked asked =
        all.open.computeIfAbsent(
            number,
            n ->
                new Asked(
                    n, now - ageNanos, now, new CompletableFuture<>(), new CompletableFuture<>()));
    if (isFirst) {
      all.granted = number;
      all.grantedAt = now;
      all.lapse = scheduler.after(KeyWaitQueue.MAX_NANOS, () -> end(key, number));
      grant(asked); // it has no dependents yet
    }
    return asked;
  }

  private void end(ByteString key, long number) {
    List<Asked> ended = new ArrayList<>();
    Asked next = null;
    synchronized (this) {
      Requests all = requests.get(key);
      if (all == null || !all.open.containsKey(number)) {
        return;
      }
      boolean hadTurn = all.granted == number;
      long now = scheduler.nanos();
      ended.add(all.open.remove(number));
      if (hadTurn) {
        hotKeys.countTurn(key, now - all.grantedAt, all.grantedAt - ended.get(0).since());
        KeyWaitQueue.cancel(all.lapse);
        ended.addAll(removeAbandoned(all));
      }
      if (all.open.isEmpty()) {
        requests.remove(key);
      } else if (hadTurn) {
        Asked due = due(all.open.values(), now);
        all.granted = due.number();
        all.grantedAt = now;
        all.lapse = scheduler.after(KeyWaitQueue.MAX_NANOS, () -> end(key, due.number()));
        next = due;
      }
    }
    for (Asked asked : ended) {
      grant(asked); // its node has stopped waiting, but every request is answered
      asked.ended().complete(true);
    }
    if (next != null) {
      grant(next);
    }
  }

  private static Asked due(Collection<Asked> byArrival, long now) {
    Asked first = byArrival.iterator().next();
    return now - first.arrived() >= PASSED_NANOS
        ? first
        : Collections.min(byArrival, (a, b) -> Long.signum(a.since() - b.since()));
  }

  /* A host that is paused or lost ends no connection, but it waits no longer than its timeout. */
  private List<Asked> removeAbandoned(Requests all) {
    long now = scheduler.nanos();
    List<Asked> abandoned =
        all.open.values().stream().takeWhile(one -> now - one.arrived() >= TIMEOUT_NANOS).toList();
    abandoned.forEach(one -> all.open.remove(one.number()));
    return abandoned;
  }

  private static void grant(Asked asked) {
    asked.grant().complete(new PeerAnswer.Done());
  }
}
