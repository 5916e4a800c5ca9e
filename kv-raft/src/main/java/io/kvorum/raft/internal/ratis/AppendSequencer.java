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
 * Hands a follower the messages of its leader one at a time. The messages of one stream come that
 * way by themselves; but a leader whose stream broke opens another and resends the unanswered
 * messages, while the follower may still work on those of the first stream. In Ratis 3.3.0 this
 * causes three faults, two of them unless it composes appends, which costs each append a change of
 * threads:
 *
 * <ul>
 *   <li>Two appends at once: the second fails, and the follower goes on believing that it is being
 *       appended to, so it never stands for election again.
 *   <li>An entry that is in the log already counts as appended, though its fsync may be under way.
 *       The leader takes the answer for an fsynced copy, and may commit entries that a power loss
 *       then takes back.
 *   <li>A checkpoint that is installed drops the appends that are under way, which never end then,
 *       with the same effect as the first fault.
 * </ul>
 *
 * <p>So an append that repeats entries, and a part of a checkpoint, wait until nothing is under way
 * and the repeated entries are fsynced. Heartbeats pass.
 *
 * <p>A fourth fault comes with a checkpoint whose entries the log holds already, followed by more
 * entries, as when a former member comes back. Ratis would install the checkpoint, set the log's
 * writer back to the checkpoint's end, and keep the later entries: when the leader resends these,
 * they are never written, and never count as fsynced. But a checkpoint is of committed entries, and
 * a log that holds its last entry holds all of them; so they are committed here, and Ratis answers
 * that the checkpoint is installed.
 *
 * <p>A log that has another term at the checkpoint's index must go as a whole (figure 13 of the
 * Raft paper). Ratis drops only the files that end within the checkpoint, and as a leader would
 * pass the rest on. So such a log is truncated at that index before the installation. The earlier
 * entries stay until the checkpoint is in place, because some of them may be committed.
 *
 * <p>Ratis also takes the members from a part that it refuses. So a late part of a deposed leader
 * reaches Ratis without the members, and so does a part of a checkpoint that the log holds. An
 * order to stand for election waits for its turn too, because the members may be wrong until an
 * append has returned.
 *
 * <p>Each group has a turn of its own, so that a group with a slow disk holds up no other. A
 * message for a group that is not here goes to Ratis, which refuses it.
 *
 * <p>Thread-safe.
 */
public final class AppendSequencer implements GrpcServices.Customizer, ServerInterceptor {

  /** The state of the log that is appended to. */
  public interface Log {

    /** The term of its replica. */
    long term();

    /** Index of the last entry that the log holds, fsynced or not. */
    long lastIndex();

    /** Index of the last entry that was fsynced, of those before the last cut or of those after. */
    long fsyncedIndex();

    /** Whether the log holds this entry. */
    boolean holds(TermIndex entry);

    /** Marks the entries up to this index as committed. The log holds them, fsynced. */
    void commit(long index);

    /** Begins to truncate the log where it conflicts with a part's checkpoint or members. */
    CompletableFuture<?> truncateConflict(InstallSnapshotRequestProto part);

    /** Runs Ratis's append of the entries from this index on; see {@link LogConfigurations}. */
    void append(long first, Runnable append);

    /** How many appends have been begun for a leader and have not ended, a cut included. */
    int appendsUnderWay();

    /** Whether it follows the leader of this term, and has nothing to write down for that. */
    default boolean follows(long term) {
      return false;
    }

    /** Whether its server still runs, and is not about to close. */
    default boolean isAlive() {
      return true;
    }
  }

  /** Hears of the parts of a checkpoint that come. */
  public interface Parts {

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
  public AppendSequencer(long maxWaitMillis) {
    this.maxWaitMillis = maxWaitMillis;
  }

  /** Adds a group; its messages wait until its log is connected. */
  public void add(RaftGroupId group, Parts parts) {
    turns.put(group.toByteString(), new Turn(parts));
  }

  /** To be called once the group has a log. */
  public void connect(RaftGroupId group, Log log) {
    Objects.requireNonNull(turns.get(group.toByteString())).log = log;
  }

  /** Forgets a group. */
  public void remove(RaftGroupId group) {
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
    Turn turn = turns.get(append.getServerRequest().getRaftGroupId().getId());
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
          return;
        }
        turn.lock.lock();
        try {
          // A dropped message is the last of its stream: the next is asked for behind this call.
          if (message instanceof StartLeaderElectionRequestProto) {
            super.onMessage(message);
          } else if (mayGoOn(message, call, turn)) {
            handOn(message, turn, Objects.requireNonNull(turn.log));
          }
        } finally {
          turn.lock.unlock();
        }
      }

      private void handOn(Q message, Turn turn, Log log) {
        if (message instanceof InstallSnapshotRequestProto part) {
          commitWhatIsHeld(part, log);
          SnapshotChunkProto chunk = part.getSnapshotChunk();
          turn.parts.beforePart(chunk.getRequestId(), part.getSerializedSize(), chunk.getDone());
          // First, so that the leader's members replace those of any truncated entry.
          Q checked = withoutOldMembers(message, log);
          turn.truncation = log.truncateConflict(part);
          // An installation drops the tasks that wait for the log's writer.
          if (!chunk.getDone() || mayGoOn(message, call, turn)) {
            super.onMessage(checked);
          }
        } else {
          AppendEntriesRequestProto append = (AppendEntriesRequestProto) message;
          long first = append.getEntries(0).getIndex();
          if (append.getSerializedSize() > SHORT_BYTES) {
            turn.longUpTo = first + append.getEntriesCount() - 1;
          }
          if (turn.idlePolls > 0 && log.appendsUnderWay() == 0) {
            turn.idlePolls = 0; // on a busy follower, each poll may meet another append
          }
          append(first, message, log);
        }
      }

      private void append(long first, Q message, Log log) {
        try {
          log.append(first, () -> super.onMessage(message));
        } catch (IllegalStateException e) {
          if (log.isAlive()) { // else the log is closed, and the stream ends with the server
            throw e;
          }
        }
      }
    };
  }

  /* Null for a message that waits for no turn, such as a heartbeat. */
  private @Nullable Turn turnOf(Object message) {
    RaftRpcRequestProto request = null;
    if (message instanceof AppendEntriesRequestProto append && append.getEntriesCount() > 0) {
      request = append.getServerRequest();
    } else if (message instanceof InstallSnapshotRequestProto part) {
      request = part.getServerRequest();
    } else if (message instanceof StartLeaderElectionRequestProto order) {
      request = order.getServerRequest();
    }
    return request == null ? null : turns.get(request.getRaftGroupId().getId());
  }

  /* Under the turn's lock: no entry of a later leader comes between this check and Ratis's work. */
  @SuppressWarnings("unchecked") // a part stays a part
  private static <Q> Q withoutOldMembers(Q message, Log current) {
    return message instanceof InstallSnapshotRequestProto part
            && decide(part, current) != FollowerRule.Checkpoint.INSTALL
        ? (Q) part.toBuilder().clearLastRaftConfigurationLogEntryProto().build()
        : message;
  }

  private static void commitWhatIsHeld(InstallSnapshotRequestProto part, Log current) {
    if (decide(part, current) == FollowerRule.Checkpoint.COMMIT_LOG) {
      current.commit(part.getSnapshotChunk().getTermIndex().getIndex());
    }
  }

  private static FollowerRule.Checkpoint decide(InstallSnapshotRequestProto part, Log log) {
    return FollowerRule.decide(
        part.getLeaderTerm(),
        log.term(),
        part.hasSnapshotChunk()
            && log.holds(TermIndex.valueOf(part.getSnapshotChunk().getTermIndex())));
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
      return append.getEntries(0).getIndex() <= current.lastIndex()
          && isUnderWay(lastRepeated(append, current), current);
    }
    return isUnderWay(current.lastIndex(), current); // a former leader may still be writing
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
