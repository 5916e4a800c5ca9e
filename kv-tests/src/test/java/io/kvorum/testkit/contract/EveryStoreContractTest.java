// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.contract;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.DynamicContainer.dynamicContainer;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.Mutation;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.raft.KvGroup;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.KvorumClient;
import io.kvorum.raft.observe.Call;
import io.kvorum.raft.observe.CallOutcome;
import io.kvorum.raft.observe.NodeStatistics;
import io.kvorum.raft.observe.TimeObserver;
import io.kvorum.testkit.LocalCluster;
import io.kvorum.testkit.StableLeader;
import io.kvorum.testkit.simulation.Simulated;
import java.io.ByteArrayInputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicContainer;
import org.junit.jupiter.api.DynamicNode;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * The contract through a client and on an additional group, and the same numbers from every store.
 * The other tests of this package run the contract on a node's first group and on its sharded
 * store.
 */
@Timeout(900)
@Tag("slow")
@Simulated
class EveryStoreContractTest {

  private static final Duration PATIENCE = Duration.ofMinutes(2);
  private static final String FURTHER = "further";
  private static final String OF_NODES = "of-nodes";

  @TempDir static Path folder;
  private static LocalCluster cluster;
  private static List<KvorumClient> clients;

  @BeforeAll
  static void start() {
    cluster = LocalCluster.start(folder, 3, StableLeader::patient);
    for (String group :
        Stream.concat(ShardedKvContractTest.GROUPS.stream(), Stream.of(FURTHER, OF_NODES))
            .toList()) {
      for (KvNode node : cluster.running()) {
        var _ = node.groups().add(group, cluster.group());
      }
    }
    clients =
        Stream.of("n1", "n2")
            .map(seed ->
                KvorumClient.builder()
                    .seeds(cluster.address(seed))
                    .requestTimeout(PATIENCE)
                    .start())
            .toList();
    ShardedKvContractTest.route(cluster);
  }

  @AfterAll
  static void stop() {
    clients.forEach(KvorumClient::close);
    cluster.close();
  }

  private static List<ReplicatedKv> ofClients(Function<KvorumClient, ReplicatedKv> store) {
    return clients.stream().map(store).toList();
  }

  @TestFactory
  Stream<DynamicNode> promises() {
    return Stream.of(
        promises("first group of a client", ofClients(KvorumClient::kv)),
        promises("further group of a client", ofClients(client -> client.kv(FURTHER))),
        promises(
            "further group of a node",
            cluster.running().stream().map(node -> node.groups().get(OF_NODES).kv()).toList()),
        begin(
            "sharded store of a client",
            ShardedKvContractTest.promises(ofClients(KvorumClient::sharded))));
  }

  private static DynamicContainer promises(String store, List<ReplicatedKv> replicas) {
    return begin(
        store,
        ReplicatedKvContract.promises().stream()
            .map(promise ->
                dynamicTest(
                    store + ": " + promise.words(),
                    () -> promise.check(replicas, store + "/" + promise.words() + "/"))));
  }

  /* The promises mostly wait, and these stores share no keys. So each store has a thread. */
  private static DynamicContainer begin(String store, Stream<DynamicTest> tests) {
    ExecutorService thread = Executors.newSingleThreadExecutor();
    List<DynamicTest> ends = new ArrayList<>();
    for (DynamicTest test : tests.toList()) {
      Future<?> end = thread.submit(() -> assertDoesNotThrow(test.getExecutable()));
      ends.add(dynamicTest(test.getDisplayName(), () -> end.get(10, TimeUnit.MINUTES)));
    }
    thread.shutdown();
    return dynamicContainer(store, ends);
  }

  /** A store, and the place where its calls are counted. */
  private record Observed(
      ReplicatedKv kv,
      Consumer<TimeObserver> add,
      Consumer<TimeObserver> remove,
      Supplier<NodeStatistics.Transactions> counts) {}

  @Test
  void callsOfANodeAreTimedAndItsConflictsCounted() {
    KvNode node = cluster.node("n1");
    KvGroup group = node.groups().get(FURTHER);
    check(
        "node",
        new Observed(
            group.kv(),
            group::addTimeObserver,
            group::removeTimeObserver,
            () -> group.statistics().transactions()));
    for (ReplicatedKv kv : List.of(node.kv(), node.groups().sharded())) {
      check(
          "node",
          new Observed(
              kv,
              node::addTimeObserver,
              node::removeTimeObserver,
              () -> node.statistics().transactions()));
    }
  }

  @Test
  void callsOfAClientAreTimedAndItsConflictsCounted() {
    try (KvorumClient client =
        KvorumClient.builder().seeds(cluster.address("n3")).requestTimeout(PATIENCE).start()) {
      for (ReplicatedKv kv : List.of(client.kv(), client.kv(FURTHER), client.sharded())) {
        check(
            "client",
            new Observed(
                kv, client::addTimeObserver, client::removeTimeObserver, client::transactions));
      }
    }
  }

  private static void check(String who, Observed store) {
    ReplicatedKv kv = store.kv();
    byte[] key = ("~timed/" + who).getBytes(UTF_8);
    KeyRange range = KeyRange.prefix(key);
    Queue<String> told = new ConcurrentLinkedQueue<>();
    TimeObserver observer =
        new TimeObserver() {
          @Override
          public void called(Call call, CallOutcome outcome, long nanos) {
            told.add(call + " " + outcome + " " + (nanos > 0));
          }
        };
    List<String> expected = new ArrayList<>();
    BiConsumer<Call, Runnable> times =
        (call, work) -> {
          work.run();
          expected.add(call + " SUCCESS true");
        };
    store.add().accept(observer);
    try {
      times.accept(Call.PUT, () -> kv.put(key, key));
      times.accept(Call.PUT, () -> kv.putAsync(key, key).join());
      times.accept(Call.WRITE, () -> kv.write(List.of(Mutation.put(key, key))));
      times.accept(Call.WRITE, () -> kv.counter("~counted/" + who).increment());
      times.accept(Call.STREAM, () -> kv.putStream(key, new ByteArrayInputStream(key)));
      times.accept(Call.GET, () -> kv.get(key));
      times.accept(Call.GET, () -> kv.getAsync(key).join());
      times.accept(Call.SCAN, () -> kv.scan(range, 1));
      times.accept(Call.OPEN, () -> kv.openCursor(range).close());
      times.accept(Call.DELETE, () -> kv.delete(key));
      times.accept(Call.DELETE_PREFIX, () -> kv.deletePrefix(key));
      assertThatThrownBy(() -> kv.put(new byte[0], key))
          .isInstanceOf(InvalidArgumentException.class);
      expected.add("PUT REFUSED true");

      NodeStatistics.Transactions before = store.counts().get();
      AtomicBoolean isFirstRun = new AtomicBoolean(true);
      times.accept(
          Call.TRANSACTION,
          () ->
              kv.transact(tx -> {
                var _ = tx.get(key);
                if (isFirstRun.getAndSet(false)) { // from another thread, which may write
                  times.accept(
                      Call.PUT,
                      () ->
                          CompletableFuture.runAsync(
                                  () -> kv.put(key, key), task -> new Thread(task).start())
                              .join());
                }
                tx.put(key, key);
                return true;
              }));
      assertThat(store.counts().get())
          .isEqualTo(new NodeStatistics.Transactions(before.conflicts() + 1, before.retries() + 1));
      await().atMost(PATIENCE).until(() -> told.size() >= expected.size());
      assertThat(told).containsExactlyInAnyOrderElementsOf(expected);
      assertThat(told).map(line -> Call.valueOf(line.split(" ", -1)[0])).contains(Call.values());
    } finally {
      store.remove().accept(observer);
    }
  }
}
