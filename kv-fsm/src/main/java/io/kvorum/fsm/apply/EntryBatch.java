// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.apply;

import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.LogPosition;
import io.kvorum.api.RaftBatch;
import io.kvorum.fsm.interpret.ExpiredLease;
import io.kvorum.fsm.interpret.FeatureLevel;
import io.kvorum.fsm.interpret.Interpreter;
import io.kvorum.fsm.interpret.Lineage;
import io.kvorum.fsm.wire.Command;
import io.kvorum.fsm.wire.Outcome;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Consecutive entries of a log on their way into the store, in one batch. No other class opens such
 * a batch: it may skip its fsync, because the log still has the entries.
 */
final class EntryBatch implements AutoCloseable {

  /** A short entry may touch long values, so a batch is full by the bytes that it holds as well. */
  private static final long FULL_BYTES = 32L * 1024 * 1024;

  private final RaftBatch batch;
  private final Interpreter interpreter;
  private @Nullable LogPosition last;

  EntryBatch(CheckpointableStore store) {
    this.batch = store.openRaftBatch();
    this.interpreter = new Interpreter(batch);
  }

  /** Carries out an entry; null stands for an entry of Raft itself. */
  List<Outcome> carryOut(LogPosition position, @Nullable Command command) {
    last = position;
    return command == null ? List.of() : interpreter.interpret(position, command);
  }

  /**
   * Carries out an entry as far as it commits up to a timestamp.
   *
   * @return false if a part of the entry is left out
   */
  boolean carryOut(LogPosition position, Command command, long upTo) {
    long before = batch.lastCommitTs();
    int done = interpreter.interpret(position, command, upTo).size();
    last = done == 0 && batch.lastCommitTs() == before ? last : position; // a lease may have ended
    return done == command.requests().size();
  }

  /** To be called after a restore, see {@link FeatureLevel}. */
  void keepOutFirstRelease() {
    FeatureLevel.keepOutFirstRelease(batch);
  }

  void backdateFork(long parentTs) {
    Lineage.backdateFork(batch, parentTs);
  }

  boolean hasChangedRoutes() {
    return interpreter.hasChangedRoutes();
  }

  List<ExpiredLease> expiredLeases() {
    return interpreter.expiredLeases();
  }

  boolean isFull() {
    return batch.approximateBytes() >= FULL_BYTES;
  }

  long lastCommitTs() {
    return batch.lastCommitTs();
  }

  /** Writes the applied entries, with the position of the last entry. */
  void commit() {
    if (last != null) {
      batch.commit(last);
    }
  }

  @Override
  public void close() {
    batch.close();
  }
}
