// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.apply;

import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.LogPosition;
import io.kvorum.api.StoreCorruptException;
import io.kvorum.fsm.wire.Commands;
import io.kvorum.fsm.wire.Request;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * Carries out committed entries on a store that no running replica applies to, up to a commit
 * timestamp. The store then holds the state that the replicas had at that moment.
 */
public final class LogReplay implements AutoCloseable {

  private static final int BATCH_ENTRIES = 1_000;

  /**
   * An entry of the log.
   *
   * @param command as in the log; null if it holds none
   */
  public record Entry(LogPosition position, @Nullable ByteString command) {

    /** Converts an entry of Ratis. */
    public static Entry of(LogEntryProto entry) {
      return new Entry(
          new LogPosition(entry.getTerm(), entry.getIndex()),
          entry.hasStateMachineLogEntry() ? entry.getStateMachineLogEntry().getLogData() : null);
    }
  }

  private final CheckpointableStore store;
  private final long upTo;

  private LogPosition last;
  private @Nullable EntryBatch batch;
  private int entries;

  /**
   * @param upTo the last commit timestamp that is wanted, at or above that of the store
   */
  public LogReplay(CheckpointableStore store, long upTo) {
    this.store = store;
    this.upTo = upTo;
    this.last = store.appliedPosition();
  }

  /**
   * Carries out a fork as the next entry of a store, and has the fork leave out everything after a
   * timestamp that the store has passed already. Both are written together.
   */
  public static void forkAfter(
      CheckpointableStore store, long term, Request.BeginHistory fork, long parentTs) {
    LogPosition next = new LogPosition(term, store.appliedPosition().index() + 1);
    try (EntryBatch batch = new EntryBatch(store)) {
      ByteString command = Commands.of(fork);
      var _ = batch.carryOut(next, command, Commands.decode(command));
      batch.backdateFork(parentTs);
      batch.commit();
    }
  }

  /** The last entry that was carried out. */
  public LogPosition position() {
    return last;
  }

  /**
   * Carries out the next entry.
   *
   * @return false if the wanted timestamp is reached; then the entry counts as far as it lies
   *     before that
   * @throws StoreCorruptException if entries are missing before this one
   */
  public boolean add(Entry entry) {
    LogPosition next = entry.position();
    if (next.index() != last.index() + 1 || next.term() < last.term()) {
      throw new StoreCorruptException(
          "log entries are missing: the log continues at "
              + next
              + ", but the store has applied only up to "
              + last,
          null);
    }
    EntryBatch open = batch;
    if (open == null) {
      open = new EntryBatch(store);
      batch = open;
    }
    ByteString command = entry.command();
    if (command == null) {
      var _ = open.carryOut(next, null, null);
    } else if (!open.carryOut(next, command, upTo)) {
      return false;
    }
    last = next;
    if (++entries >= BATCH_ENTRIES || open.isFull()) {
      commit();
    }
    return true;
  }

  private void commit() {
    EntryBatch open = batch;
    batch = null;
    entries = 0;
    if (open != null) {
      try (open) {
        open.commit();
      }
    }
  }

  /** Writes the applied entries that are not written yet. */
  public void finish() {
    commit();
  }

  /** Drops the entries that were not written. */
  @Override
  public void close() {
    EntryBatch open = batch;
    batch = null;
    if (open != null) {
      open.close();
    }
  }
}
