// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.steps;

import io.kvorum.raft.KvNode;
import io.kvorum.testkit.powerloss.LiveRecord;
import io.kvorum.testkit.steps.Case.Fault;
import io.kvorum.testkit.wire.Message;
import io.kvorum.testkit.wire.Message.Connection;
import io.kvorum.testkit.wire.Message.Lane;
import io.kvorum.testkit.wire.Network;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.ToIntFunction;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.jspecify.annotations.Nullable;

/** Waits for the step of a {@link Case}, and strikes its victim there. Thread-safe. */
final class Saboteur implements Network.Rules {
  /*
   * Implementation notes. The record of the files is read before each message passes. So a fault at
   * a durable write takes effect before anybody hears of what followed that write, and the crash
   * state is built for that very moment. The victim's threads go on until it is closed, unheard.
   */

  static final Executor POOL = Executors.newCachedThreadPool();

  /* The same request to other replicas waits so long, so that the step is the first of its kind. */
  private static final long HEAD_START_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /* An answer that is a step waits so long, so that a read falls between it and the next step. */
  private static final long READ_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  private final Case plan;
  private final LiveRecord record;
  private final Onlooker onlooker;
  private final ToIntFunction<String> moments;
  private final Runnable read;
  private final Network network = new Network(this);
  private final Set<String> down = ConcurrentHashMap.newKeySet();
  private final Set<String> refusing =
      ConcurrentHashMap.newKeySet(); // down, and their hosts say so

  private volatile @Nullable Steps steps;
  private volatile @Nullable String candidate = "n1"; // until the fault, no other is heard
  private volatile @Nullable String deposed;
  private volatile @Nullable String cut;
  private volatile Set<String> apart = Set.of();
  private volatile @Nullable Connection stalled;
  private volatile boolean isArmed;
  private volatile boolean hasStruck;
  private volatile boolean hasEnded;
  private volatile long struckNanos;
  private volatile int crashMoment;

  /**
   * @param moments tells the present moment of a replica's disk
   * @param read reads by lease, without waiting
   */
  Saboteur(
      Case plan,
      LiveRecord record,
      Onlooker onlooker,
      ToIntFunction<String> moments,
      Runnable read) {
    this.read = read;
    this.plan = plan;
    this.record = record;
    this.onlooker = onlooker;
    this.moments = moments;
  }

  // ---- the script ----------------------------------------------------------------------------

  /** Connects a node that is about to start. */
  void comesUp(String id, KvNode.Builder node) {
    network.reset(connection -> connection.joins(id));
    refusing.remove(id);
    down.remove(id);
    network.connect(id, node);
  }

  void goesDown(String id) {
    down.add(id);
    refusing.add(id);
  }

  boolean isUp(String id) {
    return !down.contains(id);
  }

  void onlyCandidate(@Nullable String id) {
    candidate = id;
  }

  /** Stalls the Raft connections of a leader, and all that it has with n2. */
  void stallRaftOf(String id) {
    deposed = id;
  }

  /** Cuts these replicas off from the others. What an earlier partition has held is lost. */
  void partition(Set<String> side) {
    network.reset(this::crossesPartition);
    apart = side;
  }

  private boolean crossesPartition(Connection connection) {
    Set<String> side = apart;
    return side.contains(connection.caller()) != side.contains(connection.callee());
  }

  /** Watches the steps from now on. */
  void arm(long firstIndex) {
    record.catchUp();
    isArmed = true;
    steps =
        new Steps(
            firstIndex, plan.procedure() == Procedure.WRITE || plan.procedure() == Procedure.TAIL);
  }

  /** Strikes no more, and returns the steps that it has seen. */
  synchronized List<String> disarm() {
    isArmed = false;
    candidate = null;
    return Objects.requireNonNull(steps).seen();
  }

  boolean hasStruck() {
    return hasStruck;
  }

  Duration sinceStrike() {
    return Duration.ofNanos(System.nanoTime() - struckNanos);
  }

  int crashMoment() {
    return crashMoment;
  }

  /** Sets of replicas. The group must go on if it has a majority without each of these sets. */
  List<Set<String>> harmed() {
    Connection one = stalled;
    return (one == null ? Stream.of(plan.victim()) : Stream.of(one.caller(), one.callee()))
        .<Set<String>>map(id -> new HashSet<>(List.of(id, Objects.requireNonNullElse(deposed, id))))
        .toList();
  }

  /** Ends cuts and stalls. A cut has broken its connections. */
  void heal() {
    String isolated = cut;
    if (isolated != null) {
      network.reset(connection -> connection.joins(isolated));
    }
    cut = null;
    stalled = null;
    deposed = null;
  }

  /** To be called every few milliseconds. */
  void look() {
    record.catchUp();
    if (!refusing.isEmpty()) {
      network.reset(one -> refusing.contains(one.caller()) || refusing.contains(one.callee()));
    }
    network.look();
  }

  /** Lets all nodes close without a wait. */
  void end() {
    steps = null;
    hasEnded = true;
    network.reset(connection -> true);
  }

  // ---- the steps -----------------------------------------------------------------------------

  LiveRecord.Listener listenerOf(String replica) {
    return new LiveRecord.Listener() {
      @Override
      public void written(String path, byte[] bytes) {
        Steps now = steps;
        if (now != null && isUp(replica)) {
          now.written(replica, path, bytes);
        }
      }

      @Override
      public void synced(String path) {
        Steps now = steps;
        if (now != null && isUp(replica)) {
          var _ = strikeAt(now.synced(replica, path.replaceFirst("data/", "")), null);
        }
      }
    };
  }

  @Override
  public BooleanSupplier sent(Message message) {
    record.catchUp();
    Steps now = steps;
    if (now == null || !isOpen(message)) {
      return () -> isOpen(message);
    }
    boolean reads = message.isAnswer() && now.subject(message.request()) != null;
    if (reads) {
      POOL.execute(read);
    }
    String subject = message.isAnswer() ? null : now.subject(message.body());
    if (strikeAt(now.of(message), message.connection())) {
      // It has left its sender. Only its receiver or its connection can still lose it.
      return plan.fault() != Fault.STALL && message.from().equals(plan.victim())
          ? () -> true
          : () -> isOpen(message);
    }
    boolean waits =
        subject != null
            && !hasStruck
            && plan.step().contains(" " + subject)
            && !plan.step().startsWith(message.to());
    long due = System.nanoTime() + (waits ? HEAD_START_NANOS : reads ? READ_NANOS : 0);
    return () -> System.nanoTime() - due >= 0 && isOpen(message);
  }

  @Override
  public void arrives(Message message) {
    onlooker.hears(message);
  }

  @Override
  public boolean refuses(Message request) {
    if (hasEnded || !isUp(request.from()) || refusing.contains(request.to())) {
      return true;
    }
    String only = candidate;
    return request.body() instanceof RequestVoteRequestProto vote
        && vote.getPreVote()
        && !(hasStruck || only == null || only.equals(request.from()));
  }

  private boolean isOpen(Message message) {
    Connection connection = message.connection();
    String isolated = cut;
    String old = deposed;
    return isUp(connection.caller())
        && isUp(connection.callee())
        && !(isolated != null && connection.joins(isolated))
        && !crossesPartition(connection)
        && !connection.equals(stalled)
        && !(old != null
            && connection.joins(old)
            && (connection.lane() != Lane.CALLS || connection.joins("n2")));
  }

  private synchronized boolean strikeAt(@Nullable String step, @Nullable Connection carrier) {
    if (!isArmed || hasStruck || !plan.step().equals(step)) {
      return false;
    }
    String victim = plan.victim();
    switch (plan.fault()) {
      case NONE -> throw new IllegalStateException("no step has an empty name");
      case RESTART -> goesDown(victim);
      case POWER -> down.add(victim);
      case CUT -> cut = victim;
      case STALL -> stalled = carrier != null && carrier.joins(victim) ? carrier : lineOf(victim);
    }
    crashMoment = moments.applyAsInt(victim);
    struckNanos = System.nanoTime();
    hasStruck = true;
    return true;
  }

  /* The connection that carries the leader's entries to the victim, or the victim's to another. */
  private Connection lineOf(String victim) {
    String leader = Objects.requireNonNull(onlooker.leader());
    return new Connection(
        leader, leader.equals(victim) ? (victim.equals("n2") ? "n1" : "n2") : victim, Lane.RAFT);
  }
}
