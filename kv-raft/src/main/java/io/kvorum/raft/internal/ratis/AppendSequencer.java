// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.ratis;

import io.kvorum.raft.internal.group.rules.FollowerRule;
import io.kvorum.raft.internal.runtime.Pacing;
import io.kvorum.raft.internal.runtime.Ticker;
import java.util.EnumSet;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.apache.ratis.grpc.server.GrpcServices;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto.SnapshotChunkProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides when a follower takes the next message of a leader; {@link FollowerSteps} then takes it.
 * The messages of one stream come one at a time by themselves. But a leader whose stream broke
 * opens another and resends the unanswered messages, while the follower's disk may still work on
 * those of the first stream. Ratis does not expect that:
 *
 * <ul>
 *   <li>An entry that is in the log already counts as appended, though its fsync may be under way.
 *       The leader takes the answer for an fsynced copy.
 *   <li>After a truncation, an entry counts as fsynced if an earlier one at its index was, and a
 *       further append is queued behind it.
 *   <li>A checkpoint that is installed drops the appends that are under way, and an order to stand
 *       forgets them.
 *   <li>A part that does not continue the current copy counts as under way for ever.
 * </ul>
 *
 * <p>So an append that repeats or replaces entries, a part of a checkpoint and an order wait until
 * nothing is under way and the repeated entries are fsynced. Heartbeats pass. A part of a copy that
 * another one has overtaken ends its stream.
 *
 * <p>Each group has a turn of its own, so that a group with a slow disk holds up no other. A
 * message for a group that is not here goes to Ratis, which refuses it.
 *
 * <p>Thread-safe.
 */
final class AppendSequencer implements GrpcServices.Customizer, ServerInterceptor {

  /** The replica that takes the messages. */
  interface Log {

    /** Takes an append or a heartbeat in one step, in which Ratis handles the checked message. */
    void append(AppendEntriesRequestProto append, Consumer<AppendEntriesRequestProto> ratis);

    /** Likewise for a part of a checkpoint. The future tells when its truncation is done. */
    void install(
        InstallSnapshotRequestProto part,
        BiConsumer<InstallSnapshotRequestProto, CompletableFuture<?>> ratis);

    /** Likewise for an order to stand for election. False if the replica may not stand. */
    boolean stand(Runnable ratis);

    long term();

    /** Index of the last entry that the log holds, fsynced or not. */
    long lastIndex();

    /** Index of the last entry that was fsynced, of those before the last cut or of those after. */
    long fsyncedIndex();

    /** The highest index at which an entry was truncated since the start; -1 for none. */
    long truncatedUpTo();

    /** Whether the log holds this entry. */
    boolean holds(TermIndex entry);

    /** How many appends have been begun for a leader and have not ended, a cut included. */
    int appendsUnderWay();

    /** Whether it follows, while the thread of its own last election still runs. */
    boolean isElectionEnding();

    /** Whether it follows the leader of this term, and has nothing to write down for that. */
    boolean follows(long term);

    /** Whether its server still runs, and is not about to close. */
    boolean isAlive();
  }

  /** Hears of the parts of a checkpoint that come. */
  interface Parts {

    /**
     * Called before a part is handed to Ratis. An exception ends the stream.
     *
     * @param copy the id of the leader's attempt to send the checkpoint
     * @param last whether the checkpoint is installed with this part
     */
    void beforePart(String copy, long bytes, boolean last);
  }

  private static final Logger LOG = LoggerFactory.getLogger(AppendSequencer.class);
  private static final long POLL_MILLIS = 1;

  /* So many short appends fit into the queue of the log's writer, and so never wait for it. */
  private static final int MAX_QUEUED = 2 * Pacing.MOST;
  private static final int SHORT_BYTES = 1 << 20;

  /** Counted in polls, so a pause of the process uses up only one of them. */
  static final int MAX_IDLE_POLLS = 10;

  private final long maxWaitMillis;
  private final Map<ByteString, Turn> turns = new ConcurrentHashMap<>();

  /**
   * @param maxWaitMillis how long a request waits; then its stream ends, and the leader opens the
   *     next
   */
  AppendSequencer(long maxWaitMillis) {
    this.maxWaitMillis = maxWaitMillis;
  }

  /** Adds a group; its messages wait until its log is connected. */
  void add(RaftGroupId group, Parts parts) {
    turns.put(group.toByteString(), new Turn(parts));
  }

  /** To be called once the group has a log. */
  void connect(RaftGroupId group, Log log) {
    Objects.requireNonNull(turns.get(group.toByteString())).log = log;
  }

  /** Forgets a group. */
  void remove(RaftGroupId group) {
    turns.remove(group.toByteString());
  }

  /* The appends to one group. */
  private static final class Turn {

    final ReentrantLock lock = new ReentrantLock(true);
    final Parts parts;
    volatile @Nullable Log log;
    int idlePolls; // guarded by lock; that found the log idle, since no append was last under way
    long longUpTo = -1; // guarded by lock; the last entry of the last append that was not short
    CompletableFuture<?> truncation = CompletableFuture.completedFuture(null); // guarded by lock
    String copy = ""; // guarded by lock; the id of the last checkpoint that has begun to arrive

    Turn(Parts parts) {
      this.parts = parts;
    }

    boolean isAlive() {
      Log current = log;
      return current == null || current.isAlive();
    }
  }

  /**
   * Runs the handling of an append or a heartbeat on this thread, if that waits for nothing:
   * neither for its turn, nor for a new term to be written, nor for a slow disk.
   *
   * @return whether it has run
   */
  boolean atOnce(AppendEntriesRequestProto append, Runnable handling) {
    Turn turn = turnOf(append);
    if (turn == null || !turn.lock.tryLock()) {
      return false;
    }
    try {
      boolean isQuick = isQuick(append, turn);
      if (isQuick) {
        handling.run();
      }
      return isQuick;
    } finally {
      turn.lock.unlock();
    }
  }

  /**
   * Whether an append has counted as under way for many polls, with nothing left to do. Ratis drops
   * the error that interrupts a heartbeat, and the follower would never stand for election again.
   */
  boolean pollForLostEnd() {
    boolean isLost = false;
    for (Turn turn : turns.values()) {
      Log log = turn.log;
      if (log != null && turn.lock.tryLock()) {
        try {
          if (log.appendsUnderWay() == 0) {
            turn.idlePolls = 0;
          } else if (log.fsyncedIndex() == log.lastIndex()) { // it is greater during a cut
            isLost |= ++turn.idlePolls >= MAX_IDLE_POLLS;
          }
        } catch (IllegalStateException closed) {
          turn.idlePolls = 0;
        } finally {
          turn.lock.unlock();
        }
      }
    }
    return isLost;
  }

  private static boolean isQuick(AppendEntriesRequestProto append, Turn turn) {
    Log log = turn.log;
    if (log == null || !log.follows(append.getLeaderTerm())) {
      return false;
    } else if (append.getEntriesCount() == 0) {
      return true;
    }
    try {
      long last = log.lastIndex();
      return append.getEntries(0).getIndex() == last + 1
          && !followsTruncation(append, log)
          && turn.truncation.isDone()
          && log.fsyncedIndex() >= Math.max(turn.longUpTo, last - MAX_QUEUED)
          && append.getSerializedSize() <= SHORT_BYTES;
    } catch (IllegalStateException e) {
      return false; // the log has closed
    }
  }

  @Override
  public NettyServerBuilder customize(
      NettyServerBuilder builder, EnumSet<GrpcServices.Type> types) {
    return builder.intercept(this);
  }

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    return new SimpleForwardingServerCallListener<>(next.startCall(call, headers)) {
      private @Nullable Runnable order; // to stand for election

      @Override
      public void onCancel() {
        // A server that closes breaks off the streams to it. Ratis would warn of each.
        // So does a leader that closes, with its streams of appends.
        if (!QuickAppends.isOfAppends(call) && turns.values().stream().anyMatch(Turn::isAlive)) {
          super.onCancel();
        }
      }

      @Override
      public void onMessage(Q message) {
        Turn turn = turnOf(message);
        if (turn == null) {
          super.onMessage(message);
        } else if (message instanceof InstallSnapshotRequestProto part) {
          inTurn(part, turn, log -> install(part, turn, log));
        } else if (!(message instanceof AppendEntriesRequestProto append)) {
          order = () -> inTurn(message, turn, this::stand);
          super.onMessage(message);
        } else if (append.getEntriesCount() > 0) {
          inTurn(append, turn, log -> appendEntries(append, turn, log));
        } else {
          append(append, turn.log);
        }
      }

      /* Only now does gRPC hand Ratis the request of a call that has just one. */
      @Override
      public void onHalfClose() {
        if (order == null) {
          super.onHalfClose();
        } else {
          order.run();
        }
      }

      /* A dropped message is the last of its stream: the next is asked for behind this call. */
      private void inTurn(Object message, Turn turn, Consumer<Log> step) {
        turn.lock.lock();
        try {
          if (mayGoOn(message, call, turn)) {
            step.accept(Objects.requireNonNull(turn.log));
          }
        } finally {
          turn.lock.unlock();
        }
      }

      private void stand(Log log) {
        if (!log.stand(super::onHalfClose)) {
          call.close(Status.UNAVAILABLE.withDescription("it cannot stand now"), new Metadata());
        }
      }

      private void appendEntries(AppendEntriesRequestProto append, Turn turn, Log log) {
        if (append.getSerializedSize() > SHORT_BYTES) {
          turn.longUpTo = append.getEntriesList().getLast().getIndex();
        }
        if (turn.idlePolls > 0 && log.appendsUnderWay() == 0) {
          turn.idlePolls = 0; // on a busy follower, each poll may meet another append
        }
        append(append, log);
      }

      private void append(AppendEntriesRequestProto append, @Nullable Log log) {
        if (log == null) { // the replica is starting
          call.close(Status.OK, new Metadata());
          return;
        }
        try {
          log.append(append, this::handOn);
        } catch (IllegalStateException e) {
          if (log.isAlive()) { // else the log is closed, and the stream ends with the server
            throw e;
          }
        }
      }

      private void install(InstallSnapshotRequestProto part, Turn turn, Log log) {
        SnapshotChunkProto chunk = part.getSnapshotChunk();
        if (part.getLeaderTerm() >= log.term()) { // else it is refused, and disturbs no copy
          if (chunk.getRequestIndex() == 0) {
            turn.copy = chunk.getRequestId();
          } else if (!turn.copy.equals(chunk.getRequestId())) {
            call.close(Status.OK, new Metadata());
            return;
          }
          turn.parts.beforePart(chunk.getRequestId(), part.getSerializedSize(), chunk.getDone());
        }
        log.install(
            part,
            (checked, truncation) -> {
              turn.truncation = truncation;
              // An installation drops the tasks that wait for the log's writer.
              if (!chunk.getDone() || truncation.isDone() || mayGoOn(part, call, turn)) {
                handOn(checked);
              }
            });
      }

      @SuppressWarnings("unchecked") // a checked message is of the same kind
      private void handOn(Object message) {
        super.onMessage((Q) message);
      }
    };
  }

  /* Null for a message that no leader sends, or whose group is not here. */
  private @Nullable Turn turnOf(Object message) {
    RaftRpcRequestProto request =
        switch (message) {
          case AppendEntriesRequestProto append -> append.getServerRequest();
          case InstallSnapshotRequestProto part -> part.getServerRequest();
          case StartLeaderElectionRequestProto order -> order.getServerRequest();
          default -> null;
        };
    return request == null ? null : turns.get(request.getRaftGroupId().getId());
  }

  /** Waits as long as the request has to. False when it has lost its stream, or loses it here. */
  private boolean mayGoOn(Object message, ServerCall<?, ?> call, Turn turn) {
    long begin = Ticker.SYSTEM.nanos();
    while (!call.isCancelled()) {
      try {
        if (turn.truncation.isDone() && !hasToWait(message, turn.log)) {
          return true;
        }
      } catch (IllegalStateException e) { // the log is closed, and the server closes
        call.close(Status.OK, new Metadata());
        return false;
      }
      if (TimeUnit.NANOSECONDS.toMillis(Ticker.SYSTEM.nanos() - begin) >= maxWaitMillis) {
        LOG.warn(
            "a write to this node's Raft log is taking more than {} ms; the disk may be"
                + " slow. Nothing is lost: the leader will resend the entries that this node"
                + " could not accept in the meantime",
            maxWaitMillis);
        // An error would not tell the leader which request failed, and the leader would go on after
        // that request.
        call.close(Status.OK, new Metadata());
        return false;
      }
      Ticker.SYSTEM.park(TimeUnit.MILLISECONDS.toNanos(POLL_MILLIS));
      if (Thread.currentThread().isInterrupted()) { // the server closes
        call.close(Status.OK, new Metadata());
        return false;
      }
    }
    return false;
  }

  private static boolean hasToWait(Object message, @Nullable Log current) {
    if (current == null) {
      return true; // the replica is starting
    }
    if (message instanceof AppendEntriesRequestProto append) {
      return (append.getEntries(0).getIndex() <= current.lastIndex()
              || followsTruncation(append, current))
          && isUnderWay(lastRepeated(append, current), current);
    }
    return isUnderWay(current.lastIndex(), current) // a former leader may still be writing
        || (message instanceof StartLeaderElectionRequestProto && current.isElectionEnding());
  }

  /* Whether the entry before this append has the index of a truncated one. */
  private static boolean followsTruncation(AppendEntriesRequestProto append, Log log) {
    return append.getEntries(0).getIndex() - 1 <= log.truncatedUpTo();
  }

  /*
   * Whether an append is under way, or the fsync of an entry that the log holds. Neither alone is
   * enough: Ratis counts no appends of a member that does not know yet that it is a member.
   */
  private static boolean isUnderWay(long held, Log log) {
    return log.appendsUnderWay() > 0 || !FollowerRule.mayConfirm(held, log.fsyncedIndex());
  }

  /** The last entry of the append that the log holds; -1 when it holds none. */
  private static long lastRepeated(AppendEntriesRequestProto append, Log log) {
    long last = -1;
    for (LogEntryProto entry : append.getEntriesList()) {
      if (!log.holds(TermIndex.valueOf(entry))) {
        break; // from here on the log is cut
      }
      last = entry.getIndex();
    }
    return last;
  }
}
