// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.raft;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.internal.call.Blocking;
import io.kvorum.raft.internal.group.Origin;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.net.protocol.Response;
import io.kvorum.raft.internal.net.rpc.HostNames;
import io.kvorum.raft.internal.runtime.CompletionCause;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Ticker;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.LongFunction;

/**
 * Has the current leader change the members, and retries until the change is done or the timeout
 * has passed. A repeated request takes effect once. The methods throw InvalidArgumentException if
 * the leader refuses the change for good, and UnavailableException if it is not made in time.
 *
 * @param leader asks the replica that leads now; its future fails when none is known
 * @param nodeStatus asks a member, given by name and address, for its status
 */
public record MembersChange(
    Function<PeerRequest, CompletableFuture<PeerAnswer>> leader,
    Function<Newcomer, CompletableFuture<PeerAnswer>> nodeStatus,
    Ticker ticker) {

  private static final long PAUSE_MILLIS = 50;
  private static final long TELLING_MILLIS = 500; // a shorter try knows only that it was short
  private static final long GRACE_MILLIS = 1_000; // the leader itself says why it is late

  /** Adds a replica; returns when it has caught up. */
  public void add(String id, String address, Duration timeout) {
    HostNames.check(address);
    String caller = Origin.here().caller();
    // The leader cannot wait for that: a replica that joins needs its answer to go on.
    run(
        millis ->
            attempt(new PeerRequest.AddMember(id, address, millis, false, caller))
                .thenCompose(why ->
                    why.isEmpty()
                        ? whyBehind(new Newcomer(id, address))
                        : CompletableFuture.completedFuture(why)),
        timeout);
  }

  /* A member that is away, or reports no status, is not waited for. */
  private CompletableFuture<Optional<String>> whyBehind(Newcomer member) {
    return Response.to(
            new PeerRequest.AskNodeStatus(),
            CompletableFuture.completedFuture(member).thenCompose(nodeStatus))
        .thenApply(response ->
            response
                .answer()
                .flatMap(reply -> reply.behind().or(reply::groupsBehind))
                .map(why -> member.id() + " was added, but " + why));
  }

  /* Ends with the reason why the leader has not made the change yet, or with nothing. */
  private CompletableFuture<Optional<String>> attempt(PeerRequest.Expects<PeerAnswer.Done> change) {
    return Response.to(change, leader.apply(change))
        .thenApply(response -> {
          if (response.orFail().isInvalid()) {
            throw new InvalidArgumentException(response.why());
          }
          return response.isAnswered() ? Optional.empty() : Optional.of(response.why());
        });
  }

  /** Removes a member; returns when it does not vote any more. */
  public void remove(String id, Duration timeout) {
    String caller = Origin.here().caller();
    run(millis -> attempt(new PeerRequest.RemoveMember(id, millis, caller)), timeout);
  }

  /** Adds a replica, and then removes the old member. */
  public void replace(String old, String id, String address, Duration timeout) {
    if (old.equals(id)) {
      throw new InvalidArgumentException(
          "cannot replace replica "
              + id
              + ": the new id must differ from the old one, because a replica does not replace"
              + " itself. To keep the id, restart the replica instead (on an empty directory if"
              + " its data is lost)");
    }
    Deadline deadline = ticker.deadline(timeout);
    add(id, address, timeout);
    remove(old, Duration.ofMillis(Math.max(1, deadline.remainingMillis())));
  }

  /* The request is that of a caller that waits the given number of milliseconds. */
  private void run(LongFunction<CompletableFuture<Optional<String>>> request, Duration timeout) {
    Deadline deadline = ticker.deadline(timeout);
    String why = "";
    try {
      while (true) {
        long left = Math.max(1, deadline.remainingMillis());
        Optional<String> reply = await(request.apply(left), left + GRACE_MILLIS);
        if (reply.isEmpty()) {
          return;
        }
        why = why.isEmpty() || left >= TELLING_MILLIS ? reply.get() : why;
        if (deadline.hasPassed()) {
          throw new UnavailableException(
              "the members were not changed within "
                  + timeout
                  + ": "
                  + why
                  + ". A change that has begun may still take effect; it is safe to repeat"
                  + " the call",
              null);
        }
        ticker.pause(
            TimeUnit.MILLISECONDS.toNanos(Math.min(PAUSE_MILLIS, left)),
            "while changing the members");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new UnavailableException("interrupted while changing the members", e);
    }
  }

  /* Returns why it was not done, or nothing. */
  private static Optional<String> await(CompletableFuture<Optional<String>> asked, long millis)
      throws InterruptedException {
    try {
      return Blocking.get(asked, millis, TimeUnit.MILLISECONDS);
    } catch (ExecutionException e) {
      Throwable cause = CompletionCause.of(e.getCause() == null ? e : e.getCause());
      if (cause instanceof InvalidArgumentException) {
        throw new InvalidArgumentException(String.valueOf(cause.getMessage()));
      }
      return Optional.of(String.valueOf(cause.getMessage()));
    } catch (TimeoutException e) {
      return Optional.of("the leader does not answer");
    }
  }
}
