// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.health;

import io.kvorum.api.DiskFullException;
import io.kvorum.api.OverloadedException;
import io.kvorum.fsm.checkpoint.Checkpointer;
import io.kvorum.fsm.wire.Commands;
import io.kvorum.fsm.wire.Reply;
import io.kvorum.fsm.wire.Request;
import io.kvorum.raft.internal.group.health.Health;
import io.kvorum.raft.internal.group.health.ProgressCheck;
import io.kvorum.raft.internal.group.health.ProgressCheck.Work;
import io.kvorum.raft.internal.group.maintenance.OutageGate;
import io.kvorum.raft.internal.group.raft.RaftGroup;
import io.kvorum.raft.internal.group.read.AppliedWaiters;
import io.kvorum.raft.internal.group.read.ReadIndexes;
import io.kvorum.raft.internal.group.read.ReadTimestamps;
import io.kvorum.raft.internal.group.write.WritePipeline;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.node.membership.Leadership;
import io.kvorum.raft.internal.node.resources.NodeContext;
import io.kvorum.raft.internal.runtime.CompletionCause;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.io.IOException;
import java.time.Duration;
import java.util.EnumSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;

/**
 * Observes and tries the work of a replica, for its {@link ProgressCheck} and its self-test. Both
 * blame the replica only while it {@linkplain #hasSoundMajority has a sound majority}.
 */
public final class ReplicaProbe implements ProgressCheck.Group {

  private static final Duration TIMEOUT = Duration.ofMinutes(1);
  private static final Request EMPTY = new Request.Clock(0);

  private final Subject replica;
  private final Checkpointer checkpointer;
  private final AppliedWaiters waiters;
  private final RaftGroup server;
  private final WritePipeline pipeline;
  private final ReadIndexes reads;
  private final OutageGate log;
  private final Scheduler scheduler;
  private final CatchUpProgress catchUp;
  private long sampledIndex; // one sample at a time
  private volatile long dueIndex = -1; // the last entry known at the previous self-test

  public ReplicaProbe(
      Subject replica,
      Checkpointer checkpointer,
      AppliedWaiters waiters,
      WritePipeline pipeline,
      ReadIndexes reads,
      OutageGate log) {
    this.replica = replica;
    this.checkpointer = checkpointer;
    this.waiters = waiters;
    this.server = replica.server();
    this.pipeline = pipeline;
    this.reads = reads;
    this.log = log;
    this.scheduler = pipeline.scheduler();
    this.catchUp = new CatchUpProgress(scheduler);
  }

  /** Writes, reads and applies. A replica that is not expected to serve passes at once. */
  public CompletableFuture<?> selfTest() {
    return replica.isExpectedToServe()
        ? write()
            .thenCompose(reply -> reads.find(deadline(), true, true))
            .thenCompose(index -> replica.readTimestamps().catchUp(deadline()))
        : CompletableFuture.completedFuture(null);
  }

  /** Whether a cause outside this process could fail the self-test now. */
  public CompletableFuture<Boolean> isExcused() {
    if (!replica.isExpectedToServe()) {
      return CompletableFuture.completedFuture(false);
    }
    return isCatchingUp() || waitsForReplication()
        ? CompletableFuture.completedFuture(true)
        : hasSoundMajority().thenApply(isSound -> !isSound);
  }

  /* Entries and checkpoints have connections of their own, which can fail while calls pass. */
  private boolean waitsForReplication() {
    if (!server.isAlive() || server.others().isEmpty()) {
      return false;
    }
    long last = server.lastIndex();
    long committed = server.highestCommit();
    boolean waits = last != committed && Math.min(last, committed) < dueIndex;
    dueIndex = Math.max(last, committed);
    return waits;
  }

  private boolean isCatchingUp() {
    long applied = waiters.applied().index();
    return catchUp.sample(
        checkpointer.receivedParts(), applied, server.highestCommit(), checkpointer.isInstalling());
  }

  @Override
  public boolean isLed() {
    return replica.isExpectedToServe() && server.isAlive() && server.leader().isPresent();
  }

  @Override
  public boolean leads() {
    return server.isElected();
  }

  /* A follower that does not apply its log has not caught up, which CaughtUp reports. */
  @Override
  public Set<Work> sample() {
    Set<Work> standing = EnumSet.noneOf(Work.class);
    long applied = waiters.applied().index();
    if (applied == sampledIndex && leads() && applied < server.lastIndex()) {
      standing.add(Work.LOG);
    }
    sampledIndex = applied;
    if (pipeline.unanswered().isUnmet()) {
      standing.add(Work.WRITES);
    }
    if (reads.unanswered().isUnmet()) {
      standing.add(Work.READS);
    }
    return standing;
  }

  @Override
  public void excuse() {
    pipeline.unanswered().answered();
    reads.unanswered().answered();
  }

  /* The only voter needs nobody to be elected, so a missing leader is its own fault. */
  @Override
  public CompletableFuture<Boolean> hasSoundMajority() {
    Set<String> others = server.voters().besides(server.self());
    String leader = others.isEmpty() ? server.self() : server.leader().orElse(null);
    if (leader == null || waitsForIo(replica.health().nodeStatus())) {
      return CompletableFuture.completedFuture(false);
    }
    return replica
        .leadership()
        .nodeStatuses(others, server.electionMinMillis())
        .thenApply(statuses -> {
          Set<String> sound = new TreeSet<>(Set.of(server.self()));
          statuses.forEach((id, status) -> {
            if (!waitsForIo(status) && status.behind().isEmpty()) {
              sound.add(id);
            }
          });
          return sound.contains(leader) && server.voters().isMajority(sound);
        });
  }

  private boolean waitsForIo(PeerAnswer.NodeStatus node) {
    return node.status().getIsSending()
        || node.status().getDiskWaitMillis()
            >= ProgressCheck.period(server.electionMaxMillis()).toMillis() / 2;
  }

  @Override
  public void probe(Work work) {
    var _ = work == Work.READS ? reads.find(deadline(), true, false) : write();
  }

  /* A full disk, or the load of another group, says nothing against this replica. */
  private CompletableFuture<Reply> write() {
    return CompletableFuture.completedFuture(Commands.request(EMPTY))
        .thenCompose(request ->
            pipeline.write(request, WritePipeline.Condition.NONE, true, null, deadline()).reply())
        .exceptionallyCompose(error -> {
          Throwable cause = CompletionCause.of(error);
          return cause instanceof OverloadedException || cause instanceof DiskFullException
              ? replica.urgently(EMPTY, deadline())
              : CompletableFuture.failedFuture(cause);
        })
        .thenApply(reply -> {
          pipeline.unanswered().answered();
          return reply;
        });
  }

  @Override
  public CompletableFuture<?> overtake() {
    return leads() ? log.propose(EMPTY) : replica.urgently(EMPTY, deadline());
  }

  /* A transfer needs a follower with the whole log. A later term needs nobody. */
  @Override
  public void stepDown() {
    if (server.others().isEmpty()) {
      return;
    }
    long next = server.term() + 1;
    replica
        .context()
        .threads()
        .background()
        .execute(() -> {
          try {
            server.voter().enterTerm(next);
          } catch (IOException e) { // the replica is closing, or stops for its disk
            scheduler.reportStep(e);
          }
        });
  }

  private Deadline deadline() {
    return scheduler.deadline(TIMEOUT);
  }

  /** The replica that is probed. */
  public interface Subject {
    RaftGroup server();

    NodeContext context();

    Health health();

    Leadership leadership();

    ReadTimestamps readTimestamps();

    CompletableFuture<Reply> urgently(Request request, Deadline deadline);

    /** False while it has failed, closes, or waits for its first data. */
    boolean isExpectedToServe();
  }
}
