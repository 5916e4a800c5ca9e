// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.remote;

import io.kvorum.api.KvException;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.internal.call.Backoff;
import io.kvorum.api.internal.call.ShortLock;
import io.kvorum.raft.internal.group.raft.UnreachableVoters;
import io.kvorum.raft.internal.net.protocol.NodeProto.CallProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.ReadProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.ResultProto;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.net.protocol.Response;
import io.kvorum.raft.internal.net.protocol.Status;
import io.kvorum.raft.internal.net.rpc.Peers;
import io.kvorum.raft.internal.runtime.CompletionCause;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Lifecycle;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.raft.internal.runtime.Waiting;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiFunction;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Makes calls that change nothing to the members of a remote group. A member that is silent, behind
 * or broken does not end the call: another member is asked until the deadline. Thread-safe.
 */
final class Failover {

  private static final long MAX_MILLIS = 4_000;
  private static final long MIN_MILLIS = 200;
  private static final Backoff BACKOFF = Backoff.ofMillis(5, 40);

  /** A result, and the member that gave it. */
  record Answered(String member, ResultProto result) {}

  private final LeaderCache leaderCache;
  private final Peers links;
  private final Scheduler scheduler;
  private final Lifecycle lifecycle;
  private final Supplier<Optional<KvException>> denial;
  private final ReportedRoutes routes = new ReportedRoutes();
  private final AtomicLong reached = new AtomicLong();
  private final AtomicInteger newLeaders = new AtomicInteger();
  private final ShortLock lock = new ShortLock();
  private final Set<Search> open = new LinkedHashSet<>(); // guarded by lock

  /**
   * Creates the failover of one group.
   *
   * @param links ask a replica of the group
   * @param lifecycle whether this process takes calls
   * @param denial see {@link RemoteGroup#denial}
   */
  Failover(
      LeaderCache leaderCache,
      Peers links,
      Scheduler scheduler,
      Lifecycle lifecycle,
      Supplier<Optional<KvException>> denial) {
    this.denial = denial;
    this.leaderCache = leaderCache;
    this.links = links;
    this.scheduler = scheduler;
    this.lifecycle = lifecycle;
    leaderCache.onLeaderFound(scheduler.leaderSignal()::announce);
    leaderCache.onNewLeader(() -> {
      newLeaders.incrementAndGet();
      openNow().forEach(Search::followLeader);
    });
  }

  LeaderCache leaderCache() {
    return leaderCache;
  }

  ReportedRoutes routes() {
    return routes;
  }

  /** Throws if this process takes no calls any more, or the nodes refuse them all. */
  void checkServing() {
    lifecycle.checkQuietly();
    Optional<KvException> why = denial.get();
    if (why.isPresent()) {
      throw why.get();
    }
  }

  Scheduler scheduler() {
    return scheduler;
  }

  /** The highest timestamp that a member has reported. */
  long reached() {
    return reached.get();
  }

  /** Notes a timestamp that a member has reached, and returns the timestamp. */
  long reached(long ts) {
    long _ = reached.accumulateAndGet(ts, Math::max);
    return ts;
  }

  /** A read, see {@link #ask}. */
  CompletableFuture<Answered> read(
      BiFunction<CallProto.Builder, ReadProto.Builder, CallProto.Builder> kind,
      ReadProto.Builder read,
      Deadline deadline) {
    return ask(
        millis -> kind.apply(CallProto.newBuilder(), read.setTimeoutMillis(millis)).build(),
        deadline);
  }

  /** Makes a read, and waits for its result. */
  ResultProto await(
      BiFunction<CallProto.Builder, ReadProto.Builder, CallProto.Builder> kind,
      ReadProto.Builder read,
      Deadline deadline) {
    return Waiting.until(deadline, read(kind, read, deadline), UnavailableException::new).result();
  }

  /**
   * Makes a call. The future fails with UnavailableException if no member could answer before the
   * deadline; the cause is the error of the last member.
   *
   * @param call builds the call for a member that has the given milliseconds to answer
   */
  CompletableFuture<Answered> ask(LongFunction<CallProto> call, Deadline deadline) {
    lifecycle.check();
    Search search = new Search(call, deadline);
    try (var _ = lock.hold()) {
      open.add(search);
    }
    CompletableFuture<Answered> _ = search.end.whenComplete((reply, error) -> forget(search));
    search.next();
    return search.end;
  }

  private void forget(Search search) {
    try (var _ = lock.hold()) {
      open.remove(search);
    }
  }

  private List<Search> openNow() {
    try (var _ = lock.hold()) {
      return List.copyOf(open);
    }
  }

  /**
   * Ends the calls under way, once this process takes no more calls: their timers may never run.
   */
  void close() {
    openNow().forEach(search -> search.end.completeExceptionally(lifecycle.refusal()));
  }

  /** Makes a call that only this member can answer, once. */
  CompletableFuture<ResultProto> askOne(String member, CallProto.Builder call, Deadline deadline) {
    Peers bounded =
        (peer, request) ->
            scheduler.orTimeout(links.ask(peer, request), share(deadline), TimeUnit.MILLISECONDS);
    return CallEffect.READS.call(bounded, member, call.build());
  }

  /* Half of the time that is left, so that another member can be asked, too. */
  private static long share(Deadline deadline) {
    long left = Math.max(1, deadline.remainingMillis());
    return Math.min(MAX_MILLIS, Math.max(left / 2, Math.min(left, MIN_MILLIS)));
  }

  private record Attempt(String member, CompletableFuture<PeerAnswer> answer) {}

  /** One call on its way from member to member. Its steps come one after the other. */
  private final class Search {

    final CompletableFuture<Answered> end = new CompletableFuture<>();
    private final LongFunction<CallProto> call;
    private final Deadline deadline;
    private final Set<String> asked = new HashSet<>(); // since all were
    private String problem = "the deadline has passed";
    private @Nullable Throwable errorCause;
    private int retries;
    private int leadersSeen;
    private long newsSeen;
    private volatile @Nullable Attempt attempt;

    Search(LongFunction<CallProto> call, Deadline deadline) {
      this.call = call;
      this.deadline = deadline;
    }

    void next() {
      try {
        checkServing();
        if (deadline.hasPassed()) {
          giveUp();
          return;
        }
        newsSeen = scheduler.leaderSignal().count();
        if (leadersSeen != newLeaders.get()) {
          leadersSeen = newLeaders.get();
          asked.clear();
        }
        Optional<String> member = leaderCache.member(asked);
        if (member.isEmpty() && !asked.isEmpty()) {
          asked.clear();
          member = leaderCache.member(asked);
        }
        if (member.isPresent()) {
          ask(member.get());
        } else {
          again(
              new UnreachableVoters(leaderCache.errors(), false)
                  .orElse("no known node hosts the group"),
              errorCause);
        }
      } catch (RuntimeException e) {
        end.completeExceptionally(e);
      }
    }

    private void ask(String member) {
      asked.add(member);
      long millis = share(deadline);
      // With an eighth less, the member can say what holds it up while the caller still waits.
      PeerRequest.Call request = new PeerRequest.Call(call.apply(Math.max(1, millis - millis / 8)));
      CompletableFuture<PeerAnswer> answer = links.ask(member, request);
      attempt = new Attempt(member, answer);
      if (leadersSeen != newLeaders.get()) {
        followLeader();
      }
      Future<?> timeout =
          scheduler.after(
              Math.min(TimeUnit.MILLISECONDS.toNanos(millis), deadline.remainingNanos()),
              () -> answer.completeExceptionally(new TimeoutException()));
      scheduler.watch(
          Response.to(request, answer)
              .thenAccept(response -> {
                if (timeout != null) {
                  timeout.cancel(false);
                }
                answered(member, response);
              }));
    }

    /** Gives up an attempt at a member that may stand still. Any thread. */
    void followLeader() {
      Attempt now = attempt;
      if (now != null && !now.answer().isDone() && leaderCache.isSuperseded(now.member())) {
        now.answer().completeExceptionally(new KvException("the leader has changed"));
      }
    }

    private void answered(String member, Response<PeerAnswer.Result> response) {
      ResultProto result = response.answer().map(PeerAnswer.Result::result).orElse(null);
      if (result != null) {
        routes.note(result);
        end.complete(new Answered(member, result));
      } else if (response.refusal().filter(no -> !Status.isOfReplica(no.status())).isPresent()) {
        end.completeExceptionally(response.cause());
      } else {
        Throwable why = response.cause();
        if (response.refusal().isPresent()) {
          leaderCache.refusedBy(member);
        } else {
          leaderCache.doubt(member);
        }
        again(member + ": " + CompletionCause.reason(why), why);
      }
    }

    private void again(String why, @Nullable Throwable cause) {
      problem = why;
      errorCause = cause;
      boolean goesOn =
          (retries++ == 0 && !asked.isEmpty()) // one member that closes costs no pause
              ? scheduler.after(0, this::next) != null
              : scheduler
                  .leaderSignal()
                  .retry(newsSeen, BACKOFF, retries - 1, deadline, this::next);
      if (!goesOn) {
        giveUp();
      }
    }

    private void giveUp() {
      String what = deadline.hasPassed() ? "the call timed out; its last request" : "the request";
      end.completeExceptionally(
          new UnavailableException(what + " to the group failed: " + problem, errorCause));
    }
  }
}
