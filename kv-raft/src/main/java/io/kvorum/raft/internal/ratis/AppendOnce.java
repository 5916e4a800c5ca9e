// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.ratis;

import io.kvorum.api.UnavailableException;
import io.kvorum.fsm.ProposalGate;
import io.kvorum.raft.internal.group.raft.RaftGroup;
import io.kvorum.raft.internal.net.protocol.NotLeaderHereException;
import io.kvorum.raft.internal.runtime.CompletionCause;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/**
 * Lets a leader append at most one entry at each index. Ratis hands an entry to the log's writer
 * before it counts the entry. After an error between the two, the next entry would get the same
 * index: the followers would hold that entry, and the leader's file the first one.
 *
 * <p>Commands pass a gate. Ratis's own entries for a membership change pass none, so this class
 * keeps the two kinds apart: Ratis may append the change only if the last command was counted, and
 * the gate then stays closed until the change has ended without an error. Writes wait meanwhile.
 *
 * <p>If the JVM allows it, this class checks each entry in the writer's queue instead, and writes
 * need not wait. Thread-safe.
 */
final class AppendOnce {

  private static final String INTERRUPTED =
      "this leader's last log append was interrupted by an error";
  private static final long NONE = -1;

  private final RaftServer.Division division;

  private volatile boolean seesQueue;

  // Guarded by this.
  private long passedTerm = NONE;
  private long passedIndex = NONE; // of the last command at the gate
  private long closedTerm = NONE; // in which the gate is closed for a membership change
  private boolean isChanging; // stays set after an error

  // Guarded by the write lock of the log.
  private long queuedIndex = NONE; // of the last entry in the writer's queue

  AppendOnce(RaftServer.Division division) {
    this.division = division;
  }

  /** To be called once the log is open. */
  void watchWriter() {
    RatisInternals.writerOf(division.getRaftLog())
        .ifPresent(writer -> {
          writer.beforeQueuingEntry(this::queue);
          seesQueue = true;
        });
  }

  /** Runs one membership change at a time, during which {@link #admitChange} closes the gate. */
  <T> CompletableFuture<T> duringChange(Supplier<CompletableFuture<T>> change) {
    if (seesQueue) {
      return change.get();
    }
    synchronized (this) {
      if (isChanging) {
        return CompletableFuture.failedFuture(
            new UnavailableException(RaftGroup.CHANGE_UNDER_WAY, null));
      }
      isChanging = true;
    }
    return change
        .get()
        .whenComplete((result, failure) -> {
          if (failure == null || !(CompletionCause.of(failure) instanceof Error)) {
            endChange();
          }
        });
  }

  private synchronized void endChange() {
    isChanging = false;
    closedTerm = NONE;
  }

  /**
   * To be called before Ratis is enabled to append a membership change. May wait for an append.
   *
   * @throws NotLeaderHereException if the last append was interrupted
   */
  void admitChange() {
    if (seesQueue) {
      return;
    }
    synchronized (division) { // a leader appends under this monitor
      long term = division.getInfo().getCurrentTerm();
      long index = division.getRaftLog().getNextIndex();
      synchronized (this) {
        checkCounted(term, index);
        closedTerm = isChanging ? term : NONE;
      }
    }
  }

  /** The same command, which is refused unless the log has grown by the entry before it. */
  ProposalGate around(ProposalGate command) {
    return new ProposalGate() {
      @Override
      public void pass() {
        takeNextIndex();
        command.pass();
      }

      @Override
      public ByteString getContent() {
        return command.getContent();
      }

      @Override
      public long clockHint() {
        return command.clockHint();
      }

      @Override
      public void committed(long loggedNanos) {
        command.committed(loggedNanos);
      }

      @Override
      public String toString() {
        return command.toString();
      }
    };
  }

  private synchronized void takeNextIndex() {
    long term = division.getInfo().getCurrentTerm();
    long index = division.getRaftLog().getNextIndex();
    checkCounted(term, index);
    if (term == closedTerm) {
      throw new NotLeaderHereException("a membership change is in progress");
    }
    passedTerm = term;
    passedIndex = index;
  }

  private void checkCounted(long term, long nextIndex) {
    if (nextIndex == queuedIndex || (term == passedTerm && nextIndex == passedIndex)) {
      throw new NotLeaderHereException(INTERRUPTED);
    }
  }

  /* A follower replaces entries. After an exception from here Ratis would still count the entry. */
  private void queue() {
    long index = division.getRaftLog().getNextIndex();
    if (index == queuedIndex && division.getInfo().isLeader()) {
      throw new InternalError(INTERRUPTED);
    }
    queuedIndex = index;
  }
}
