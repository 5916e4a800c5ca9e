// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.read;

import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.net.protocol.Response;
import io.kvorum.raft.internal.net.rpc.Peers;
import io.kvorum.raft.internal.runtime.OpenCalls;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * The probes of one round. They are the most expensive part of a read, so at first no more replicas
 * are asked than a majority needs, preferably the replicas that answered the round before. When one
 * of them fails to answer, or they do not answer soon, all others are asked, too.
 */
final class Probes extends OpenCalls.Call {

  /**
   * The timeout of the first probes: some round trips on a good network, and little beside a call's
   * deadline.
   */
  private static final long TIMEOUT_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

  private final Round round;
  private final Peers peers;
  private final Scheduler scheduler;
  private final long roundNanos;
  private final List<String> first = new ArrayList<>();
  private final List<String> rest;
  private final AtomicBoolean restAsked = new AtomicBoolean();

  /**
   * @param preferred the replicas that are asked first
   * @param roundNanos after which, once all are asked, the round fails
   */
  Probes(Round round, Set<String> preferred, Peers peers, Scheduler scheduler, long roundNanos) {
    this.round = round;
    this.peers = peers;
    this.scheduler = scheduler;
    this.roundNanos = roundNanos;
    this.rest = new ArrayList<>(round.others());
    rest.sort(Comparator.comparing(peer -> !preferred.contains(peer)));
    while (!rest.isEmpty() && !round.isEnough(first)) {
      first.add(rest.remove(0));
    }
  }

  /**
   * Asks the first replicas. This round stays among the {@code patient} rounds until it asks the
   * others.
   */
  void begin(OpenCalls<Probes> patient) {
    first.forEach(this::ask);
    if (!round.verdict().isDone()) {
      patient.add(this, TIMEOUT_NANOS);
      CompletableFuture<?> _ = round.verdict().whenComplete((ended, e) -> patient.remove(this));
    }
  }

  @Override
  protected void expire() {
    askRest();
  }

  private void askRest() {
    if (round.verdict().isDone() || restAsked.getAndSet(true)) {
      return;
    }
    rest.forEach(this::ask);
    scheduler.later(
        roundNanos,
        () -> round.fail("no majority answered within " + roundNanos / 1_000_000 + " ms"));
  }

  private void ask(String peer) {
    CompletableFuture<Void> _ =
        peers
            .call(peer, new PeerRequest.TermProbe(round.self()))
            .thenAccept(response -> count(peer, response));
  }

  private void count(String peer, Response<PeerAnswer.Term> response) {
    PeerAnswer.Term term = response.answer().orElse(null);
    if (term != null) {
      round.answered(peer, term.term(), term.promiseMillis());
    } else {
      round.silent(peer, response.why());
      askRest();
    }
  }
}
