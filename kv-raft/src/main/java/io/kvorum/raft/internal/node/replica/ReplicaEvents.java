// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.replica;

import io.kvorum.api.LogPosition;
import io.kvorum.api.MvccStore;
import io.kvorum.api.StoreFailedException;
import io.kvorum.fsm.ReplicaListener;
import io.kvorum.fsm.interpret.ExpiredLease;
import io.kvorum.fsm.interpret.Span;
import io.kvorum.fsm.wire.Command;
import io.kvorum.fsm.wire.Outcome;
import io.kvorum.fsm.wire.Request;
import io.kvorum.raft.internal.group.health.Observation;
import io.kvorum.raft.internal.group.read.AppliedWaiters;
import io.kvorum.raft.internal.group.read.Timeline;
import io.kvorum.raft.internal.group.turns.Tail;
import io.kvorum.raft.internal.net.protocol.NodeProto.StatusProto;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.node.service.Caller;
import io.kvorum.raft.internal.node.service.Dispatcher;
import io.kvorum.raft.internal.runtime.LeaderSignal;
import io.kvorum.raft.internal.runtime.Lifecycle;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * Dispatches the state machine's events. This listener exists before the node does: until {@link
 * #connect} other replicas are told that this replica is starting.
 */
public final class ReplicaEvents implements ReplicaListener {

  private final MvccStore store;
  private final AppliedWaiters waiters;
  private final Lifecycle lifecycle;
  private final Runnable discardLog;
  private final Runnable noteHistory;
  private final Timeline timeline;
  private final Observation observation;
  private final LeaderSignal news;

  private volatile @Nullable Dispatcher service;
  private volatile @Nullable Supplier<Throwable> closeReason;
  private volatile @Nullable Runnable onFailure;
  private volatile @Nullable Runnable onLeader;
  private volatile @Nullable Tail tail;
  private volatile Runnable onRoutes = () -> {};
  private volatile Runnable onTerm = () -> {};
  private volatile Consumer<ExpiredLease> onExpiry = lease -> {};

  /**
   * @param discardLog removes the entries of the Raft log, which is not open
   * @param noteHistory run after entries were applied, before a read can see them
   */
  ReplicaEvents(
      MvccStore store,
      AppliedWaiters waiters,
      Lifecycle lifecycle,
      Runnable discardLog,
      Runnable noteHistory,
      Timeline timeline,
      Observation observation,
      LeaderSignal news) {
    this.store = store;
    this.waiters = waiters;
    this.lifecycle = lifecycle;
    this.discardLog = discardLog;
    this.noteHistory = noteHistory;
    this.timeline = timeline;
    this.observation = observation;
    this.news = news;
  }

  /**
   * Connects the node.
   *
   * @param whyClosed explains a close by Raft itself
   * @param whenFailed run once after a failure, from before or later
   * @param whenLeaderChanged run whenever this replica has found a leader; must not block
   * @param whenRoutesChanged run for each new catalog of routes; must not block
   */
  void connect(
      Dispatcher dispatcher,
      Supplier<Throwable> whyClosed,
      Runnable whenFailed,
      Runnable whenLeaderChanged,
      Runnable whenRoutesChanged) {
    onRoutes = whenRoutesChanged;
    onLeader = whenLeaderChanged;
    service = dispatcher;
    closeReason = whyClosed;
    onFailure = whenFailed;
    if (lifecycle.failure().isPresent()) {
      whenFailed.run();
    }
  }

  @Override
  public void applied(LogPosition position) {
    noteHistory.run();
    long termBefore = waiters.applied().term();
    waiters.advance(position, store.lastCommitTs());
    if (position.term() > termBefore) { // a new leader proposes nothing before that
      onTerm.run();
      news.announce();
    }
    Tail known = tail;
    if (known != null) {
      known.applied();
    }
  }

  /** Reports the log to a tail from now on. */
  void feed(Tail reader) {
    reader.followsLog();
    tail = reader;
  }

  @Override
  public void appended(long index, ByteString logData) {
    Tail known = tail;
    if (known != null) {
      known.appended(index, logData);
    }
  }

  @Override
  public void carriedOut(long index, Command command, List<Outcome> outcomes) {
    Tail known = tail;
    if (known != null) {
      known.carriedOut(index, command.requests(), outcomes);
    }
  }

  /* Every write of the group passes through its leader, also the writes of nodes that have no
   * replica. */
  @Override
  public void proposed(Command command) {
    if (!command.requests().stream().allMatch(ReplicaEvents::isOfLargeValue)) {
      lifecycle.seen();
    }
  }

  private static boolean isOfLargeValue(Request request) {
    return request instanceof Request.Once once
        ? isOfLargeValue(once.request())
        : request instanceof Request.UploadParts
            || request instanceof Request.ReplaceUpload
            || request instanceof Request.FinishUpload
            || request instanceof Request.AbortUpload;
  }

  @Override
  public void logFsynced(long nanos) {
    observation.fsyncs().add(nanos);
    observation.times().logFsynced(nanos);
  }

  @Override
  public void leaderChanged() {
    Tail known = tail;
    if (known != null) {
      known.clear();
    }
    observation.counts().leaderFound();
    news.announce();
    Runnable action = onLeader;
    if (action != null) {
      action.run();
    }
  }

  @Override
  public void leaderReady() {
    news.announce();
  }

  @Override
  public void routesChanged() {
    onRoutes.run();
  }

  /** Sets the action that follows the first applied entry of each term. */
  void watchTerms(Runnable watcher) {
    onTerm = watcher;
  }

  void watchLeases(Consumer<ExpiredLease> watcher) {
    onExpiry = watcher;
  }

  @Override
  public void leaseExpired(ExpiredLease lease) {
    onExpiry.accept(lease);
  }

  Timeline timeline() {
    return timeline;
  }

  @Override
  public void spanned(List<Span> spans) {
    try {
      timeline.add(spans, store.minRetainedTs());
    } catch (IOException e) {
      throw new StoreFailedException("cannot write the replica's file TIMELINE: " + e, e);
    }
  }

  @Override
  public void logIsSuperseded() {
    discardLog.run();
  }

  @Override
  public void failed(Throwable first) {
    broken(first);
  }

  /** Something of the node has failed; of several failures the first counts. */
  public void broken(Throwable first) {
    boolean isFirst = lifecycle.fail(first);
    Runnable action = onFailure;
    if (isFirst && action != null) {
      action.run();
    }
  }

  /** Only the owner may end a node unnoticed. */
  @Override
  public void closed() {
    Supplier<Throwable> why = closeReason;
    if (why != null && !lifecycle.isClosing() && lifecycle.failure().isEmpty()) {
      failed(why.get());
    }
  }

  /** Answers another replica; see {@link Dispatcher#answer}. */
  CompletableFuture<PeerAnswer> answer(PeerRequest request, Caller caller) {
    Dispatcher connected = service;
    if (connected == null) {
      return CompletableFuture.completedFuture(
          new PeerAnswer.Refused(StatusProto.Type.NOT_LEADER, "this replica is starting"));
    }
    return connected.answer(request, caller);
  }
}
