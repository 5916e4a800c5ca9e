// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.ratis;

import io.kvorum.api.internal.call.Backoff;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.raft.internal.runtime.Transit;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.thirdparty.io.grpc.CallOptions;
import org.apache.ratis.thirdparty.io.grpc.ClientCall;
import org.apache.ratis.thirdparty.io.grpc.Context;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A stream of appends or heartbeats to one follower. It is opened by the first message, and again
 * after it has broken, with a backoff. No method waits for the network. One thread at a time.
 */
final class AppendStream {

  private static final Logger LOG = LoggerFactory.getLogger(AppendStream.class);
  private static final Backoff BACKOFF = Backoff.ofMillis(4, 250);

  /*
   * A follower may take a message and never answer it, as one whose group is still starting. The
   * wait is longer for a long message, and doubles each time that it was in vain.
   */
  private static final long PATIENCE_MILLIS = 3_000;

  private static final int MAX_DOUBLINGS = 5;

  private final String name;
  private final Supplier<ManagedChannel> connection;
  private final Consumer<AppendEntriesReplyProto> arrived;
  private final Runnable changed;

  private @Nullable Call call;
  private int failures; // since the follower last said yes
  private int timeouts; // since it last answered
  private long pausedUntil;
  private volatile boolean isPauseOver;
  private volatile Transit transit = Transit.NONE;

  /**
   * Both callbacks run on the network's thread.
   *
   * @param arrived is told of each answer before {@link #poll} returns it
   * @param changed is told when there is an answer to poll, or the stream has ended
   */
  AppendStream(
      String name,
      Supplier<ManagedChannel> connection,
      Consumer<AppendEntriesReplyProto> arrived,
      Runnable changed) {
    this.name = name;
    this.connection = connection;
    this.arrived = arrived;
    this.changed = changed;
  }

  /** How long nothing may be sent after a failure; 0 or less if sending is allowed. */
  long pauseNanos(long now) {
    if (isPauseOver) {
      isPauseOver = false;
      failures = Math.min(failures, 1);
      pausedUntil = now;
    }
    return call != null || failures == 0 ? 0 : pausedUntil - now;
  }

  /** Ends the pause, and has the backoff begin anew. Any thread. */
  void endPause() {
    isPauseOver = true;
  }

  void send(AppendEntriesRequestProto message, long now) {
    if (call == null) {
      call = new Call(connection.get());
      call.start();
    }
    call.send(message, now);
  }

  /** Whether a long message may still be on a slow link. Any thread. */
  boolean isSending(long now) {
    return transit.isSlow(now);
  }

  /** The next answer; null if there is none now. */
  @Nullable AppendEntriesReplyProto poll(long now) {
    AppendEntriesReplyProto answer = call == null ? null : call.poll(now);
    if (answer != null) {
      timeouts = 0;
      failures = answer.getResult() == AppendResult.SUCCESS ? 0 : failures;
    }
    return answer;
  }

  /** Whether the stream has broken since the last call. No answer comes for what it had carried. */
  boolean hasBroken(long now) {
    if (call == null) {
      return false;
    } else if (call.isOverdue(now)) {
      timeouts = Math.min(timeouts + 1, MAX_DOUBLINGS);
    } else if (!call.hasEnded && !call.channel.isShutdown()) {
      return false;
    }
    fail(now);
    return true;
  }

  /** Ends the stream, and pauses before the next one. */
  void fail(long now) {
    close();
    pausedUntil = now + Scheduler.SYSTEM.backoffNanos(BACKOFF, failures);
    failures = Math.min(failures + 1, Short.MAX_VALUE);
  }

  void close() {
    if (call != null) {
      call.grpc.cancel("the leader closed the replication stream", null);
      call = null;
      transit = Transit.NONE;
    }
  }

  private final class Call extends ClientCall.Listener<AppendEntriesReplyProto> {
    final ManagedChannel channel;
    final ClientCall<AppendEntriesRequestProto, AppendEntriesReplyProto> grpc;
    final Queue<AppendEntriesReplyProto> answers = new ConcurrentLinkedQueue<>();
    volatile boolean hasEnded;

    private int unanswered;
    private long waitsSince;
    private int longest; // message, since all were answered

    Call(ManagedChannel channel) {
      this.channel = channel;
      // gRPC would end the stream with the incoming call on whose thread it is opened.
      Context ofCaller = Context.ROOT.attach();
      try {
        grpc =
            channel.newCall(
                RaftServerProtocolServiceGrpc.getAppendEntriesMethod(),
                CallOptions.DEFAULT.withExecutor(Runnable::run));
      } finally {
        Context.ROOT.detach(ofCaller);
      }
    }

    void start() {
      if (failures > 0) {
        channel.resetConnectBackoff(); // gRPC's own grows to two minutes
      }
      grpc.start(this, new Metadata());
      grpc.request(1);
    }

    void send(AppendEntriesRequestProto message, long now) {
      if (unanswered++ == 0) {
        waitsSince = now;
        longest = 0;
      }
      longest = Math.max(longest, message.getSerializedSize());
      noteTransit();
      grpc.sendMessage(message);
    }

    @Nullable AppendEntriesReplyProto poll(long now) {
      AppendEntriesReplyProto answer = answers.poll();
      if (answer != null) {
        unanswered--;
        waitsSince = now;
        noteTransit();
      }
      return answer;
    }

    private void noteTransit() {
      transit =
          unanswered > 0 && Transit.isLong(longest)
              ? new Transit(waitsSince, (long) longest << timeouts)
              : Transit.NONE;
    }

    boolean isOverdue(long now) {
      long millis = (PATIENCE_MILLIS + Transit.maxMillis(longest)) << timeouts;
      return unanswered > 0 && now - waitsSince > TimeUnit.MILLISECONDS.toNanos(millis);
    }

    @Override
    public void onMessage(AppendEntriesReplyProto answer) {
      arrived.accept(answer);
      answers.add(answer);
      changed.run();
      grpc.request(1);
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      LOG.debug("{}: the replication stream ended with {}", name, status.getCode());
      hasEnded = true;
      changed.run();
    }
  }
}
