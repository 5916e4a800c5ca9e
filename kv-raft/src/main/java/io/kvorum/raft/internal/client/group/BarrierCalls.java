// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.group;

import io.kvorum.api.UnavailableException;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.net.rpc.Peers;
import io.kvorum.raft.internal.runtime.Ticker;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Asks the leader of a group to pause its writes, see {@code WriteBarrier}, or to close the
 * timestamps up to its clock. Thread-safe; never blocks.
 */
public final class BarrierCalls {

  /** The longest that a leader pauses its writes for a silent owner of the barrier. */
  public static final long MAX_SILENCE_MILLIS = 4_000;

  /** Longer than the leader may take to answer. */
  private static final long ANSWER_MILLIS = 3_000;

  /** After this time a log entry is the better way: it finds a new leader by itself. */
  private static final long CLOSE_MILLIS = 1_000;

  private final Supplier<String> leaders;
  private final Peers peers;
  private final Ticker ticker;

  /**
   * @param leaders returns the current leader
   * @param peers asks a replica
   */
  public BarrierCalls(Supplier<String> leaders, Peers peers, Ticker ticker) {
    this.leaders = leaders;
    this.peers = peers;
    this.ticker = ticker;
  }

  /**
   * A pause of the group.
   *
   * @param leader the replica that holds up the writes
   */
  public record Pause(String leader, PeerAnswer.Paused answer) {}

  /** Has the leader hold up the writes of the group. */
  public CompletableFuture<Pause> pause() {
    return pause(Duration.ZERO);
  }

  /** Pauses the writes for a caller that may stay silent for the given time. */
  public CompletableFuture<Pause> pause(Duration silence) {
    String leader = leaders.get();
    long millis = Math.min(silence.toMillis(), MAX_SILENCE_MILLIS);
    // An equally long pause may come first, and then as much time for the writes.
    return ask(leader, new PeerRequest.Pause(millis), ANSWER_MILLIS + 2 * millis)
        .thenApply(paused -> new Pause(leader, paused));
  }

  /**
   * Has all later commits get higher timestamps than this one. The writes stay paused. Fails unless
   * they were paused until now.
   */
  public CompletableFuture<Void> bring(Pause pause, long to) {
    return tell(pause, to);
  }

  /** Lets the writes go on. Fails unless they were held up until now. */
  public CompletableFuture<Void> resume(Pause pause) {
    return tell(pause, 0);
  }

  /** Has the leader close the timestamps up to its clock. Fails while it writes. */
  public CompletableFuture<PeerAnswer.Closed> closeTimestamp() {
    String leader = leaders.get();
    return ask(leader, new PeerRequest.CloseTimestamp(), CLOSE_MILLIS);
  }

  private CompletableFuture<Void> tell(Pause pause, long after) {
    return ask(
            pause.leader(), new PeerRequest.Resume(pause.answer().number(), after), ANSWER_MILLIS)
        .thenAccept(done -> {});
  }

  private <A extends PeerAnswer> CompletableFuture<A> ask(
      String leader, PeerRequest.Expects<A> request, long millis) {
    return peers
        .call(leader, request, ticker, millis)
        .thenApply(response ->
            response.orThrow(
                refused -> new UnavailableException(leader + ": " + refused.why(), null)));
  }
}
