// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.txn;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.Codec;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.LargeReference;
import io.kvorum.api.LogPosition;
import io.kvorum.api.Mutation;
import io.kvorum.api.RaftBatch;
import io.kvorum.api.StoreOptions;
import io.kvorum.api.Update;
import io.kvorum.api.internal.range.KeyCount;
import io.kvorum.fsm.interpret.InterpreterLimits;
import io.kvorum.fsm.wire.TransactionRequest;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.ManualClock;
import io.kvorum.store.ArgumentChecks;
import io.kvorum.store.memory.InMemoryMvccStore;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class OpenTransactionTest {

  private final ManualClock clock = new ManualClock();
  private InMemoryMvccStore store;
  private OpenTransaction transaction;

  @BeforeEach
  void open() {
    store = InMemoryMvccStore.create(StoreOptions.defaults());
    for (String key : List.of("a", "b", "c", "d")) {
      store.putAt(bytes(key), bytes("old " + key), 5, 0);
    }
    store.putAt(bytes("b"), bytes("too new"), 20, 0);
    transaction = new OpenTransaction(store, new ArgumentChecks(100), 10, clock);
  }

  @AfterEach
  void close() {
    store.close();
  }

  @Test
  void readsItsSnapshotAndItsOwnWritesOnTop() {
    transaction.put(bytes("c"), bytes("mine"));
    transaction.delete(bytes("d"));
    transaction.put(bytes("bb"), bytes("mine"));
    transaction.put(bytes("gone"), bytes("mine"), 10); // expired at the snapshot already
    assertThat(transaction.hasExposedTimestamp()).isFalse();
    assertThat(transaction.readTimestamp()).isEqualTo(10);
    assertThat(transaction.hasExposedTimestamp()).isTrue();
    assertThat(transaction.get(bytes("b"))).isEqualTo(bytes("old b"));
    assertThat(transaction.get(bytes("c"))).isEqualTo(bytes("mine"));
    assertThat(transaction.get(bytes("d"))).isNull();
    assertThat(transaction.get(bytes("gone"))).isNull();
    assertThat(transaction.scan(KeyRange.all(), 9))
        .containsExactly(kv("a", "old a"), kv("b", "old b"), kv("bb", "mine"), kv("c", "mine"));
    assertThat(transaction.scan(KeyRange.of(bytes("b"), bytes("c")), 9))
        .containsExactly(kv("b", "old b"), kv("bb", "mine"));
  }

  @Test
  void remembersWhatItHasLearnedAndNothingElse() {
    transaction.put(bytes("w"), bytes("mine"));
    assertThat(transaction.get(bytes("w"))).isNotNull();
    assertThat(transaction.get(bytes("a"))).isNotNull();
    assertThat(transaction.get(bytes("a"))).isNotNull();
    assertThat(transaction.get(bytes("absent"))).isNull();
    assertThat(transaction.get(new byte[0])).isNull();
    assertThat(transaction.scan(KeyRange.from(bytes("b")), 2)).hasSize(2);
    assertThat(transaction.scan(KeyRange.prefix(bytes("z")), 2)).isEmpty();
    assertThat(transaction.scan(KeyRange.all(), 0)).isEmpty();
    assertThat(transaction.scan(KeyRange.of(bytes("b"), bytes("a")), 5)).isEmpty();
    var request = transaction.request();
    assertThat(request.startTs()).isEqualTo(10);
    assertThat(request.readKeys()).containsExactly(bytes("a"), bytes("absent"));
    assertThat(request.readRanges())
        .containsExactly(KeyRange.of(bytes("b"), new byte[] {'c', 0}), KeyRange.prefix(bytes("z")));
    assertThat(request.mutations()).hasSize(1);
  }

  @Test
  void anArrayThatItsCallerChangesLaterDoesNoHarm() {
    byte[] key = bytes("k");
    byte[] value = bytes("v");
    byte[] read = bytes("r");
    transaction.put(key, value);
    assertThat(transaction.get(read)).isNull();
    key[0] = 'x';
    value[0] = 'x';
    read[0] = 'x';
    byte[] got = transaction.get(bytes("k"));
    assertThat(got).isNotNull().isEqualTo(bytes("v"));
    Arrays.fill(got, (byte) 'x');
    assertThat(transaction.get(bytes("k"))).isEqualTo(bytes("v"));
    assertThat(transaction.request().readKeys()).containsExactly(bytes("r"));
  }

  @Test
  void tooManyRangesAreMergedWhereFewestKeysLieBetween() {
    for (String prefix : List.of("d2", "a1", "a2", "a3", "d1", "a21")) {
      assertThat(transaction.scan(KeyRange.prefix(bytes(prefix)), 1)).isEmpty();
    }
    Deadline deadline = clock.deadline(Duration.ofMinutes(1));
    transaction.fitReads(2, deadline);
    assertThat(transaction.request().readRanges())
        .containsExactly(
            KeyRange.of(bytes("a1"), bytes("a4")), KeyRange.of(bytes("d1"), bytes("d3")));
    transaction.fitReads(1, deadline);
    assertThat(transaction.request().readRanges())
        .containsExactly(KeyRange.of(bytes("a1"), bytes("d3")));
  }

  @Test
  void rangesAreNotMergedOverTheKeysOfAnotherGroup() {
    OpenTransaction part =
        new OpenTransaction(
            store, new ArgumentChecks(100), 10, new ThreadConfinement(), gap -> false, clock);
    assertThat(part.scan(KeyRange.prefix(bytes("a")), 9)).hasSize(1);
    assertThat(part.scan(KeyRange.prefix(bytes("d")), 9)).hasSize(1);
    part.fitReads(1, clock.deadline(Duration.ofMinutes(1)));
    assertThat(part.request().readRanges()).hasSize(2);
  }

  @Test
  void aMergedRangeHoldsNoMoreKeysThanTheLogChecks() {
    int third = InterpreterLimits.RANGE_KEYS / 3;
    ReadRanges ranges = new ReadRanges();
    for (String prefix : List.of("a", "a1", "c", "e")) { // the second lies within the first
      KeyRange keys = KeyRange.prefix(bytes(prefix));
      ranges.add(new ReadRanges.Range(keys, third, keys));
    }
    ranges.mergeTo(1, (gap, most) -> 2);
    assertThat(ranges.keys())
        .containsExactly(KeyRange.of(bytes("a"), bytes("d")), KeyRange.prefix(bytes("e")));
  }

  /** Otherwise its result would not be confirmed, or its group would not check it. */
  @Test
  void eachKindOfReadIsKnownToTheCommit() {
    assertThat(transaction.hasRead()).isFalse();
    assertThat(transaction.isEmpty()).isTrue();
    List<Consumer<OpenTransaction>> reads =
        List.of(
            tx -> tx.get(bytes("z")),
            tx -> tx.noteStoreRead(bytes("z")),
            tx -> tx.scan(KeyRange.prefix(bytes("z")), 1),
            tx -> tx.count(new KeyCount(List.of(KeyRange.prefix(bytes("z"))), false, 9)));
    for (Consumer<OpenTransaction> read : reads) {
      OpenTransaction run = new OpenTransaction(store, new ArgumentChecks(100), 10, clock);
      read.accept(run);
      assertThat(run.hasRead()).isTrue();
      assertThat(run.isEmpty()).isFalse();
      assertThat(run.request().readKeys().size() + run.request().readRanges().size()).isEqualTo(1);
    }
  }

  @Test
  void aScanShowsTheLengthOfAnOwnCopyOfALargeValue() {
    try (RaftBatch batch = store.openRaftBatch()) {
      batch.putLargeRaft(bytes("x"), new LargeReference(1L << 30, 7), 30, 0);
      batch.commit(new LogPosition(1, 1));
    }
    OpenTransaction run = new OpenTransaction(store, new ArgumentChecks(100), 30, clock);
    assertThat(run.copy(bytes("x"), bytes("y"))).isTrue();
    assertThat(run.scan(KeyRange.from(bytes("y")), 9))
        .containsExactly(KeyValue.large(bytes("y"), 1L << 30));
  }

  @Test
  void theBoundsOfScansCountTowardsTheLimitOfBytes() {
    OpenTransaction large = new OpenTransaction(store, new ArgumentChecks(40 << 20), 10, clock);
    large.put(bytes("k"), new byte[(int) InterpreterLimits.TRANSACTION_BYTES - 4]);
    assertThat(large.scan(KeyRange.prefix(bytes("y")), 1)).isEmpty();
    assertThatThrownBy(() -> large.scan(KeyRange.prefix(bytes("z")), 1))
        .isInstanceOf(InvalidArgumentException.class);
  }

  @Test
  void aLongScanIsCutIntoRangesThatTheLogCanCheckAndThatStayApart() {
    int last = InterpreterLimits.RANGE_KEYS;
    for (boolean reverse : List.of(false, true)) {
      ScanProgress scan = new ScanProgress(KeyRange.all(), KeyRange.all(), reverse);
      IntStream.rangeClosed(0, last)
          .forEach(i -> scan.pass(Codec.int32().encode(reverse ? last - i : i)));
      scan.complete();
      ReadRanges ranges = new ReadRanges();
      scan.passed().forEach(ranges::add);
      ranges.mergeTo(1, (gap, most) -> 0);
      byte[] border =
          reverse ? Codec.int32().encode(1) : KeyRange.only(Codec.int32().encode(last - 1)).end();
      assertThat(ranges.keys()).containsExactly(KeyRange.of(null, border), KeyRange.from(border));
    }
  }

  @Test
  void tooManyKeysThatWereReadThroughTheStoreBecomeRanges() {
    List<byte[]> keys =
        IntStream.range(0, InterpreterLimits.TRANSACTION_KEYS - 2)
            .mapToObj(Codec.int32()::encode)
            .toList();
    keys.forEach(transaction::noteStoreRead);
    transaction.delete(bytes("a"));
    assertThat(transaction.get(bytes("b"))).isNotNull();
    assertThat(transaction.hasManyReads()).isFalse();
    assertThat(transaction.update(Update.add(bytes("n"), 1))).isTrue();
    assertThat(transaction.hasManyReads()).isTrue();
    transaction.fitReads(InterpreterLimits.READ_RANGES, clock.deadline(Duration.ofMinutes(1)));
    TransactionRequest request = transaction.request();
    InterpreterLimits.check(request);
    assertThat(keys)
        .allMatch(key -> request.readRanges().stream().anyMatch(range -> range.contains(key)));
  }

  @Test
  void aReverseScanReadsDownToItsLastKey() {
    transaction.delete(bytes("d"));
    assertThat(transaction.reverseScan(KeyRange.all(), 1)).containsExactly(kv("c", "old c"));
    assertThat(transaction.request().readRanges()).containsExactly(KeyRange.from(bytes("c")));
  }

  @Test
  void limitsAreNamedAndWhatExceedsThemChangesNothing() {
    for (int i = 0; i < InterpreterLimits.TRANSACTION_KEYS; i++) {
      if (i % 2 == 0) {
        transaction.delete(bytes("key " + i));
      } else {
        assertThat(transaction.get(bytes("key " + i))).isNull();
      }
    }
    transaction.delete(bytes("key 0")); // written already
    assertThatThrownBy(() -> transaction.delete(bytes("one more")))
        .isInstanceOf(InvalidArgumentException.class)
        .hasMessageContaining("at most 65536 keys");
    assertThatThrownBy(() -> transaction.get(bytes("one more")))
        .isInstanceOf(InvalidArgumentException.class);
    InterpreterLimits.check(transaction.request());
    assertThatThrownBy(() -> transaction.put(bytes("k"), new byte[101]))
        .isInstanceOf(InvalidArgumentException.class)
        .hasMessageContaining("100");
    assertThatThrownBy(() -> transaction.put(new byte[0], bytes("v")))
        .isInstanceOf(InvalidArgumentException.class);
  }

  @Test
  void bytesCountWhatIsKeptOnce() {
    OpenTransaction large = new OpenTransaction(store, new ArgumentChecks(40 << 20), 10, clock);
    large.put(bytes("k"), new byte[20 << 20]);
    large.put(bytes("k"), new byte[20 << 20]);
    assertThatThrownBy(() -> large.put(bytes("l"), new byte[20 << 20]))
        .isInstanceOf(InvalidArgumentException.class)
        .hasMessageContaining("the limit is 33554432");
    large.delete(bytes("k"));
    large.put(bytes("l"), new byte[20 << 20]);
    InterpreterLimits.check(large.request());
  }

  @Test
  void anAddIsNoReadUntilItsResultIsNeeded() {
    store.putAt(bytes("n"), Codec.int64().encode(4L), 5, 99);
    assertThat(transaction.update(Update.add(bytes("n"), 1))).isTrue();

    assertThat(transaction.isReadOnly()).isFalse();
    assertThat(transaction.request().readKeys()).isEmpty();
    assertThat(transaction.request().updates()).containsExactly(Update.add(bytes("n"), 1));

    assertThat(transaction.get(bytes("n"))).isEqualTo(Codec.int64().encode(5L));

    assertThat(transaction.request().readKeys()).containsExactly(bytes("n"));
    assertThat(transaction.request().updates()).isEmpty();
    assertThat(transaction.request().mutations())
        .containsExactly(Mutation.put(bytes("n"), Codec.int64().encode(5L), 99));
    assertThat(transaction.withOwnExpiry()).isEmpty();
  }

  @Test
  void aGetSeesAnOwnAdd() {
    assertThat(transaction.update(Update.add(bytes("n"), 3))).isTrue();
    assertThat(transaction.get(bytes("n"))).isEqualTo(Codec.int64().encode(3L));
  }

  @Test
  void anUpdateOfAnOwnWriteKeepsItsTimeToLive() {
    transaction.put(bytes("k"), bytes("1"), Duration.ofSeconds(1));

    assertThat(transaction.update(Update.compareAndSet(bytes("k"), bytes("1"), bytes("2"))))
        .isTrue();
    assertThat(transaction.withOwnExpiry())
        .containsExactly(Mutation.put(bytes("k"), bytes("2"), Duration.ofSeconds(1)));
  }

  @Test
  void aValueExpiresWithItsOwner() {
    store.putAt(bytes("stored"), bytes("row"), 5, 99);
    transaction.put(bytes("written"), bytes("row"), Duration.ofSeconds(1));
    for (String owner : List.of("absent", "stored", "written")) {
      transaction.putWithExpiryOf(bytes("of " + owner), bytes(""), bytes(owner));
    }
    assertThat(transaction.request().mutations())
        .startsWith(
            Mutation.put(bytes("of absent"), bytes("")),
            Mutation.put(bytes("of stored"), bytes(""), 99),
            Mutation.put(bytes("of written"), bytes(""), Duration.ofSeconds(1)));
    assertThat(transaction.request().readKeys()).containsExactly(bytes("absent"), bytes("stored"));
    assertThat(transaction.withOwnExpiry()).hasSize(2);
  }

  @Test
  void isOfNoUseOnceItsBodyHasReturned() {
    transaction.end();
    assertThatThrownBy(() -> transaction.get(bytes("a"))).isInstanceOf(IllegalStateException.class);
    assertThatThrownBy(() -> transaction.delete(bytes("a")))
        .isInstanceOf(IllegalStateException.class);
    assertThatThrownBy(() -> transaction.scan(KeyRange.all(), 1))
        .isInstanceOf(IllegalStateException.class);
    assertThatThrownBy(() -> transaction.count(new KeyCount(List.of(KeyRange.all()), false, 9)))
        .isInstanceOf(IllegalStateException.class);
  }

  private static KeyValue kv(String key, String value) {
    return new KeyValue(bytes(key), bytes(value));
  }

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }
}
