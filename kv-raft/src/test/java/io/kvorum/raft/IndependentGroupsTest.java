// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.toMap;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.Codec;
import io.kvorum.api.CommitEvent;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.KvMap;
import io.kvorum.api.KvMirror;
import io.kvorum.api.Mutation;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Routes;
import io.kvorum.api.Transaction;
import io.kvorum.api.UnavailableException;
import io.kvorum.fsm.wire.Outcome;
import io.kvorum.fsm.wire.Request;
import io.kvorum.fsm.wire.TransactionId;
import io.kvorum.fsm.wire.TransactionRequest;
import io.kvorum.raft.internal.node.replica.Replica;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Flow;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A call needs only the groups of its keys, and waits only for the locks on them. */
@Timeout(240)
@Tag("slow")
class IndependentGroupsTest {

  private static final Duration BOUND = Duration.ofSeconds(60);
  private static final byte[] A = bytes("a1");
  private static final byte[] B = bytes("b1");
  private static final KeyRange A_AND_B = KeyRange.of(null, bytes("c"));

  @TempDir Path dir;
  private KvNode node;
  private ReplicatedKv kv;

  @BeforeEach
  void start() {
    node = KvNode.open(dir);
    String members = node.id() + "=" + node.members().values().iterator().next().address();
    for (String group : List.of("a", "b", "c")) {
      var _ = node.groups().add(group, members).awaitLeader(BOUND);
    }
    node.groups().route(Routes.all("a").from(bytes("b"), "b").from(bytes("c"), "c"));
    kv = node.groups().sharded().withTimeout(BOUND);
    await().atMost(BOUND).until(() -> hasBlindWrites("a") && hasBlindWrites("b"));
    var _ = kv.write(pair(0));
  }

  @AfterEach
  void stop() {
    node.close();
  }

  @Test
  void aLostGroupBlocksOnlyItsKeysAndThoseThatItsTransactionsLock() {
    byte[] locked = bytes("b9");
    TransactionId id =
        TransactionId.decidedBy(replica("c").server().group().getMostSignificantBits());
    replica("c").close();
    assertThat(prepare("b", id, locked, TransactionRequest.BLIND))
        .isInstanceOf(Outcome.Prepared.class);
    KeyRange free = KeyRange.of(null, locked);
    KvMap<String, String> map = kv.map("b/", Codec.utf8(), Codec.utf8());
    var _ = map.put("x", "y");

    assertThat(kv.getAll(List.of(A, B))).hasSize(2);
    assertThat(kv.getAll(List.of(B, bytes("bz")))).hasSize(1);
    assertThat(kv.scan(free, 9, ReadOptions.stale(BOUND))).hasSize(3);
    assertThat(kv.entries(free).reverse().with(ReadOptions.linearizable()).page(null, 9).items())
        .hasSize(3);
    assertThat(kv.<Boolean>transact(tx -> tx.get(A) != null && tx.get(B) != null)).isTrue();
    assertThat(kv.<Boolean>transact(tx -> tx.get(B) != null)).isTrue();
    assertThat(map.stream().toList()).hasSize(1);
    try (KvMirror<String, String> mirror = map.mirror(9, BOUND)) {
      assertThat(mirror.get("x")).isEqualTo("y");
    }
    assertThatThrownBy(() -> kv.withTimeout(Duration.ofMillis(200)).getAll(List.of(A, locked)))
        .isInstanceOf(UnavailableException.class);
  }

  @Test
  void aRemovalThatRepeatsAStepNeedsNoOtherGroup() {
    replica("c").close();
    KvMap<Integer, String> map = kv.map("b/", Codec.int32(), Codec.utf8());
    map.putAll(IntStream.range(0, 3_000).boxed().collect(toMap(key -> key, key -> "")));
    AtomicBoolean isFirstRun = new AtomicBoolean(true);
    ReplicatedKv losing =
        (ReplicatedKv)
            Proxy.newProxyInstance(
                ReplicatedKv.class.getClassLoader(),
                new Class<?>[] {ReplicatedKv.class},
                (self, method, arguments) -> {
                  if (method.getName().equals("transact")) {
                    arguments[0] =
                        afterBody(
                            arguments[0],
                            () -> {
                              if (isFirstRun.getAndSet(false)) {
                                CompletableFuture.runAsync(() -> map.put(0, "changed")).join();
                              }
                            });
                  }
                  return method.isDefault()
                      ? InvocationHandler.invokeDefault(self, method, arguments)
                      : method.invoke(kv, arguments);
                });

    assertThat(losing.map("b/", Codec.int32(), Codec.utf8()).entries().removeAll())
        .isEqualTo(3_000);
    assertThat(isFirstRun).isFalse();
  }

  private static Function<Transaction, Object> afterBody(Object body, Runnable action) {
    @SuppressWarnings("unchecked")
    var function = (Function<Transaction, Object>) body;
    return tx -> {
      Object result = function.apply(tx);
      action.run();
      return result;
    };
  }

  @Test
  void boundedReadsAndIdleWatchesAddNoEntries() {
    List<CommitEvent> events = new CopyOnWriteArrayList<>();
    kv.watch(A_AND_B, kv.readTimestamp(A_AND_B, ReadOptions.linearizable()))
        .subscribe(into(events));
    var _ = kv.put(A, A);
    await().atMost(BOUND).until(() -> events.size() == 1);

    // Maintenance may add an entry at any time, so a quiet second is searched for.
    await().atMost(BOUND).until(this::readsAddNothingForASecond);

    var _ = kv.put(B, B);
    await().atMost(BOUND).until(() -> events.size() == 2);
  }

  private boolean readsAddNothingForASecond() {
    List<Long> before = times();
    for (long end = System.nanoTime() + 1_000_000_000; System.nanoTime() - end < 0; ) {
      assertThat(kv.getAll(List.of(A, B))).hasSize(2);
      assertThat(kv.scan(KeyRange.all(), 9)).hasSize(2);
      assertThat(kv.<Boolean>transact(tx -> tx.get(A) != null && tx.get(B) != null)).isTrue();
    }
    return times().equals(before);
  }

  @Test
  void aMirrorOfAQuietGroupComesToACommitOfAnother() {
    try (KvMirror<String, String> mirror =
        kv.map("b/", Codec.utf8(), Codec.utf8()).mirror(9, BOUND)) {
      long ts = kv.put(A, A).timestamp();

      mirror.await(ts, BOUND);

      assertThat(mirror.timestamp()).isGreaterThanOrEqualTo(ts);
    }
  }

  @Test
  void aBlindPrepareMeetsLocksButNoVersions() {
    long before = kv.put(B, B).timestamp() - 1;
    long coordinator = replica("a").server().group().getMostSignificantBits();

    assertThat(prepare("b", TransactionId.decidedBy(coordinator), B, before))
        .isInstanceOf(Outcome.Conflict.class);
    assertThat(prepare("b", TransactionId.decidedBy(coordinator), B, TransactionRequest.BLIND))
        .isInstanceOf(Outcome.Prepared.class);
    assertThat(prepare("b", TransactionId.decidedBy(coordinator), B, TransactionRequest.BLIND))
        .isInstanceOf(Outcome.Locked.class);
  }

  @Test
  void aBodyThatReadsNothingRunsOnceBesideAnotherWriter() {
    AtomicInteger runs = new AtomicInteger();

    boolean _ =
        kv.transact(tx -> {
          tx.put(A, A);
          tx.put(B, A);
          if (runs.incrementAndGet() == 1) {
            var _ = CompletableFuture.supplyAsync(() -> kv.put(B, B)).join();
          }
          return true;
        });

    assertThat(runs).hasValue(1);
    assertThat(kv.get(B)).isEqualTo(A);
  }

  @Test
  void readsOfAHotPairAreNeverTorn() {
    AtomicBoolean ended = new AtomicBoolean();
    AtomicInteger writes = new AtomicInteger();
    List<CompletableFuture<Void>> writers = new ArrayList<>();
    for (int i = 0; i < 4; i++) {
      writers.add(
          CompletableFuture.runAsync(
              () -> {
                while (!ended.get()) {
                  var _ = kv.write(pair(writes.incrementAndGet()));
                }
              },
              task -> new Thread(task).start()));
    }
    try {
      for (int i = 0; i < 20 || (writes.get() < 100 && !writers.get(0).isDone()); i++) {
        assertEqualValues(kv.getAll(List.of(A, B)));
        assertEqualValues(
            kv.entries(A_AND_B).with(ReadOptions.linearizable()).page(null, 9).items());
        assertEqualValues(kv.transact(tx -> tx.scan(A_AND_B, 9)));
      }
    } finally {
      ended.set(true);
    }
    writers.forEach(CompletableFuture::join);
  }

  private static void assertEqualValues(List<KeyValue> both) {
    assertThat(both.get(0).value()).isEqualTo(both.get(1).value());
  }

  private List<Long> times() {
    return List.of("a", "b", "c").stream()
        .map(group -> replica(group).state().applied().lastCommitTs())
        .toList();
  }

  private boolean hasBlindWrites(String group) {
    return replica(group).level().has(Request.BLIND_LEVEL);
  }

  private Outcome prepare(String group, TransactionId id, byte[] key, long startTs) {
    TransactionRequest part =
        new TransactionRequest(startTs, List.of(Mutation.put(key, key)), List.of(), List.of());
    return replica(group)
        .writes()
        .carryOut(new Request.Prepare(id, part, 0), Scheduler.SYSTEM.deadline(BOUND))
        .reply()
        .join()
        .outcomes()
        .get(0);
  }

  private Replica replica(String group) {
    return node.groups().get(group).replica();
  }

  private static List<Mutation> pair(int number) {
    return List.of(Mutation.put(A, bytes("v" + number)), Mutation.put(B, bytes("v" + number)));
  }

  private static Flow.Subscriber<CommitEvent> into(List<CommitEvent> events) {
    return new Flow.Subscriber<>() {
      @Override
      public void onSubscribe(Flow.Subscription subscription) {
        subscription.request(Long.MAX_VALUE);
      }

      @Override
      public void onNext(CommitEvent event) {
        events.add(event);
      }

      @Override
      public void onError(Throwable why) {} // the events are missed

      @Override
      public void onComplete() {}
    };
  }

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }
}
