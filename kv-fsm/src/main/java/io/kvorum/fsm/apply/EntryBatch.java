// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.apply;

import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.LogPosition;
import io.kvorum.api.RaftBatch;
import io.kvorum.fsm.interpret.AppliedChecksum;
import io.kvorum.fsm.interpret.ExpiredLease;
import io.kvorum.fsm.interpret.Interpreter;
import io.kvorum.fsm.interpret.Lineage;
import io.kvorum.fsm.interpret.Span;
import io.kvorum.fsm.wire.Command;
import io.kvorum.fsm.wire.Commands;
import io.kvorum.fsm.wire.Outcome;
import java.util.List;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * Consecutive entries of a log on their way into the store, in one batch. No other class opens such
 * a batch: it may skip its fsync, because the log still has the entries.
 */
final class EntryBatch implements AutoCloseable {

  /** A short entry may touch long values, so a batch is full by the bytes that it holds as well. */
  private static final long FULL_BYTES = 32L * 1024 * 1024;

  /** Each key that a batch touches is compared with all its prefix deletes. */
  private static final int FULL_PREFIX_DELETES = 64;

  private final RaftBatch batch;
  private final Interpreter interpreter;
  private final AppliedChecksum checksum;
  private @Nullable LogPosition last;

  EntryBatch(CheckpointableStore store) {
    this.batch = store.openRaftBatch();
    try {
      this.interpreter = new Interpreter(batch);
      this.checksum = new AppliedChecksum(batch);
    } catch (RuntimeException | Error e) {
      batch.close();
      throw e;
    }
  }

  /** See {@link RaftBatch#prefetch}. */
  void prefetch(List<byte[]> keys) {
    batch.prefetch(keys);
  }

  /** Carries out an entry; null stands for an entry of Raft itself. */
  List<Outcome> carryOut(
      LogPosition position, @Nullable ByteString logData, @Nullable Command command) {
    last = position;
    List<Outcome> outcomes = command == null ? List.of() : interpreter.interpret(position, command);
    checksum.add(position, logData, command);
    return outcomes;
  }

  /**
   * Carries out an entry as far as it commits up to a timestamp.
   *
   * @return false if a part of the entry is left out
   */
  boolean carryOut(LogPosition position, ByteString logData, long upTo) {
    Command command = Commands.decode(logData);
    long before = batch.lastCommitTs();
    int done = interpreter.interpret(position, command, upTo).size();
    if (done > 0 || batch.lastCommitTs() != before) { // a lease may have ended
      last = position;
      checksum.add(position, logData, command);
    }
    return done == command.requests().size();
  }

  void backdateFork(long parentTs) {
    Lineage.backdateFork(batch, parentTs);
  }

  boolean hasChangedRoutes() {
    return interpreter.hasChangedRoutes();
  }

  /** See {@link Interpreter#beginsTerm}. */
  boolean beginsTerm(Command command) {
    return interpreter.beginsTerm(command);
  }

  List<Span> spans() {
    return interpreter.spans();
  }

  List<ExpiredLease> expiredLeases() {
    return interpreter.expiredLeases();
  }

  long checksum() {
    return checksum.value();
  }

  boolean isFull() {
    return batch.approximateBytes() >= FULL_BYTES
        || interpreter.hasErased() // what a batch replaces is collected only with its last commit
        || interpreter.prefixDeletes() >= FULL_PREFIX_DELETES;
  }

  long lastCommitTs() {
    return batch.lastCommitTs();
  }

  /** Writes the applied entries, with their checksum and the position of the last entry. */
  void commit() {
    if (last != null) {
      checksum.write();
      batch.commit(last);
    }
  }

  @Override
  public void close() {
    batch.close();
  }
}
