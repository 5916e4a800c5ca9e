// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.interpret;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.KeyRange;
import io.kvorum.api.LogPosition;
import io.kvorum.api.Mutation;
import io.kvorum.api.RaftBatch;
import io.kvorum.fsm.StoreKind;
import io.kvorum.fsm.wire.Command;
import io.kvorum.fsm.wire.Outcome;
import io.kvorum.fsm.wire.Request;
import io.kvorum.fsm.wire.TransactionId;
import io.kvorum.fsm.wire.TransactionRequest;
import java.nio.file.Path;
import java.util.ArrayList;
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
 * An entry costs the thread that applies it the same in a large store as in a small one. The cost
 * is RocksDB's own count of the records that this thread has touched; all are in the memtable.
 */
final class EntryCostTest {
  private static final byte[] DATA = bytes("b");
  private static final int KEYS = 1_000;

  /** An iterator looks at a neighbour, and a key may have its tombstone already or not. */
  private static final int SLACK = 20;

  @TempDir Path dir;

  private CheckpointableStore small;
  private CheckpointableStore large;
  private RocksDB any;
  private long index;

  @BeforeEach
  void open() throws RocksDBException {
    small = filled("small", KEYS);
    large = filled("large", 10 * KEYS);
    any = RocksDB.open(dir.resolve("any").toString()); // the counts belong to the thread
  }

  @AfterEach
  void close() {
    small.close();
    large.close();
    any.close();
  }

  @Test
  void commandsOfEveryKindBesideTheData() {
    int compared = 0;
    for (Command command : Universe.commands(3, 600)) {
      if (command.requests().stream().noneMatch(EntryCostTest::coversTheData)) {
        compare(command);
        compared++;
      }
    }
    assertThat(compared).isGreaterThan(300);
  }

  @Test
  void aPrefixDeleteOfTheDataAndWhatFollowsIt() {
    List<Mutation> put = List.of(Mutation.put(key(KEYS - 1), DATA));
    List<KeyRange> all = List.of(KeyRange.prefix(DATA));
    List<Request> requests =
        List.of(
            new Request.DeletePrefix(DATA, null),
            new Request.OnePhase(new TransactionRequest(2, put, List.of(), all)),
            new Request.Write(put),
            new Request.DeletePrefix(new byte[0], key(5)),
            new Request.Watermark(5));
    for (Request request : requests) {
      assertThat(compare(new Command(0, List.of(request))))
          .singleElement()
          .isInstanceOf(Outcome.Committed.class);
    }
  }

  @Test
  void finishedTransactionsCostTheOpenOnesNothing() {
    List<Long> costs = new ArrayList<>();
    for (int i = 0; i < 100; i++) {
      TransactionId id = new TransactionId(7, i + 1);
      TransactionRequest part =
          new TransactionRequest(
              small.lastCommitTs(),
              List.of(Mutation.put(bytes("w" + i), DATA)),
              List.of(key(i)),
              List.of(KeyRange.prefix(bytes("r"))));
      costs.add(costOf(new Request.Prepare(id, part, 0, List.of(8L))));

      any.getPerfContext().reset();
      assertThat(StateReads.prepared(small)).containsExactly(id);
      assertThat(StateReads.writersIn(small, KeyRange.all())).containsExactly(id);
      assertThat(StateReads.unsettled(small, 9)).containsExactly(id);
      assertThat(any.getPerfContext().getSeekOnMemtableCount() > 0).as("loads").isEqualTo(i == 0);

      costs.add(costOf(new Request.Commit(id), new Request.Settled(id)));
    }
    assertThat(costs.subList(costs.size() - 2, costs.size()))
        .allMatch(last -> last <= costs.get(0));
  }

  @Test
  void anUnchangedRangeIsWalkedOnlyWhileItsKeysAreCounted() {
    var _ = costOf(new Request.BeginHistory(new UUID(1, 1), 0, 0));
    var _ = costOf(new Request.RaiseLevel(Request.UNCOUNTED_RANGES_LEVEL - 1));
    assertThat(costOfACommitThatRead(KeyRange.of(key(0), key(100)))).isGreaterThan(100);

    var _ = costOf(new Request.RaiseLevel(Request.UNCOUNTED_RANGES_LEVEL));
    assertThat(costOfACommitThatRead(KeyRange.of(key(100), key(200)))).isLessThan(SLACK);
  }

  private long costOfACommitThatRead(KeyRange range) {
    List<Mutation> put = List.of(Mutation.put(bytes("w"), DATA));
    var _ = costOf(new Request.Write(put));
    TransactionRequest read =
        new TransactionRequest(small.lastCommitTs(), put, List.of(), List.of(range));
    index++;
    Applied commit = apply(small, new Command(0, List.of(new Request.OnePhase(read))));
    assertThat(commit.outcomes()).singleElement().isInstanceOf(Outcome.Committed.class);
    return commit.touched();
  }

  private long costOf(Request... requests) {
    index++;
    return apply(small, new Command(0, List.of(requests))).touched();
  }

  /** A check of a range that was read costs what that read has cost, up to a limit. */
  private static boolean coversTheData(Request request) {
    List<KeyRange> ranges = List.of();
    if (request instanceof Request.Once once) {
      return coversTheData(once.request());
    } else if (request instanceof Request.DeletePrefix delete) {
      ranges = List.of(KeyRange.prefix(delete.prefix()));
    } else if (request instanceof Request.OnePhase one) {
      ranges = one.transaction().readRanges();
    } else if (request instanceof Request.Prepare prepare) {
      ranges = prepare.transaction().readRanges();
    }
    return ranges.stream().anyMatch(range -> range.contains(DATA));
  }

  private List<Outcome> compare(Command command) {
    index++;
    Applied few = apply(small, command);
    Applied many = apply(large, command);
    assertThat(many.outcomes()).hasSameSizeAs(few.outcomes());
    assertThat(many.touched()).as("%s", command).isLessThanOrEqualTo(few.touched() + SLACK);
    return many.outcomes();
  }

  private record Applied(List<Outcome> outcomes, long touched) {}

  private Applied apply(CheckpointableStore store, Command command) {
    LogPosition position = new LogPosition(1, index);
    PerfContext counts = any.getPerfContext();
    counts.reset();
    try (RaftBatch batch = store.openRaftBatch()) {
      List<Outcome> outcomes = new Interpreter(batch).interpret(position, command);
      batch.commit(position);
      return new Applied(
          outcomes,
          counts.getFromMemtableCount()
              + counts.getSeekOnMemtableCount()
              + counts.getNextOnMemtableCount()
              + counts.getPrevOnMemtableCount());
    }
  }

  private CheckpointableStore filled(String name, int keys) {
    CheckpointableStore store = StoreKind.ROCKS.open(dir.resolve(name));
    List<Mutation> puts = new ArrayList<>();
    for (int i = 0; i < keys; i++) {
      puts.add(Mutation.put(key(i), DATA));
    }
    store.applyMutations(puts, List.of(), 1, 1);
    return store;
  }

  private static byte[] key(int i) {
    return bytes("b" + (100_000 + i));
  }

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }
}
