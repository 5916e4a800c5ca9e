// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.ratis;

import io.kvorum.raft.internal.group.rules.FollowerRule;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.LogProtoUtils;

/**
 * The only way from a leader's message into a replica. Ratis checks such a message under the
 * server's monitor, and changes log and members after it has released the monitor. Here both happen
 * in {@linkplain RatisElection#inOneStep one step}. Thread-safe.
 *
 * <ol>
 *   <li><b>F1.</b> A message whose term has passed changes neither the log nor the members.
 *   <li><b>F2.</b> The log is never truncated on a leader, or at a committed entry. The replica
 *       stops instead, before the log has changed, and stays stopped after a restart.
 *   <li><b>F3.</b> No step waits for the thread of a former role, which may need a step itself.
 *   <li><b>F4.</b> The election timer knows of new members before the step ends.
 * </ol>
 */
final class FollowerSteps implements AppendSequencer.Log {

  private static final long NONE = -1;
  private static final CompletableFuture<?> NO_TRUNCATION = CompletableFuture.completedFuture(null);

  private final RatisGroup group;
  private final RatisElection election;
  private final LogConfigurations configurations;

  private volatile long truncatedUpTo = NONE; // written in a step

  FollowerSteps(RatisGroup group) {
    this.group = group;
    this.election = group.election();
    this.configurations = new LogConfigurations(group.division(), election);
  }

  // ---- the steps -----------------------------------------------------------------------------

  @Override
  public void append(AppendEntriesRequestProto append, Consumer<AppendEntriesRequestProto> ratis) {
    long term = append.getLeaderTerm();
    inOneStep(() -> {
      if (hasPassed(term)) {
        ratis.accept(append.toBuilder().clearEntries().build()); // it answers with the later term
      } else if (append.getEntriesCount() == 0) {
        giveWayTo(term);
        ratis.accept(append);
      } else {
        admitTruncation(firstConflict(append), term);
        giveWayTo(term);
        configurations.keepAcross(append.getEntries(0).getIndex(), () -> ratis.accept(append));
        group.logChanged();
      }
    });
  }

  @Override
  public void install(
      InstallSnapshotRequestProto part,
      BiConsumer<InstallSnapshotRequestProto, CompletableFuture<?>> ratis) {
    long term = part.getLeaderTerm();
    TermIndex last = TermIndex.valueOf(part.getSnapshotChunk().getTermIndex());
    inOneStep(() -> {
      if (hasPassed(term) || !part.hasSnapshotChunk()) {
        ratis.accept(withoutMembers(part), NO_TRUNCATION);
        return;
      }
      long conflict = firstConflict(part, last);
      admitTruncation(conflict, term);
      giveWayTo(term);
      if (FollowerRule.needsCheckpoint(last.getIndex(), group.commitIndex(), holds(last))) {
        ratis.accept(part, conflict == NONE ? NO_TRUNCATION : group.log().truncate(conflict));
      } else {
        group.commit(last.getIndex()); // Ratis then answers that it is installed
        ratis.accept(lacksMembersOf(part, last) ? part : withoutMembers(part), NO_TRUNCATION);
      }
      group.logChanged();
    });
  }

  @Override
  public boolean stand(Runnable ratis) {
    return election.inOneStep(() -> {
      boolean stands = election.hasEnded() && group.voters().current().contains(group.self());
      if (stands) {
        ratis.run();
      }
      return stands;
    });
  }

  private interface Step {
    void run() throws IOException;
  }

  private void inOneStep(Step step) {
    try {
      var _ =
          election.inOneStep(() -> {
            step.run();
            return true;
          });
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /* If so, the answer reveals the present term, so that term is made durable. */
  private boolean hasPassed(long term) throws IOException {
    boolean hasPassed = term < term();
    if (hasPassed) {
      group.syncTerm();
    }
    return hasPassed;
  }

  /* Ratis would change the role too, and then wait for the thread of the old one. */
  private void giveWayTo(long term) {
    if (!group.division().getInfo().isFollower() && !leadsIn(term)) {
      election.follow(term(), "a leader of term " + term);
    }
  }

  private boolean leadsIn(long term) {
    return group.isElected() && term() == term;
  }

  /* A crash can come between an installation and its members. Then no entry will bring them. */
  private boolean lacksMembersOf(InstallSnapshotRequestProto part, TermIndex last) {
    return !holds(last)
        && part.getLastRaftConfigurationLogEntryProto().getIndex()
            > group.division().getRaftConf().getLogEntryIndex();
  }

  /* Ratis takes the members also from a part that it refuses, or does not need. */
  private static InstallSnapshotRequestProto withoutMembers(InstallSnapshotRequestProto part) {
    return part.toBuilder().clearLastRaftConfigurationLogEntryProto().build();
  }

  // ---- truncations ---------------------------------------------------------------------------

  private void admitTruncation(long index, long term) {
    if (index == NONE) {
      return;
    } else if (!FollowerRule.mayTruncate(index, group.commitIndex(), leadsIn(term))) {
      throw group.diverge(
          "replica "
              + group.self()
              + " has stopped to protect its Raft log: a leader of term "
              + term
              + " would replace the entry at index "
              + index
              + (leadsIn(term) ? ", but this replica leads that term" : ", which is committed here")
              + ". The other replicas may lack acknowledged writes that this one holds");
    }
    truncatedUpTo = Math.max(truncatedUpTo, lastIndex());
  }

  private long firstConflict(AppendEntriesRequestProto append) {
    long last = lastIndex();
    for (LogEntryProto entry : append.getEntriesList()) {
      if (entry.getIndex() > last) {
        break;
      } else if (conflictsWith(TermIndex.valueOf(entry))) {
        return entry.getIndex();
      }
    }
    return NONE;
  }

  /*
   * A log with another term at the checkpoint's index must go as a whole (figure 13 of the Raft
   * paper), and Ratis drops only the files that end within the checkpoint. The earlier entries stay
   * until the checkpoint is in place, because some of them may be committed. Ratis also stores the
   * part's members, and cannot start with others at their index.
   */
  private long firstConflict(InstallSnapshotRequestProto part, TermIndex last) throws IOException {
    if (holds(last)) {
      return NONE;
    }
    LogEntryProto members = part.getLastRaftConfigurationLogEntryProto();
    if (members.hasConfigurationEntry()
        && members.getIndex() > group.commitIndex()
        && members.getIndex() < last.getIndex()) {
      LogEntryProto own = group.log().get(members.getIndex());
      if (own != null
          && own.hasConfigurationEntry()
          && !LogProtoUtils.toRaftConfiguration(own)
              .equals(LogProtoUtils.toRaftConfiguration(members))) {
        return members.getIndex();
      }
    }
    return conflictsWith(last) ? last.getIndex() : NONE;
  }

  private boolean conflictsWith(TermIndex entry) {
    TermIndex own = group.log().getTermIndex(entry.getIndex());
    return own != null && !own.equals(entry);
  }

  // ---- the state -----------------------------------------------------------------------------

  @Override
  public long term() {
    return group.term();
  }

  @Override
  public long lastIndex() {
    return group.lastIndex();
  }

  @Override
  public long fsyncedIndex() {
    return group.fsyncedIndex();
  }

  @Override
  public long truncatedUpTo() {
    return truncatedUpTo;
  }

  @Override
  public boolean holds(TermIndex entry) {
    return group.log().contains(entry);
  }

  @Override
  public int appendsUnderWay() {
    return election.appendsUnderWay();
  }

  @Override
  public boolean isElectionEnding() {
    return group.division().getInfo().isFollower() && !election.hasEnded();
  }

  @Override
  public boolean follows(long term) {
    DivisionInfo info = group.division().getInfo();
    return group.isDurable(term)
        && info.getCurrentTerm() == term
        && info.isFollower()
        && info.isAlive()
        && info.getLeaderId() != null;
  }

  @Override
  public boolean isAlive() {
    return group.isAlive();
  }
}
