// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.KeyRange;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Routes;
import io.kvorum.api.internal.DiskReads;
import io.kvorum.api.internal.Prefetching;
import io.kvorum.api.internal.StoreInternals;
import io.kvorum.raft.KvGroups;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.KvorumClient;
import io.kvorum.raft.SimulatedStart;
import io.kvorum.raft.internal.node.resources.Environment;
import io.kvorum.raft.internal.ratis.RatisEnvironment;
import io.kvorum.records.Table;
import io.kvorum.testkit.LocalCluster;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A node whose stores say that they are cold: which keys they are told, and what it reports. */
@Tag("slow")
@Timeout(120)
class ColdNodeTest implements Prefetching {

  record Row(int id, String text) {}

  private static final int ROWS = 37;

  @TempDir Path dir;
  private LocalCluster cluster;
  private KvNode node;
  private final List<Integer> ofCalls = new CopyOnWriteArrayList<>();
  private final List<Integer> ofMessages = new CopyOnWriteArrayList<>();
  private final AtomicInteger scans = new AtomicInteger();
  private volatile DiskReads diskReads = DiskReads.NONE;

  @Override
  public boolean isCold() {
    return true;
  }

  @Override
  public void begin(List<byte[]> keys) {
    ofCalls.add(keys.size());
  }

  @Override
  public void begin(Supplier<List<byte[]>> keys, long bytes) {
    ofMessages.add(keys.get().size());
  }

  @Override
  public Executor readers(Executor usual) {
    return scan -> {
      scans.incrementAndGet();
      usual.execute(scan);
    };
  }

  @Override
  public DiskReads diskReads() {
    return diskReads;
  }

  @BeforeEach
  void start() {
    Environment cold = cold(Environment.class, new RatisEnvironment());
    cluster = LocalCluster.start(dir, 1, builder -> SimulatedStart.runOn(builder, cold));
    node = cluster.awaitLeader();
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  private <T> T cold(Class<T> type, Object real) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (self, method, arguments) -> {
              Class<?> returned = method.getReturnType();
              try {
                Object result = method.invoke(real, arguments);
                if (returned == CheckpointableStore.class || returned == Environment.Stores.class) {
                  return cold(returned, result);
                }
                return returned == Prefetching.class ? this : result;
              } catch (InvocationTargetException e) {
                throw e.getCause();
              }
            }));
  }

  @Test
  void callsThatKnowSeveralKeysNameThemTogether() {
    insertAndReplace(node.kv(), "rows");

    List<byte[]> keys = IntStream.range(0, 50).mapToObj(i -> ("k" + i).getBytes(UTF_8)).toList();
    try (KvorumClient client = KvorumClient.builder().seeds(cluster.address(node.id())).start()) {
      assertThat(client.kv().getAll(keys)).isEmpty();
    }
    assertThat(ofMessages).contains(keys.size());

    node.groups().route(Routes.all(KvGroups.FIRST));
    insertAndReplace(node.groups().sharded(), "sharded");
  }

  private void insertAndReplace(ReplicatedKv kv, String name) {
    Table<Integer, Row> table = Table.builder(name, Row.class, "id", Integer.class).open(kv);
    List<Row> rows = IntStream.range(0, ROWS).mapToObj(id -> new Row(id, "text")).toList();
    for (Runnable call : List.<Runnable>of(() -> table.insertAll(rows), () -> table.putAll(rows))) {
      ofCalls.clear();
      ofMessages.clear();
      call.run();
      assertThat(ofCalls).as("the reads of the call").contains(ROWS);
      assertThat(ofMessages).as("its entry in the log").anyMatch(keys -> keys >= ROWS);
    }
    assertThat(table.getAll(List.of(1, 2))).hasSize(2);
  }

  @Test
  void scansThatAreAsynchronousOrAClientsRunWhereTheStoreSays() {
    byte[] key = "k".getBytes(UTF_8);
    node.kv().put(key, key);
    try (KvorumClient client = KvorumClient.builder().seeds(cluster.address(node.id())).start()) {
      int before = scans.get();
      assertThat(node.kv().scanAsync(KeyRange.prefix(key), 5).join()).hasSize(1);
      assertThat(scans).hasValue(before + 1);
      assertThat(client.kv().scan(KeyRange.prefix(key), 5)).hasSize(1);
      assertThat(scans).hasValueGreaterThan(before + 1);
    }
  }

  @Test
  void theDiagnosisNamesReadsOfTheDiskOnlyWhileTheyHoldUpWrites() {
    diskReads = new DiskReads(1_000_000, 3_600_000_000_000L, 0.1); // many misses, and old waits
    assertThat(problems()).isEmpty();
    assertThat(StoreInternals.of(node.kv()).diskReads()).isEqualTo(diskReads);

    diskReads = new DiskReads(8_000, 8_000_000_000L, 0.8);
    assertThat(problems())
        .singleElement()
        .asString()
        .startsWith("Reads of the disk hold up writes on " + node.id())
        .contains("80 % of the last 10 s");
  }

  private List<String> problems() {
    return node.cluster().diagnose().problems().stream().filter(p -> p.contains("Reads")).toList();
  }
}
