// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.net.rpc;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.apache.ratis.thirdparty.io.grpc.CallOptions;
import org.apache.ratis.thirdparty.io.grpc.ClientCall;
import org.apache.ratis.thirdparty.io.grpc.ConnectivityState;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.jspecify.annotations.Nullable;

/**
 * Finds out that a channel to a peer is dead: its pings have no answer, while a new connection to
 * the same peer answers. A peer that is away, paused or starved answers neither, and keeps its
 * channel.
 *
 * <p>One thread at a time.
 */
public final class Keepalive {

  /*
   * A ping is a stream of Quick without a message, which the peer ends at once on the
   * network's thread. gRPC's own pings are 10 s apart at least.
   *
   * Time is counted in polls, so a pause of this process counts for nothing. On a slow line a ping
   * waits behind large messages. So each verdict doubles the grace for the next channel, and prompt
   * answers take that back.
   */

  /** The pause between two polls. */
  public static final long PERIOD_NANOS = TimeUnit.SECONDS.toNanos(1);

  private static final long CONTROL_SECONDS = 4;
  private static final int MAX_GRACE = 32;

  private final Supplier<ManagedChannel> dial;
  private @Nullable ManagedChannel pinged;
  private CompletableFuture<Boolean> ping = new CompletableFuture<>();
  private @Nullable CompletableFuture<Boolean> control;
  private int overdue; // polls since a new connection has answered
  private int grace = 1;

  /**
   * @param dial makes a new channel to the peer
   */
  public Keepalive(Supplier<ManagedChannel> dial) {
    this.dial = dial;
  }

  /** Checks the channel that is in use now; an idle channel stays idle. Never blocks. */
  public boolean findsDead(ManagedChannel channel) {
    if (!channel.equals(pinged) || ping.isDone()) {
      pingAnew(channel);
    } else if (control == null || !control.getNow(true)) {
      ManagedChannel fresh = dial.get();
      control =
          ping(fresh, CallOptions.DEFAULT.withDeadlineAfter(CONTROL_SECONDS, TimeUnit.SECONDS))
              .whenComplete((answered, error) -> fresh.shutdownNow());
    } else if (control.isDone() && ++overdue > grace) {
      grace = Math.min(2 * grace, MAX_GRACE);
      return true;
    }
    return false;
  }

  private void pingAnew(ManagedChannel channel) {
    if (control == null && ping.getNow(false)) {
      grace = Math.max(1, grace - 1);
    }
    control = null;
    overdue = 0;
    pinged = channel;
    ping =
        switch (channel.getState(false)) {
          case READY, CONNECTING -> ping(channel, CallOptions.DEFAULT);
          case IDLE, SHUTDOWN -> CompletableFuture.completedFuture(false);
          // gRPC waits up to two minutes before its next attempt, and that can fall silent, too.
          case TRANSIENT_FAILURE -> recovery(channel);
        };
  }

  /* No ping that waits for the connection: it would hold up the closing of the channel. */
  private static CompletableFuture<Boolean> recovery(ManagedChannel channel) {
    CompletableFuture<Boolean> changed = new CompletableFuture<>();
    channel.notifyWhenStateChanged(
        ConnectivityState.TRANSIENT_FAILURE, () -> changed.complete(false));
    return changed;
  }

  /** Completes with whether the peer has answered. */
  public static CompletableFuture<Boolean> ping(ManagedChannel channel, CallOptions options) {
    CompletableFuture<Boolean> answered = new CompletableFuture<>();
    ClientCall<Envelope, Envelope> call =
        channel.newCall(PeerProtocol.QUICK, options.withExecutor(Runnable::run));
    call.start(
        new ClientCall.Listener<>() {
          @Override
          public void onClose(Status status, Metadata trailers) {
            answered.complete(status.isOk());
          }
        },
        new Metadata());
    call.halfClose();
    return answered;
  }
}
