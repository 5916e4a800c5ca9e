// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.txn;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.Codec;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.Mutation;
import io.kvorum.api.StoreOptions;
import io.kvorum.api.Update;
import io.kvorum.api.internal.range.KeyCount;
import io.kvorum.fsm.interpret.AssumedWrites;
import io.kvorum.fsm.wire.TransactionRequest;
import io.kvorum.raft.internal.group.turns.Views;
import io.kvorum.raft.internal.runtime.ManualClock;
import io.kvorum.store.ArgumentChecks;
import io.kvorum.store.memory.InMemoryMvccStore;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A run on top of the pending writes, and the request that it submits. */
final class RunOnPendingTest {

  private static final byte[] COUNTER = bytes("counter");

  private final InMemoryMvccStore store = InMemoryMvccStore.create(StoreOptions.defaults());
  private final List<TransactionRequest> pending = new ArrayList<>();

  @BeforeEach
  void submitOneTransaction() {
    for (String key : List.of("a1", "a3", "deleted", "large", "brief")) {
      store.putAt(bytes(key), bytes("old"), 5, 0);
    }
    pending.add(
        submit(tx -> {
          tx.put(COUNTER, number(1), 99);
          tx.put(bytes("a2"), bytes("new"));
          tx.delete(bytes("deleted"));
          tx.put(bytes("large"), new byte[20_000]);
          tx.put(bytes("brief"), bytes("new"), Duration.ofSeconds(1));
          tx.update(Update.add(bytes("added"), 1));
        }));
  }

  @AfterEach
  void close() {
    store.close();
  }

  private OpenTransaction open() {
    OpenTransaction run =
        new OpenTransaction(store, new ArgumentChecks(1 << 20), 10, new ManualClock());
    run.runOn(Views.of(pending));
    return run;
  }

  private TransactionRequest submit(Consumer<OpenTransaction> body) {
    OpenTransaction run = open();
    body.accept(run);
    return run.request();
  }

  private @Nullable TransactionRequest requestOf(Consumer<OpenTransaction> body) {
    OpenTransaction run = open();
    body.accept(run);
    return request(run);
  }

  private static @Nullable TransactionRequest request(OpenTransaction run) {
    return run.assumePending() == null ? run.request() : null;
  }

  private void assertStartsAgain(Consumer<OpenTransaction> read) {
    OpenTransaction run = open();
    read.accept(run);
    run.put(bytes("other"), bytes(""));
    assertThat(request(run)).isNull();
  }

  @Test
  void assumesThePendingWritesThatItHasReadOrReplacedAndNoOthers() {
    OpenTransaction run = open();
    assertThat(run.getAll(List.of(COUNTER, bytes("a1"))))
        .containsExactly(new KeyValue(COUNTER, number(1)), new KeyValue(bytes("a1"), bytes("old")));
    assertThat(run.expireAt(COUNTER)).isEqualTo(99);
    run.put(bytes("deleted"), bytes("mine"));

    TransactionRequest request = Objects.requireNonNull(request(run));
    assertThat(request.assumed())
        .containsExactly(Mutation.put(COUNTER, number(1), 99), Mutation.delete(bytes("deleted")));
    assertThat(request.readKeys())
        .containsExactlyInAnyOrder(COUNTER, bytes("a1"), bytes("deleted"));
    assertThat(request.mutations()).containsExactly(Mutation.put(bytes("deleted"), bytes("mine")));
  }

  @Test
  void anAddIsLeftToTheLogWhateverIsPending() {
    OpenTransaction run = open();
    run.update(Update.add(COUNTER, 1));
    run.update(Update.add(bytes("added"), 1));

    TransactionRequest request = Objects.requireNonNull(request(run));

    assertThat(request.readsNothing()).isTrue();
    assertThat(request.mutations()).isEmpty();
    assertThat(request.updates()).hasSize(2);
  }

  @Test
  void theResultOfPendingUpdatesIsAssumedOnceItWasRead() {
    byte[] added = bytes("added");
    pending.add(submit(tx -> tx.update(Update.add(added, 2))));

    assertThat(Objects.requireNonNull(requestOf(tx -> tx.get(added))).assumed())
        .containsExactly(Mutation.put(added, number(3)));
    assertThat(requestOf(tx -> tx.delete(added))).isNull();
  }

  @Test
  void aRunThatHasSeenItsTimestampAssumesNothing() {
    assertThat(requestOf(OpenTransaction::readTimestamp)).isNotNull();
    assertStartsAgain(tx -> tx.put(COUNTER, number(tx.readTimestamp())));
  }

  @Test
  void aScanThatStopsBeforeAPendingWriteTravelsWithTheAssumedWrites() {
    OpenTransaction run = open();
    assertThat(run.get(bytes("deleted"))).isNull();
    assertThat(run.reverseScan(digits(), 1)).hasSize(1);

    TransactionRequest request = Objects.requireNonNull(request(run));
    assertThat(request.assumed()).hasSize(1);
    assertThat(request.readRanges()).containsExactly(KeyRange.of(bytes("a3"), bytes("a9")));
  }

  @Test
  void aScanOrCountOverAPendingWriteStartsAgain() {
    assertStartsAgain(tx -> tx.scan(digits(), 2));
    assertStartsAgain(tx -> tx.reverseScan(digits(), 2));
    assertStartsAgain(tx -> tx.scan(KeyRange.prefix(bytes("deleted")), 1));
    assertStartsAgain(tx -> tx.scan(KeyRange.prefix(bytes("added")), 1));
    assertStartsAgain(tx -> tx.count(new KeyCount(List.of(digits()), false, 100)));
  }

  /* No read throws because of a pending write: a body might log that, or count it as a failure. */
  @Test
  void aRunSeesAllPendingWritesAlsoIfItMustStartAgain() {
    store.putAt(bytes("stored number"), number(40), 5, 0);
    for (int i = 0; i < 2; i++) {
      pending.add(
          submit(tx -> {
            tx.update(Update.add(bytes("added"), 2));
            tx.update(Update.add(bytes("stored number"), 1));
          }));
    }
    OpenTransaction run = open();
    run.put(bytes("a2"), bytes("mine"));
    List<KeyValue> all =
        List.of(
            new KeyValue(bytes("a1"), bytes("old")),
            new KeyValue(bytes("a2"), bytes("mine")),
            new KeyValue(bytes("a3"), bytes("old")),
            new KeyValue(bytes("added"), number(5)),
            new KeyValue(bytes("brief"), bytes("new")),
            new KeyValue(COUNTER, number(1)),
            new KeyValue(bytes("large"), new byte[20_000]),
            new KeyValue(bytes("stored number"), number(42)));

    assertThat(run.scan(KeyRange.all(), 100)).isEqualTo(all);
    assertThat(run.reverseScan(KeyRange.all(), 2)).containsExactly(all.get(7), all.get(6));
    assertThat(run.getAll(all.stream().map(KeyValue::key).toList())).isEqualTo(all);
    assertThat(run.expireAt(bytes("brief"))).isGreaterThan(10);
    assertThat(
            Objects.requireNonNull(run.count(new KeyCount(List.of(KeyRange.all()), false, 100)))
                .counts())
        .containsExactly(all.size());
  }

  @Test
  void aPendingUpdateThatTheLogWillRefuseFailsNoOtherRun() {
    pending.add(submit(tx -> tx.update(Update.add(bytes("a1"), 1))));

    assertThat(open().get(bytes("a1"))).isEqualTo(bytes("old"));
    assertThat(open().scan(digits(), 1)).containsExactly(new KeyValue(bytes("a1"), bytes("old")));
    assertStartsAgain(tx -> tx.get(bytes("a1")));
  }

  @ParameterizedTest
  @ValueSource(strings = {"large", "brief"})
  void aRunThatTouchesAWriteWhichCannotBeAssumedStartsAgain(String name) {
    byte[] key = bytes(name);
    assertStartsAgain(tx -> tx.get(key));
    assertStartsAgain(tx -> tx.getCovered(key));
    assertStartsAgain(tx -> tx.getAll(List.of(key)));
    assertStartsAgain(tx -> tx.expireAt(key));
    assertStartsAgain(tx -> tx.copy(key, bytes("copy")));
    assertStartsAgain(tx -> tx.update(Update.putIfAbsent(key, key)));
    assertThat(requestOf(tx -> tx.delete(key))).isNull();
  }

  @Test
  void aReadThroughTheStoreCannotBeAssumed() {
    assertThat(requestOf(tx -> tx.noteStoreRead(bytes("a1")))).isNotNull();
    assertThat(requestOf(tx -> tx.noteStoreRead(COUNTER))).isNull();
    assertThat(requestOf(tx -> tx.noteStoreRead(new ReadRanges.Range(digits(), 2, digits()))))
        .isNull();
  }

  @Test
  void aRequestAssumesFewWritesOfALongTail() {
    pending.add(submit(tx -> putAll(tx, 1_000, 0)));
    assertThat(requestOf(tx -> putAll(tx, AssumedWrites.MOST, 0))).isNotNull();
    assertThat(requestOf(tx -> putAll(tx, AssumedWrites.MOST + 1, 0))).isNull();

    pending.add(submit(tx -> putAll(tx, 2, 10_000)));
    assertThat(requestOf(tx -> putAll(tx, 1, 0))).isNotNull();
    assertThat(requestOf(tx -> putAll(tx, 2, 0))).isNull();
  }

  private static void putAll(OpenTransaction tx, int keys, int length) {
    IntStream.range(0, keys).forEach(i -> tx.put(number(i), new byte[length]));
  }

  private static KeyRange digits() {
    return KeyRange.of(bytes("a0"), bytes("a9"));
  }

  private static byte[] number(long value) {
    return Codec.int64().encode(value);
  }

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }
}
