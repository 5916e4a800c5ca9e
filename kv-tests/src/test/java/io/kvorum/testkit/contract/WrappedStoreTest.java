// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.Codec;
import io.kvorum.api.ForwardingKv;
import io.kvorum.api.ForwardingTransaction;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.KvMap;
import io.kvorum.api.LockLostException;
import io.kvorum.api.Mutation;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Transaction;
import io.kvorum.api.Update;
import io.kvorum.api.UpdateResult;
import io.kvorum.api.lock.HeldLock;
import io.kvorum.api.lock.Lease;
import io.kvorum.records.Table;
import io.kvorum.records.WorkQueue;
import io.kvorum.records.Workers;
import io.kvorum.testkit.StableLeader;
import io.kvorum.testkit.ThrowawayGroup;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;

/** A wrapper, written by hand or as a proxy, gives the results of its store. */
@Tag("slow")
@Tag("gate")
class WrappedStoreTest {
  private static final Duration HOUR = Duration.ofHours(1);

  record Item(int id, int kind) {}

  private final ThrowawayGroup group = ThrowawayGroup.start(1, StableLeader::patient);
  private final List<String> seen = new CopyOnWriteArrayList<>();
  private final ReplicatedKv traced = new Traced(group.kv(), seen);

  private static final class Traced extends ForwardingKv {
    private final List<String> seen;

    Traced(ReplicatedKv kv, List<String> seen) {
      super(kv);
      this.seen = seen;
    }

    @Override
    protected ReplicatedKv wrap(ReplicatedKv view) {
      return new Traced(view, seen);
    }

    @Override
    public UpdateResult write(List<Mutation> mutations, List<Update> updates) {
      seen.add("update");
      return super.write(mutations, updates);
    }

    @Override
    public <T extends @Nullable Object> T transact(Function<Transaction, T> body) {
      seen.add("transact");
      return super.transact(tx -> body.apply(new ForwardingTransaction(tx) {}));
    }

    @Override
    public <T extends @Nullable Object> CompletableFuture<T> transactAsync(
        Function<Transaction, T> body) {
      seen.add("transactAsync");
      return super.transactAsync(tx -> body.apply(new ForwardingTransaction(tx) {}));
    }

    @Override
    public List<KeyValue> scan(KeyRange range, int limit, ReadOptions options) {
      seen.add("scan");
      return super.scan(range, limit, options);
    }
  }

  @AfterEach
  void close() {
    group.close();
  }

  @TestFactory
  Stream<DynamicTest> itKeepsTheContract() {
    List<ReplicatedKv> wrappers = List.of(traced, Decorated.whole(group.kv()));
    return ReplicatedKvContract.promises().stream()
        .map(promise ->
            DynamicTest.dynamicTest(
                promise.words(), () -> promise.check(wrappers, promise.words() + "/")));
  }

  @Test
  void itSeesTheWritesOfItsTablesAndCountersButNoStepOfALockOrCount() {
    Table<Integer, Item> table =
        Table.builder("t", Item.class, "id", Integer.class).index("kind", "kind").open(traced);
    seen.clear();

    table.put(new Item(1, 1));
    traced.withTimeout(HOUR).counter("c").increment();
    assertThat(table.entriesBy("kind").count()).isOne();
    try (Lease lease = Lease.open(traced, HOUR)) {
      lease.lock("lock", HOUR).close();
    }

    assertThat(seen).containsExactly("transact", "update");
  }

  @Test
  void anEditKeepsTheExpiry() {
    for (ReplicatedKv kv : List.of(traced, Decorated.withPlainTransactions(group.kv()))) {
      Codec<String> upper = Codec.utf8().as(text -> text, text -> text.toUpperCase(Locale.ROOT));
      KvMap<Integer, String> map = kv.map("m/", Codec.int32(), Codec.utf8());
      map.put(1, "a", HOUR);
      Table<Integer, Item> table = Table.builder("t", Item.class, "id", Integer.class).open(kv);
      table.put(new Item(1, 1), HOUR);

      map.merge(1, "b", String::concat);
      assertThat(kv.map("m/", Codec.int32(), upper).rewriteAll()).isOne();
      table.update(1, old -> new Item(1, 2));

      assertThat(map.get(1)).isEqualTo("AB");
      assertThat(List.of(map.expiryOf(1), table.expiryOf(1))).allMatch(Optional::isPresent);
    }
  }

  @Test
  void aGuardBehindItStillHolds() {
    try (Lease lease = Lease.open(group.kv(), HOUR)) {
      HeldLock lost = lease.lock("lock", HOUR);
      lost.close();
      KvMap<Integer, String> map =
          new Traced(group.kv().guardedBy(lost), seen).map("m/", Codec.int32(), Codec.utf8());

      assertThatThrownBy(() ->
              group
                  .kv()
                  .transact(tx -> {
                    map.in(tx).put(1, "a");
                    return true;
                  }))
          .isInstanceOf(LockLostException.class);
      assertThatThrownBy(() -> lease.register(map, 1, "a")).isInstanceOf(LockLostException.class);
      assertThat(map.get(1)).isNull();
    }
  }

  @Test
  void itsTransactionsAreRefusedByAnotherStore() {
    try (ThrowawayGroup other = ThrowawayGroup.start(1, StableLeader::patient)) {
      for (ReplicatedKv kv : List.of(traced, other.kv())) {
        kv.counter("c").increment(); // a store is known by its history, which a write begins
      }
      assertThat(traced.<Boolean>transact(group.kv()::owns)).isTrue();
      assertThat(traced.<Boolean>transact(other.kv()::owns)).isFalse();
    }
  }

  @Test
  void aSequenceWorksInABody() {
    long first = traced.transact(tx -> traced.sequence("ids", 10).next());
    assertThat(first).isOne();
  }

  @Test
  void itsWorkersEndWithTheNodeAndNotBefore() {
    WorkQueue<Item> queue = WorkQueue.builder("wrapped", Item.class).open(traced);
    try (Workers workers = queue.work(1, job -> {})) {
      queue.enqueue(new Item(1, 1));
      Awaitility.await().atMost(Duration.ofMinutes(1)).until(() -> queue.statistics().depth() == 0);
      assertThat(hasWorkers()).isTrue();

      group.node().close();
      Awaitility.await().atMost(Duration.ofMinutes(1)).until(() -> !hasWorkers());
    }
  }

  private static boolean hasWorkers() {
    return Thread.getAllStackTraces().keySet().stream()
        .anyMatch(thread -> thread.getName().startsWith("kvorum-queue-wrapped"));
  }
}
