// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.interpret;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.KeyRange;
import io.kvorum.api.LogPosition;
import io.kvorum.api.Mutation;
import io.kvorum.api.RaftBatch;
import io.kvorum.fsm.StoreKind;
import io.kvorum.fsm.wire.Command;
import io.kvorum.fsm.wire.Request;
import java.io.ByteArrayInputStream;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.PerfContext;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/** A replica does not read back what it has just written. Each request commits at the next time. */
final class RecentCommitsTest {

  @TempDir Path dir;
  private CheckpointableStore store;

  @BeforeEach
  void open() {
    store = StoreKind.ROCKS.open(dir.resolve("store"));
  }

  @AfterEach
  void close() {
    store.close();
  }

  @Test
  void recentCommitsAndRareRecordsComeFromMemory() throws RocksDBException {
    put(0, 1);
    assertThat(commitsAbove(0)).containsExactly(1L);
    assertThat(Lineage.of(store).histories()).isEmpty();
    try (RocksDB any = RocksDB.open(dir.resolve("any").toString())) {
      PerfContext counts = any.getPerfContext(); // belongs to the thread
      for (long ts = 2; ts < 10; ts++) {
        put((int) ts, 1);
        counts.reset();

        assertThat(commitsAbove(ts - 1)).containsExactly(ts);
        assertThat(RecordedCommit.provesNoChange(store, 1, ts, change -> false)).isTrue();
        assertThat(StateReads.twoPhases(store).prepared()).isZero();
        assertThat(Lineage.of(store).histories()).isEmpty();

        assertThat(counts.getFromMemtableCount() + counts.getSeekOnMemtableCount()).isZero();
      }
      assertThat(store.scanRecords(RecordKeys.all(RecordKeys.COMMITS), 1)).hasSize(1);
      assertThat(counts.getSeekOnMemtableCount()).as("the control").isPositive();
    }
  }

  @Test
  void memoryFollowsADiscardedBatchAnInstallARestoreAndTheWatermark() {
    put(1, 1);
    put(2, 1);
    var _ = store.checkpoint(dir.resolve("copy"));
    byte[] content = StoreKind.contentOf(store);
    assertThat(commitsAbove(0)).containsExactly(1L, 2L);

    try (RaftBatch batch = store.openRaftBatch()) {
      new Interpreter(batch).interpret(next(), new Command(0, List.of(write(3, 1))));
    }
    assertThat(commitsAbove(0)).containsExactly(1L, 2L);

    put(3, 1);
    store.installCheckpoint(dir.resolve("copy"));
    assertThat(commitsAbove(0)).containsExactly(1L, 2L);

    put(3, 1);
    assertThat(commitsAbove(0)).containsExactly(1L, 2L, 3L);
    store.restore(new ByteArrayInputStream(content));
    assertThat(commitsAbove(0)).containsExactly(1L, 2L);

    apply(new Request.Watermark(1));
    assertThat(commitsAbove(0)).containsExactly(2L);
    assertThat(RecordedCommit.provesNoChange(store, 0, 2, change -> false)).isFalse();
    assertThat(RecordedCommit.provesNoChange(store, 1, 2, change -> false)).isTrue();
  }

  @Test
  void aProofCountsOnlyTheCommitsBetweenItsTimestampsAndNeedsAllOfThem() {
    apply(write(1, 1), write(2, 1), write(3, 1));

    for (int key = 1; key <= 3; key++) {
      assertThat(isUnwritten(key, 1, 2)).isEqualTo(key != 2);
    }
    assertThat(isUnwritten(9, 1, 3)).isTrue();
    assertThat(isUnwritten(9, 1, 4)).as("not reached").isFalse();
  }

  @Test
  void aProofReadsPageByPageWhatMemoryHasEvicted() {
    assertThat(commitsAbove(0)).isEmpty();
    for (int commit = 0; commit < 8; commit++) {
      put(1_000 * commit, 1_000);
    }

    assertThat(isUnwritten(-1, 0, 8)).isTrue();
    for (int commit = 0; commit < 8; commit++) {
      assertThat(isUnwritten(1_000 * commit, 0, 8)).isFalse();
    }
  }

  @Test
  void aLargeCommitEndsAProofUnreadButAWatchGetsIt() {
    put(0, 1);
    put(1, 20_000);
    assertThat(isUnwritten(-1, 0, 1)).isTrue();
    ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();

    long before = threads.getCurrentThreadAllocatedBytes();
    boolean isProved = isUnwritten(-1, 0, 2);
    long allocated = threads.getCurrentThreadAllocatedBytes() - before;

    assertThat(isProved).isFalse();
    assertThat(allocated).isLessThan(200_000);
    assertThat(commitsAbove(0)).containsExactly(1L);
    assertThat(RecordedCommit.above(store, 1, 16).commits().get(0).changes()).hasSize(20_000);
    RecordedCommit.Page ofOtherKeys =
        new CommitPages(store).above(1, 2, 16, KeyRange.all(), any -> false);
    assertThat(ofOtherKeys.commits()).isEmpty();
    assertThat(ofOtherKeys.readTo()).isEqualTo(2);
  }

  private boolean isUnwritten(int key, long from, long to) {
    return RecordedCommit.provesNoChange(
        store,
        from,
        to,
        change -> ByteBuffer.wrap(((RecordedCommit.Change.Put) change).key()).getInt() == key);
  }

  private List<Long> commitsAbove(long ts) {
    return RecordedCommit.above(store, ts, 16).commits().stream()
        .map(RecordedCommit::commitTs)
        .toList();
  }

  private void put(int first, int keys) {
    apply(write(first, keys));
  }

  private static Request write(int first, int keys) {
    return new Request.Write(
        IntStream.range(first, first + keys)
            .<Mutation>mapToObj(
                key -> Mutation.put(ByteBuffer.allocate(60).putInt(key).array(), new byte[1]))
            .toList());
  }

  private void apply(Request... requests) {
    LogPosition position = next();
    try (RaftBatch batch = store.openRaftBatch()) {
      new Interpreter(batch).interpret(position, new Command(0, List.of(requests)));
      batch.commit(position);
    }
  }

  private LogPosition next() {
    return new LogPosition(1, store.appliedPosition().index() + 1);
  }
}
