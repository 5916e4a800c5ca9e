// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.apply;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.KeyRange;
import io.kvorum.api.LogPosition;
import io.kvorum.api.Mutation;
import io.kvorum.api.Update;
import io.kvorum.api.internal.lock.LeaseBatch;
import io.kvorum.api.internal.lock.LeaseStep;
import io.kvorum.fsm.StoreKind;
import io.kvorum.fsm.interpret.Universe;
import io.kvorum.fsm.wire.Commands;
import io.kvorum.fsm.wire.Outcome;
import io.kvorum.fsm.wire.Request;
import io.kvorum.fsm.wire.TransactionId;
import io.kvorum.fsm.wire.TransactionRequest;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.function.LongFunction;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.rocksdb.PerfContext;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/**
 * A backlog costs no more than its entries one by one, in a store that has stayed open and in one
 * that was opened again. The cost is RocksDB's count of the lookups and steps of this thread.
 */
@Tag("slow")
final class BacklogCostTest {

  private static final int ROUNDS = 30;
  private static final byte[] VALUE = bytes("v");
  private static final List<ByteString> START =
      List.of(
          Commands.of(new Request.BeginHistory(new UUID(1, 1), 0, 0)),
          Commands.of(new Request.RaiseLevel(Request.MANY_RANGES_LEVEL)));

  @TempDir Path dir;

  /** One round of requests, given the timestamp of its first. Each takes the next timestamp. */
  @SuppressWarnings("ImmutableEnumChecker") // the functions have no state
  enum Kind {
    PUTS(ts -> List.of(put(ts), put(0))),
    DELETES(ts -> List.of(put(ts), new Request.Write(List.of(Mutation.delete(key(ts)))))),
    UPDATES(ts -> List.of(new Request.Write(List.of(), List.of(Update.add(key(0), 1))))),
    CLEARS(ts -> List.of(put(ts), new Request.DeletePrefix(bytes("k"), null))),
    CLEARS_OF_MANY_PREFIXES(ts -> List.of(put(ts), new Request.DeletePrefix(key(ts), null))),
    CLEARS_THAT_SPARE(ts -> List.of(put(ts), new Request.DeletePrefix(bytes("k"), key(ts)))),
    TRANSACTIONS(ts -> List.of(new Request.OnePhase(transaction(ts)))),
    TWO_PHASES(ts -> List.of(prepare(ts), new Request.Commit(new TransactionId(1, ts)))),
    ABORTS(ts -> List.of(prepare(ts), new Request.Abort(new TransactionId(1, ts)))),
    WATERMARKS(ts -> List.of(put(0), new Request.Watermark(ts))),
    SESSIONS(ts ->
        List.of(
            new Request.OpenSession(1_000),
            new Request.Once(ts, 1, 0, put(ts)),
            new Request.KeepAlive(ts),
            new Request.CloseSession(ts))),
    UPLOADS(ts ->
        List.of(new Request.Upload(0, 0, List.of(VALUE), 1_000), new Request.AbortUpload(ts))),
    LEASES(ts -> List.of(lease(ts, 1, false), lease(ts, 2, true)));

    private final LongFunction<List<Request>> round;

    Kind(LongFunction<List<Request>> round) {
      this.round = round;
    }
  }

  @ParameterizedTest
  @EnumSource
  void ofOneKind(Kind kind) throws RocksDBException {
    for (int rounds : new int[] {ROUNDS, 10 * ROUNDS}) {
      compare(log(kind, rounds), dir.resolve("rounds-" + rounds));
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {60, 600})
  void ofAllKindsMixed(int commands) throws RocksDBException {
    compare(
        Universe.commands(3, commands).stream()
            .map(one -> Commands.stamp(Commands.of(one.requests()), one.clockHint(), one.level()))
            .toList(),
        dir);
  }

  /* The requests are carried out once, so that none is cheap because it is refused. */
  private List<ByteString> log(Kind kind, int rounds) {
    List<ByteString> log = new ArrayList<>(START);
    try (CheckpointableStore store = StoreKind.MEMORY.open(dir);
        EntryBatch batch = new EntryBatch(store)) {
      for (int done = 0, round = 0; done < log.size(); done++) {
        ByteString entry = log.get(done);
        assertThat(batch.carryOut(new LogPosition(1, done), entry, Commands.decode(entry)))
            .singleElement()
            .isInstanceOfAny(
                Outcome.Committed.class,
                Outcome.Updated.class,
                Outcome.Prepared.class,
                Outcome.Aborted.class,
                Outcome.Leased.class);
        if (done == log.size() - 1 && round++ < rounds) {
          kind.round.apply(batch.lastCommitTs() + 1).forEach(next -> log.add(Commands.of(next)));
        }
      }
    }
    return log;
  }

  private void compare(List<ByteString> log, Path folder) throws RocksDBException {
    try (RocksDB any = RocksDB.open(dir.resolve("any").toString())) {
      PerfContext counts = any.getPerfContext();
      for (boolean restarts : new boolean[] {false, true}) {
        Applied single = apply(log, folder.resolve("single-" + restarts), restarts, true, counts);
        Applied backlog = apply(log, folder.resolve("all-" + restarts), restarts, false, counts);
        assertThat(backlog.content()).isEqualTo(single.content());
        assertThat(backlog.cost()).isLessThanOrEqualTo(single.cost() + log.size());
      }
    }
  }

  private record Applied(long cost, ByteString content) {}

  /* The replica misses all but the first tenth. */
  private static Applied apply(
      List<ByteString> log, Path folder, boolean restarts, boolean oneByOne, PerfContext counts) {
    CheckpointableStore store = StoreKind.ROCKS.open(folder);
    try {
      replay(store, log.subList(0, log.size() / 10), true);
      if (restarts) {
        store.close();
        store = StoreKind.ROCKS.open(folder);
      }
      counts.reset();
      replay(store, log.subList(log.size() / 10, log.size()), oneByOne);
      long cost =
          counts.getFromMemtableCount()
              + counts.getSeekOnMemtableCount()
              + counts.getInternalKeySkippedCount();
      return new Applied(cost, ByteString.copyFrom(StoreKind.contentOf(store)));
    } finally {
      store.close();
    }
  }

  /* It cuts batches as the apply loop does, and stays on this thread. */
  private static void replay(CheckpointableStore store, List<ByteString> log, boolean oneByOne) {
    try (LogReplay replay = new LogReplay(store, Long.MAX_VALUE)) {
      for (ByteString entry : log) {
        LogPosition next = new LogPosition(1, replay.position().index() + 1);
        assertThat(replay.add(new LogReplay.Entry(next, entry))).isTrue();
        if (oneByOne) {
          replay.finish();
        }
      }
      replay.finish();
    }
  }

  private static Request put(long number) {
    return new Request.Write(List.of(Mutation.put(key(number), VALUE)));
  }

  private static TransactionRequest transaction(long ts) {
    return new TransactionRequest(
        ts - 1,
        List.of(Mutation.put(key(ts), VALUE)),
        List.of(key(ts - 1)),
        List.of(KeyRange.of(key(ts - 3), key(ts))));
  }

  private static Request prepare(long ts) {
    return new Request.Prepare(new TransactionId(1, ts), transaction(ts), 1_000);
  }

  private static Request lease(long ts, long sequence, boolean ends) {
    List<LeaseStep> steps =
        List.of(
            new LeaseStep.Acquire(new UUID(2, ts), "lock", 1, "", true, 0),
            new LeaseStep.Announce(new UUID(3, ts), key(ts), VALUE, true));
    return new Request.Lease(
        new LeaseBatch(new UUID(1, ts), sequence, 0, 10_000, "", ends ? List.of() : steps, ends));
  }

  private static byte[] key(long number) {
    return bytes("k" + (100_000 + number));
  }

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }
}
