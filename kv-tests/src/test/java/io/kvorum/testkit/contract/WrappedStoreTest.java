// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.Codec;
import io.kvorum.api.Counter;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KvListing;
import io.kvorum.api.KvMap;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Sequence;
import io.kvorum.api.UnavailableException;
import io.kvorum.records.Table;
import io.kvorum.records.WorkQueue;
import io.kvorum.records.Workers;
import io.kvorum.testkit.StableLeader;
import io.kvorum.testkit.ThrowawayGroup;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A wrapper gives the results of its store, and sees the calls that the Javadoc names. */
@Tag("slow")
@Tag("gate")
class WrappedStoreTest {
  record Item(int id, int kind) {}

  private final ThrowawayGroup group = ThrowawayGroup.start(1, StableLeader::patient);

  @AfterEach
  void close() {
    group.close();
    await(() -> threads("kvorum-resume-wrapped").isEmpty());
  }

  @TestFactory
  Stream<DynamicTest> itKeepsTheContract() {
    List<ReplicatedKv> wrapped = List.of(Decorated.whole(group.kv()));
    return ReplicatedKvContract.promises().stream()
        .map(
            promise ->
                DynamicTest.dynamicTest(
                    promise.words(), () -> promise.check(wrapped, promise.words() + "/")));
  }

  @ParameterizedTest
  @CsvSource({"false, false", "true, false", "false, true", "true, true"})
  void itSeesReadsUnlessItForwardsTheDefaultMethods(
      boolean forwardsDefaults, boolean hasAllInterfaces) {
    List<String> seen = new CopyOnWriteArrayList<>();
    InvocationHandler forward = Proxy.getInvocationHandler(Decorated.of(group.kv(), seen::add));
    ReplicatedKv wrapper =
        (ReplicatedKv)
            Proxy.newProxyInstance(
                getClass().getClassLoader(),
                hasAllInterfaces
                    ? group.kv().getClass().getInterfaces()
                    : new Class<?>[] {ReplicatedKv.class},
                (proxy, method, arguments) ->
                    method.isDefault() && !forwardsDefaults
                        ? InvocationHandler.invokeDefault(proxy, method, arguments)
                        : forward.invoke(proxy, method, arguments));
    Table<Integer, Item> table =
        Table.builder("t", Item.class, "id", Integer.class).index("kind", "kind").open(wrapper);
    KvMap<String, String> map = wrapper.map("m/", Codec.utf8(), Codec.utf8());
    Counter counter = wrapper.counter("c");
    Sequence sequence = wrapper.sequence("s", 1);
    KvListing<?> all = wrapper.entries(KeyRange.all());

    seen.clear();
    table.put(new Item(1, 1));
    assertThat(seen).containsOnlyOnce("transact").doesNotContain("get", "put");

    Set<String> accesses =
        Set.of("get", "getAll", "scan", "openCursor", "put", "write", "transact");
    for (Runnable call :
        List.<Runnable>of(
            () -> table.get(1),
            () -> table.entriesBy("kind").page(null, 1),
            () -> table.entriesBy("kind").count(),
            () -> map.put("a", ""),
            () -> map.get("a"),
            map::size,
            counter::get,
            sequence::next,
            all::first)) {
      seen.clear();
      call.run();
      assertThat(seen.stream().anyMatch(accesses::contains))
          .as("%s", seen)
          .isEqualTo(!forwardsDefaults);
    }
  }

  @Test
  void aSequenceWorksInABody() {
    ReplicatedKv wrapped = Decorated.whole(group.kv());
    long first = wrapped.transact(tx -> wrapped.sequence("ids", 10).next());
    assertThat(first).isOne();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void noCallOfAListingGoesRoundIt(boolean hasAllInterfaces) {
    AtomicBoolean denies = new AtomicBoolean();
    Set<String> checked = Set.of("get", "getAll", "scan", "reverseScan", "openCursor", "transact");
    InvocationHandler calls =
        Proxy.getInvocationHandler(
            Decorated.whole(
                group.kv(),
                name -> {
                  if (denies.get() && checked.contains(name)) {
                    throw new SecurityException();
                  }
                }));
    Class<?>[] types =
        hasAllInterfaces
            ? group.kv().getClass().getInterfaces()
            : new Class<?>[] {ReplicatedKv.class};
    Table<Integer, Item> table =
        Table.builder("t", Item.class, "id", Integer.class)
            .uniqueIndex("kind", "kind")
            .open((ReplicatedKv) Proxy.newProxyInstance(getClass().getClassLoader(), types, calls));
    table.put(new Item(1, 1));
    KvListing<?> index = table.entriesBy("kind");
    assertThat(index.count()).isOne();

    denies.set(true);
    List<Supplier<?>> denied =
        List.of(
            table.entries()::count,
            index::count,
            index.skip(1)::count,
            index.counts()::count,
            index.underAny(List.of(1))::count,
            () -> index.page(null, 1),
            () -> Optional.ofNullable(table.getBy("kind", 1)),
            index::removeAll);
    assertThat(denied)
        .allSatisfy(call -> assertThatThrownBy(call::get).isInstanceOf(SecurityException.class));
  }

  @Test
  void aRewriteKeepsExpiriesThatItsTransactionsHide() {
    KvMap<Integer, String> old = group.kv().map("m/", Codec.int32(), Codec.utf8());
    group
        .kv()
        .transact(
            tx -> {
              for (int key = 0; key < 100; key++) {
                old.in(tx).put(key, "old", Duration.ofHours(1));
              }
              return true;
            });
    AtomicBoolean isChanged = new AtomicBoolean();
    ReplicatedKv overtaken =
        Decorated.of(
            group.kv(),
            name -> {
              if (name.equals("write") && !isChanged.getAndSet(true)) {
                old.put(98, "changed", Duration.ofHours(1));
                old.remove(99);
              }
            });
    Codec<String> upper = Codec.utf8().as(text -> text, text -> text.toUpperCase(Locale.ROOT));

    long rewritten =
        Decorated.withPlainTransactions(overtaken).map("m/", Codec.int32(), upper).rewriteAll();

    assertThat(old.keys().stream()).hasSize(99).allMatch(key -> old.expiryOf(key).isPresent());
    assertThat(rewritten).isEqualTo(99);
    assertThat(old.get(98)).isEqualTo("CHANGED");
    assertThat(old.entries().to(98).stream()).allMatch(entry -> entry.getValue().equals("OLD"));
  }

  @Test
  void itsWorkersEndWithTheNodeAndNotBefore() {
    WorkQueue<Item> queue =
        WorkQueue.builder("wrapped", Item.class).open(Decorated.whole(group.kv()));
    try (Workers workers = queue.work(1, job -> {})) {
      queue.enqueue(new Item(1, 1));
      Awaitility.await().atMost(Duration.ofMinutes(1)).until(() -> queue.statistics().depth() == 0);
      assertThat(hasWorkers()).isTrue();

      group.node().close();
      Awaitility.await().atMost(Duration.ofMinutes(1)).until(() -> !hasWorkers());
    }
  }

  @Test
  void itsWorkersGoOnWithEachNextNodeAndKeepNoJvmAliveMeanwhile() throws Exception {
    AtomicReference<ReplicatedKv> node = new AtomicReference<>(group.kv());
    ReplicatedKv switching = forwardingTo(node::get);
    BlockingQueue<Item> ran = new LinkedBlockingQueue<>();
    try (Workers workers = queueOn(switching).work(1, job -> ran.add(job.payload()))) {
      group.node().close();
      for (int restart = 1; restart <= 2; restart++) {
        await(() -> !hasWorkers());
        assertThat(workers.failure()).isPresent();

        try (ThrowawayGroup next = ThrowawayGroup.start(1, StableLeader::patient)) {
          await(() -> threads("kvorum-resume-wrapped").size() == 1);
          assertThat(threads("kvorum-resume-wrapped")).allMatch(Thread::isDaemon);
          WorkQueue<Item> queue = queueOn(next.kv());
          queue.enqueue(new Item(restart, 1));
          node.set(next.kv());
          assertThat(ran.poll(1, TimeUnit.MINUTES)).isEqualTo(new Item(restart, 1));
          await(() -> workers.failure().isEmpty() && queue.statistics().depth() == 0);
        }
      }
      await(() -> !hasWorkers());
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void newWorkersOfTheSameQueueReplaceThoseThatOutlivedTheirNode(boolean haveResumed) {
    AtomicReference<ReplicatedKv> node = new AtomicReference<>(group.kv());
    ReplicatedKv switching = forwardingTo(node::get);
    try (ThrowawayGroup next = ThrowawayGroup.start(1, StableLeader::patient);
        Workers unused = queueOn(switching).work(1, job -> {})) {
      WorkQueue<Item> direct = queueOn(next.kv());
      group.node().close();
      await(() -> !hasWorkers());
      node.set(next.kv());
      if (haveResumed) {
        // Workers of another queue or store replace none.
        WorkQueue.builder("other", Item.class).open(switching).work(1, job -> {}).close();
        direct.work(1, job -> {}).close();
        direct.enqueue(new Item(1, 1));
        await(() -> direct.statistics().depth() == 0);
      }

      queueOn(switching).work(1, job -> {}).close();
      await(() -> threads("kvorum-resume-wrapped").isEmpty() && !hasWorkers());
    }
  }

  @Test
  void workersWithoutAWrapperWaitForNoOtherNode() {
    try (Workers unused = queueOn(group.kv()).work(1, job -> {})) {
      group.node().close();
      await(() -> !hasWorkers());
      assertThat(threads("kvorum-resume-wrapped")).isEmpty();
    }
  }

  @Test
  void aBackgroundTaskGoesOnWithItsNextNode() {
    ReplicatedKv closed = group.kv();
    group.node().close();
    try (ThrowawayGroup next = ThrowawayGroup.start(1, StableLeader::patient)) {
      AtomicInteger calls = new AtomicInteger();
      ReplicatedKv switching = forwardingTo(() -> calls.incrementAndGet() < 3 ? closed : next.kv());
      Table<Integer, Item> table =
          Table.builder("t", Item.class, "id", Integer.class).openInBackground(switching);
      Awaitility.await()
          .atMost(Duration.ofMinutes(1))
          .ignoreException(UnavailableException.class)
          .until(() -> table.get(1) == null);
    }
  }

  @Test
  void anOpenInTheBackgroundDoesNotWaitForIt() {
    CompletableFuture<ReplicatedKv> started =
        new CompletableFuture<ReplicatedKv>().orTimeout(1, TimeUnit.MINUTES);
    Table<Integer, Item> table =
        Table.builder("t", Item.class, "id", Integer.class)
            .openInBackground(forwardingTo(started::join));

    assertThat(started.complete(group.kv())).isTrue();
    table.awaitOpen(Duration.ofMinutes(1));
  }

  private static ReplicatedKv forwardingTo(Supplier<ReplicatedKv> target) {
    Class<?>[] types = {ReplicatedKv.class};
    InvocationHandler forward =
        (proxy, method, arguments) ->
            Proxy.getInvocationHandler(Decorated.of(target.get())).invoke(proxy, method, arguments);
    return (ReplicatedKv) Proxy.newProxyInstance(types[0].getClassLoader(), types, forward);
  }

  private static WorkQueue<Item> queueOn(ReplicatedKv kv) {
    return WorkQueue.builder("wrapped", Item.class).open(kv);
  }

  private static void await(Callable<Boolean> condition) {
    Awaitility.await().atMost(Duration.ofMinutes(1)).until(condition);
  }

  private static boolean hasWorkers() {
    return !threads("kvorum-queue-wrapped").isEmpty();
  }

  private static List<Thread> threads(String prefix) {
    return Thread.getAllStackTraces().keySet().stream()
        .filter(thread -> thread.getName().startsWith(prefix))
        .toList();
  }
}
