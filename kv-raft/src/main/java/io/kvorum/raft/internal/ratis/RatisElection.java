// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.ratis;

import java.io.IOException;
import java.lang.reflect.Field;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.util.LifeCycle;
import org.apache.ratis.util.Timestamp;
import org.jspecify.annotations.Nullable;

/**
 * The role, term, vote, configuration and election timer of a Ratis server, by reflection. All
 * names are looked up at once, so a replica does not start on a Ratis that is built otherwise.
 *
 * <p>The timer's methods are for any thread. The others run {@link #inOneStep}.
 */
final class RatisElection {

  private static final String PACKAGE = "org.apache.ratis.server.impl.";

  /* Ratis's timer does not fire while its count of appends under way is not 0. */
  private static final int HOLD = 1 << 30;

  private final RaftServer.Division server;
  private final Object state;
  private final AtomicReference<?> follower;
  private final AtomicReference<?> leader;
  private final AtomicReference<?> candidate;
  private final AtomicReference<?> transfer;
  private final Field replyOfTransfer;
  private final Field lockOfCandidate;
  private final Field appends;
  private final Field heard;
  private final Method startAsPeer;
  private final Method setRole;
  private final Method setFirstElection;
  private final Method changeToFollower;
  private final Method shouldSendShutdown;
  private final Method getLastEntry;
  private final Method getVotedFor;
  private final Method grantVote;
  private final Method persistMetadata;
  private final Method checkLeadership;
  private final Method setRaftConf;

  private volatile boolean isHeld; // written under this
  private volatile CompletableFuture<?> formerElection = CompletableFuture.completedFuture(null);

  RatisElection(RaftServer.Division server) throws IOException {
    this.server = server;
    try {
      Class<?> type = server.getClass();
      Class<?> timer = Class.forName(PACKAGE + "FollowerState", false, type.getClassLoader());
      Class<?> office = Class.forName(PACKAGE + "LeaderStateImpl", false, type.getClassLoader());
      Object role = RatisInternals.valueOf(server, "role");
      state = RatisInternals.valueOf(server, "state");
      follower = (AtomicReference<?>) RatisInternals.valueOf(role, "followerState");
      leader = (AtomicReference<?>) RatisInternals.valueOf(role, "leaderState");
      candidate = (AtomicReference<?>) RatisInternals.valueOf(role, "leaderElection");
      transfer =
          (AtomicReference<?>)
              RatisInternals.valueOf(
                  RatisInternals.valueOf(server, "transferLeadership"), "pending");
      replyOfTransfer =
          RatisInternals.field(
              Class.forName(
                  PACKAGE + "TransferLeadership$PendingRequest", false, type.getClassLoader()),
              "replyFuture");
      lockOfCandidate =
          RatisInternals.field(
              Class.forName(PACKAGE + "LeaderElection", false, type.getClassLoader()), "server");
      appends = RatisInternals.field(timer, "outstandingOp");
      heard = RatisInternals.field(timer, "lastRpcTime");
      startAsPeer = RatisInternals.method(type, "startAsPeer", RaftPeerRole.class);
      setRole = RatisInternals.method(type, "setRole", RaftPeerRole.class, Object.class);
      setFirstElection = RatisInternals.method(type, "setFirstElection", Object.class);
      changeToFollower =
          RatisInternals.method(
              type,
              "changeToFollower",
              long.class,
              boolean.class,
              boolean.class,
              Object.class,
              AtomicBoolean.class);
      shouldSendShutdown =
          RatisInternals.method(type, "shouldSendShutdown", RaftPeerId.class, TermIndex.class);
      getLastEntry = RatisInternals.method(state.getClass(), "getLastEntry");
      getVotedFor = RatisInternals.method(state.getClass(), "getVotedFor");
      grantVote = RatisInternals.method(state.getClass(), "grantVote", RaftPeerId.class);
      persistMetadata = RatisInternals.method(state.getClass(), "persistMetadata");
      checkLeadership = RatisInternals.method(office, "checkLeadership");
      setRaftConf = RatisInternals.method(state.getClass(), "setRaftConf", RaftConfiguration.class);
    } catch (ReflectiveOperationException | RuntimeException e) {
      throw new IOException(
          "the Ratis library on the class path is not the version that Kvorum was built with: " + e,
          e);
    }
  }

  // ---- the timer -----------------------------------------------------------------------------

  /** Keeps the follower from becoming a candidate, or allows it again. */
  synchronized void holdTimer(boolean hold) {
    isHeld = hold;
    updateTimer();
  }

  private synchronized void updateTimer() {
    boolean waits = isHeld || !hasEnded();
    Object timer = follower.get();
    if (timer != null) {
      int _ = appendsOf(timer).updateAndGet(count -> waits ? count | HOLD : count & ~HOLD);
    }
  }

  /**
   * Whether the thread of the last election that a step has closed is gone. Until then no other
   * election may begin: that thread may have won, and would make a leader of any candidate.
   */
  boolean hasEnded() {
    return formerElection.isDone();
  }

  boolean isTimerHeld() {
    return isHeld;
  }

  /** How many appends the follower has begun and not ended. */
  int appendsUnderWay() {
    Object timer = follower.get();
    return timer == null ? 0 : appendsOf(timer).get() & ~HOLD;
  }

  /** The time since the follower heard a leader or a candidate; very long in another role. */
  long silentMillis() {
    Object timer = follower.get();
    return timer == null ? Integer.MAX_VALUE : ((Timestamp) read(heard, timer)).elapsedTimeMs();
  }

  private AtomicInteger appendsOf(Object timer) {
    return (AtomicInteger) read(appends, timer);
  }

  /** Whether the leader is handing over. Any thread. */
  boolean isTransferring() {
    return transfer.get() != null;
  }

  /**
   * Forgets a transfer of leadership that has failed at once. Ratis keeps such a transfer, and
   * refuses all writes until the leader changes. Any thread.
   */
  void forgetFailedTransfer() {
    var _ =
        transfer.updateAndGet(pending ->
            pending != null && ((Future<?>) read(replyOfTransfer, pending)).isDone()
                ? null
                : pending);
  }

  // ---- role, term and vote -------------------------------------------------------------------

  /** Reads or changes role, term, vote, members or log. */
  interface Step<T, E extends Exception> {
    T run() throws E;
  }

  /**
   * Runs while the replica takes no other step. Ratis takes its own steps under the monitor of the
   * server, except that a candidate raises its term and counts its votes under a lock of its
   * election. So a step holds both. Steps do not nest.
   */
  @SuppressWarnings("ReferenceEquality")
  <T, E extends Exception> T inOneStep(Step<T, E> step) throws E {
    while (true) {
      Object first = lockOfElection();
      synchronized (first) { // in Ratis's order
        synchronized (server) {
          if (lockOfElection() == first) {
            return step.run();
          }
        }
      }
    }
  }

  /* A closed election writes nothing more: it was closed under its lock, or by its own thread. */
  private Object lockOfElection() {
    Object election = candidate.get();
    return election == null ? server : read(lockOfCandidate, election);
  }

  /** Makes a listener a follower, and likewise a server that waits to hear that it is a member. */
  void startAsFollower() {
    if (server.getInfo().getLifeCycleState() == LifeCycle.State.STARTING) {
      call(startAsPeer, server, RaftPeerRole.FOLLOWER);
    } else if (server.getInfo().isListener()) {
      call(
          setRole,
          server,
          RaftPeerRole.FOLLOWER,
          "a learner runs as a follower that starts no elections");
    }
  }

  /**
   * Becomes a follower in this term, in memory, and does not wait for the thread of the old role. A
   * follower keeps its timer, which counts its appends under way.
   */
  void follow(long term, String reason) {
    boolean stands = server.getInfo().isCandidate();
    Object ended = call(changeToFollower, server, term, false, false, reason, new AtomicBoolean());
    if (stands) {
      formerElection = (CompletableFuture<?>) Objects.requireNonNull(ended);
      var _ = formerElection.thenRun(this::updateTimer);
    }
    updateTimer();
  }

  /** Has a follower wait a whole election timeout from now on. */
  void restartTimer() {
    call(setFirstElection, server, "a candidate"); // ends the short timeouts of a start
    Object timer = follower.get();
    try {
      if (timer != null) { // else the server is closing
        heard.set(timer, Timestamp.currentTime());
      }
    } catch (IllegalAccessException e) {
      throw new IllegalStateException(e);
    }
  }

  /** Whether the leader still hears a majority. If not, it steps down. */
  boolean keepsLeadership() {
    Object office = leader.get();
    return office != null && Boolean.TRUE.equals(call(checkLeadership, office));
  }

  /** Whether this server leads, and has committed the removal of this candidate. Any thread. */
  boolean isRemoved(RaftPeerId candidate, TermIndex itsLastEntry) {
    return Boolean.TRUE.equals(call(shouldSendShutdown, server, candidate, itsLastEntry));
  }

  /** Of the log or the checkpoint; null if there is neither. Any thread. */
  @Nullable TermIndex lastEntry() {
    return (TermIndex) call(getLastEntry, state);
  }

  @Nullable RaftPeerId votedFor() {
    return (RaftPeerId) call(getVotedFor, state);
  }

  void grantVote(RaftPeerId candidate) {
    call(grantVote, state, candidate);
  }

  /** Writes the file {@code raft-meta}. Its name is not durable yet. */
  void writeTermAndVote() throws IOException {
    try {
      call(persistMetadata, state);
    } catch (IllegalStateException e) {
      throw e.getCause() instanceof IOException cause ? cause : new IOException(e);
    }
  }

  /** Adds a configuration to those that the server knows. The newest one counts. Any thread. */
  void setConfiguration(RaftConfiguration configuration) {
    call(setRaftConf, state, configuration);
  }

  private static Object read(Field field, Object owner) {
    try {
      return field.get(owner);
    } catch (IllegalAccessException e) {
      throw new IllegalStateException(e);
    }
  }

  private static @Nullable Object call(Method method, Object owner, Object... arguments) {
    try {
      return method.invoke(owner, arguments);
    } catch (IllegalAccessException e) {
      throw new IllegalStateException(e);
    } catch (InvocationTargetException e) {
      if (e.getCause() instanceof Error error) {
        throw error;
      }
      throw new IllegalStateException(
          "the call to the Ratis method " + method.getName() + " has failed", e.getCause());
    }
  }
}
