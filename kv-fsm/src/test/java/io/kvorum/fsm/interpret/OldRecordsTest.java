// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.interpret;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.KeyRange;
import io.kvorum.api.LogPosition;
import io.kvorum.api.Mutation;
import io.kvorum.api.RaftBatch;
import io.kvorum.api.StoreOptions;
import io.kvorum.api.SyncMode;
import io.kvorum.api.internal.lock.LeaseBatch;
import io.kvorum.api.internal.lock.LeaseStep;
import io.kvorum.fsm.wire.Command;
import io.kvorum.fsm.wire.Outcome;
import io.kvorum.fsm.wire.Request;
import io.kvorum.fsm.wire.TransactionId;
import io.kvorum.fsm.wire.TransactionRequest;
import io.kvorum.store.rocks.RocksMvccStore;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.PerfContext;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/**
 * Sessions, transactions, locks and commits of many past periods cost a later entry nothing. The
 * cost is RocksDB's own count of this thread's steps.
 */
@SuppressWarnings("NullAway.Init")
final class OldRecordsTest {

  private static final int ROUNDS = 300;
  private static final long LIFE_MILLIS = 2_000;
  private static final List<KeyRange> READ = List.of(KeyRange.prefix(bytes("read/")));

  @TempDir Path dir;
  private RocksMvccStore store;
  private RocksDB any;
  private long index;
  private long millis = 1_000_000;
  private int round;

  @BeforeEach
  void age() throws RocksDBException {
    store =
        RocksMvccStore.open(
            dir.resolve("store"), StoreOptions.defaults().withFsmSyncMode(SyncMode.NOSYNC));
    any = RocksDB.open(dir.resolve("any").toString()); // the counts belong to the thread
    apply(new Request.RaiseLevel(3));
    for (int i = 0; i < ROUNDS; i++) {
      leaveRecords();
      millis += InterpreterLimits.FINISHED_MILLIS + LIFE_MILLIS;
      apply(new Request.Clock(0));
    }
    apply(new Request.Watermark(store.lastCommitTs()));
  }

  @AfterEach
  void close() {
    store.close();
    any.close();
  }

  @Test
  void dueRecordsAndCommitRecordsAreFoundWithoutAStepOverOldOnes() {
    apply(new Request.OpenSession(LIFE_MILLIS));
    millis += 2 * LIFE_MILLIS;
    PerfContext counts = any.getPerfContext();
    counts.reset();

    apply(new Request.Clock(0));
    assertThat(RecordedCommit.oldest(store)).isEmpty();

    assertThat(StateReads.nextDue(store)).isEqualTo(Long.MAX_VALUE);
    assertThat(counts.getNextOnMemtableCount()).isLessThan(10);
  }

  @Test
  void anEntryStepsOverNoLocksOfFinishedTransactions() {
    assertThat(skippedByRound()).isLessThan(10);
  }

  private long skippedByRound() {
    PerfContext counts = any.getPerfContext();
    counts.reset();
    leaveRecords();
    return counts.getInternalDeleteSkippedCount();
  }

  private void leaveRecords() {
    round++;
    List<Mutation> put = List.of(Mutation.put(bytes("written/" + round), new byte[1]));
    TransactionId id = new TransactionId(1, round);
    TransactionRequest transaction =
        new TransactionRequest(LogTime.ofMillis(millis), put, List.of(), READ);
    assertThat(apply(new Request.OpenSession(LIFE_MILLIS))).isInstanceOf(Outcome.Committed.class);
    assertThat(apply(new Request.Prepare(id, transaction, LIFE_MILLIS)))
        .isInstanceOf(Outcome.Prepared.class);
    assertThat(apply(new Request.Write(List.of(Mutation.put(bytes("plain"), new byte[1])))))
        .isInstanceOf(Outcome.Committed.class);
    assertThat(apply(new Request.Commit(id))).isInstanceOf(Outcome.Committed.class);
    UUID lease = new UUID(1, round);
    LeaseStep acquire = new LeaseStep.Acquire(new UUID(2, round), "lock" + round, 1, "n", false, 0);
    apply(
        new Request.Lease(new LeaseBatch(lease, 1, 0, LIFE_MILLIS, "n", List.of(acquire), false)));
  }

  private Outcome apply(Request request) {
    LogPosition position = new LogPosition(1, ++index);
    try (RaftBatch batch = store.openRaftBatch()) {
      Command command = new Command(LogTime.ofMillis(++millis), List.of(request));
      Outcome outcome = new Interpreter(batch).interpret(position, command).get(0);
      batch.commit(position);
      return outcome;
    }
  }

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }
}
