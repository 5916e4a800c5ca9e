// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.clock;

import io.kvorum.api.internal.time.HostTime;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.net.rpc.Peers;
import io.kvorum.raft.internal.runtime.Ticker;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Asks the other replicas for their clocks, every ten seconds. In the first ten seconds, each turn
 * asks the replicas that have not answered yet, so that a replica knows their clocks when it begins
 * to lead. A suspend of this host makes all answers useless, so the questions then begin anew. One
 * turn at a time; never blocks.
 */
public final class ClockQuestions {

  private static final long PERIOD_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final GroupClock clock;
  private final Supplier<Set<String>> others;
  private final Peers peers;
  private final Ticker ticker;
  private final Set<String> answered = ConcurrentHashMap.newKeySet();
  private long begun;
  private HostTime asked;

  /**
   * @param others the other replicas that vote
   * @param peers as {@link io.kvorum.raft.internal.net.rpc.PeerLinks#ask}
   */
  public ClockQuestions(
      GroupClock clock, Supplier<Set<String>> others, Peers peers, Ticker ticker) {
    this.clock = clock;
    this.others = others;
    this.peers = peers;
    this.ticker = ticker;
    this.asked = ticker.hostTime();
    this.begun = asked.nanos();
  }

  /**
   * Takes a turn: asks if it is time, and compares the known clocks.
   *
   * @param mayStep see {@link GroupClock#compare(boolean)}
   */
  public void turn(boolean mayStep) {
    HostTime now = ticker.hostTime();
    long uncounted = now.maxNanosSince(asked) - now.minNanosSince(asked);
    if (TimeUnit.NANOSECONDS.toMillis(uncounted) > GroupClock.TOLERANCE_MILLIS) {
      answered.clear();
      asked = now;
      begun = now.nanos();
    }
    if (now.nanos() - begun < PERIOD_NANOS) {
      others.get().stream().filter(replica -> !answered.contains(replica)).forEach(this::ask);
    } else if (Math.floorDiv(now.nanos(), PERIOD_NANOS)
        != Math.floorDiv(asked.nanos(), PERIOD_NANOS)) {
      asked = now; // all groups of a node ask in the same turn
      others.get().forEach(this::ask);
    }
    clock.compare(mayStep);
  }

  private void ask(String replica) {
    long now = ticker.nanos();
    CompletableFuture<Void> _ =
        peers
            .call(replica, new PeerRequest.Clock())
            .thenAccept(response -> {
              response.answer().ifPresent(reply -> clock.heard(replica, reply.epochMillis(), now));
              if (response.failure().isEmpty()) { // a replica that refuses will refuse again
                answered.add(replica);
              }
            });
  }
}
