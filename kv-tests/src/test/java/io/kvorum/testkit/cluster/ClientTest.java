// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.Codec;
import io.kvorum.api.Commit;
import io.kvorum.api.CommitEvent;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KvMap;
import io.kvorum.api.KvMirror;
import io.kvorum.api.Mutation;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.OverloadedException;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReadTimestampCompactedException;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Routes;
import io.kvorum.api.StoreFailedException;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.lock.HeldLock;
import io.kvorum.api.lock.Lease;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.KvorumClient;
import io.kvorum.testkit.FreePorts;
import io.kvorum.testkit.LocalCluster;
import io.kvorum.testkit.StableLeader;
import io.kvorum.testkit.process.JavaCommand;
import io.kvorum.testkit.simulation.Simulated;
import java.io.ByteArrayInputStream;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** A client, while its cluster starts, fails and changes. */
@Timeout(300)
@Tag("slow")
@Simulated
class ClientTest {

  private static final Duration PATIENCE = Duration.ofSeconds(90);
  private static final byte[] KEY = "k".getBytes(UTF_8);
  private static final int KEYS = 300; // more than the first page of a cursor

  @TempDir Path folder;

  private final List<KvNode> nodes = new ArrayList<>();

  @AfterEach
  void stop() {
    nodes.forEach(KvNode::close);
  }

  private static KvorumClient client(String seeds) {
    return KvorumClient.builder().seeds(seeds).requestTimeout(PATIENCE).start();
  }

  private static List<String> addresses(int count) {
    return FreePorts.choose(count).stream().map(port -> "127.0.0.1:" + port).toList();
  }

  private KvNode.Builder replica(String id, String address) {
    return KvNode.builder().dataDir(folder.resolve(id)).peer(id, address).requestTimeout(PATIENCE);
  }

  private KvNode start(KvNode.Builder replica) {
    KvNode node = replica.start();
    nodes.add(node);
    return node;
  }

  private KvNode found(KvNode.Builder replica) {
    replica.init();
    return start(replica);
  }

  private static void awaitReason(KvorumClient client, String words) {
    await()
        .atMost(PATIENCE)
        .untilAsserted(() -> assertThat(client.ready().reason()).contains(words));
  }

  private static void fill(ReplicatedKv kv, String value) {
    List<Mutation> puts = new ArrayList<>();
    for (int i = 0; i < KEYS; i++) {
      puts.add(Mutation.put(("c/" + (1000 + i)).getBytes(UTF_8), value.getBytes(UTF_8)));
    }
    kv.write(puts);
  }

  private static MvccCursor cursor(ReplicatedKv kv) {
    return kv.openCursor(KeyRange.prefix("c/".getBytes(UTF_8)));
  }

  private static void showsAllOld(MvccCursor cursor) {
    for (int i = 0; i < KEYS; i++) {
      assertThat(cursor.next()).isTrue();
      assertThat(new String(cursor.key(), UTF_8)).isEqualTo("c/" + (1000 + i));
      assertThat(new String(cursor.value(), UTF_8)).isEqualTo("old");
    }
    assertThat(cursor.next()).isFalse();
  }

  @Test
  void itWaitsForItsClusterAndUsesNoOther() {
    String address = addresses(1).get(0);
    try (KvorumClient client = client(address);
        KvorumClient stranger = KvorumClient.builder().seeds(address).cluster("other").start()) {
      CompletableFuture<Commit> early = client.kv().putAsync(KEY, KEY);
      awaitReason(client, address + " (connection refused)");
      assertThat(client.ready().isYes()).isFalse();

      KvNode node = found(replica("n1", address));
      assertThat(early.join().timestamp()).isPositive();
      await().atMost(PATIENCE).until(() -> client.ready().reason().equals("the leader n1 answers"));
      awaitReason(stranger, "it is of cluster kvorum, not of other");
      refusesAllCalls(stranger, UnavailableException.class, "not of other");
      assertThat(node.kv().get(KEY)).isEqualTo(KEY);

      node.close();
      KvNode anew = found(replica("n1", address).dataDir(folder.resolve("anew")));
      anew.awaitLeader(PATIENCE);
      await()
          .atMost(PATIENCE)
          .untilAsserted(() -> assertThat(client.ready().reason()).contains("start a new client"));
      assertThat(client.ready().reason()).contains("another history").doesNotContain("directories");
      refusesAllCalls(client, StoreFailedException.class, "start a new client");
      try (Lease lease = Lease.open(client.kv(), Duration.ofMinutes(5))) {
        assertThatThrownBy(() -> lease.lock("job", Duration.ofHours(1)))
            .isInstanceOf(StoreFailedException.class);
      }
      assertThat(anew.kv().get(KEY)).isNull();
    }
  }

  private static void refusesAllCalls(KvorumClient client, Class<?> refusal, String why) {
    ReplicatedKv kv = client.kv().withTimeout(Duration.ofMillis(300));
    assertThatThrownBy(() -> kv.put(KEY, new byte[1]))
        .isInstanceOf(refusal)
        .hasMessageContaining(why);
    assertThatThrownBy(() -> kv.get(KEY)).isInstanceOf(refusal);
  }

  @Test
  void closingEndsTheCallsThatWait() {
    KvorumClient client =
        KvorumClient.builder()
            .seeds(addresses(1).get(0))
            .requestTimeout(Duration.ofHours(1))
            .maxInFlight(3, 1 << 20)
            .start();
    ReplicatedKv kv = client.kv();
    List<CompletableFuture<?>> calls =
        List.of(
            kv.getAsync(KEY),
            kv.putAsync(KEY, KEY),
            kv.deleteAsync(KEY),
            kv.writeAsync(List.of(Mutation.put(KEY, KEY, Duration.ofHours(1)))),
            kv.transactAsync(tx -> true));
    assertThatThrownBy(() -> kv.put(KEY, KEY)).isInstanceOf(OverloadedException.class);

    client.close();
    client.close();
    for (CompletableFuture<?> call : calls) {
      assertThatThrownBy(() -> call.get(PATIENCE.toSeconds(), TimeUnit.SECONDS))
          .hasCauseInstanceOf(UnavailableException.class);
    }
    assertThatThrownBy(() -> kv.get(KEY)).hasMessageContaining("closed");
    assertThat(client.ready().reason()).isEqualTo("the client is closed");
  }

  @Test
  void badSettingsAreRefused() {
    KvorumClient.Builder builder = KvorumClient.builder();
    for (Runnable bad :
        List.<Runnable>of(
            builder::start,
            () -> builder.seeds(""),
            () -> builder.seeds("localhost"),
            () -> builder.seeds("localhost:70000"),
            () -> builder.seeds("local host:1"),
            () -> builder.cluster(" "),
            () -> builder.requestTimeout(Duration.ZERO),
            () -> builder.maxInFlight(0, 1),
            () -> builder.maxValueBytes(Integer.MAX_VALUE))) {
      assertThatThrownBy(bad::run).isInstanceOf(InvalidArgumentException.class);
    }
  }

  @Test
  void whatItHasOpenOutlivesTheLeader() throws IOException {
    try (LocalCluster cluster = LocalCluster.start(folder, 3, StableLeader::patient);
        KvorumClient client = client(cluster.address(cluster.awaitLeader().id()));
        Lease lease = Lease.open(client.kv(), Duration.ofMinutes(5));
        HeldLock lock = lease.lock("job", PATIENCE)) {
      ReplicatedKv kv = client.kv();
      KvMap<String, String> map = kv.map("m/", Codec.utf8(), Codec.utf8());
      byte[] large = new byte[5 << 20]; // two blobs
      new Random(1).nextBytes(large);
      kv.putStream(KEY, new ByteArrayInputStream(large));
      fill(kv, "old");
      try (KvMirror<String, String> mirror = map.mirror(10, PATIENCE);
          MvccCursor cursor = cursor(kv);
          InputStream stream = Objects.requireNonNull(kv.openStream(KEY))) {
        fill(kv, "new");
        AtomicBoolean goesOn = new AtomicBoolean(true);
        AtomicLong acknowledged = new AtomicLong();
        Runnable counting =
            () -> {
              while (goesOn.get()) {
                kv.counter("count").increment();
                acknowledged.incrementAndGet();
              }
            };
        List<CompletableFuture<Void>> writers =
            Stream.generate(
                    () -> CompletableFuture.runAsync(counting, task -> new Thread(task).start()))
                .limit(8)
                .toList();
        try {
          await().atMost(PATIENCE).until(() -> acknowledged.get() > 50);
          cluster.stop(cluster.awaitLeader().id());
          long before = acknowledged.get();
          await().atMost(PATIENCE).until(() -> acknowledged.get() > before + 50);
        } finally {
          goesOn.set(false);
        }
        writers.forEach(CompletableFuture::join);
        assertThat(kv.counter("count").get()).isEqualTo(acknowledged.get());

        showsAllOld(cursor);
        assertThat(Arrays.equals(stream.readAllBytes(), large)).isTrue();
        kv.putStream(KEY, new ByteArrayInputStream(large));
        mirror.await(map.guardedBy(lock).put("a", "b").timestamp(), PATIENCE);
        assertThat(mirror.get("a")).isEqualTo("b");
      }
    }
  }

  @Test
  void aCursorOutlivesTheRetention() {
    String address = addresses(1).get(0);
    KvNode node = found(replica("n1", address).retention(Duration.ofSeconds(1)));
    try (KvorumClient client = client(address)) {
      fill(client.kv(), "old");
      try (MvccCursor cursor = cursor(client.kv())) {
        fill(client.kv(), "new");
        await().atMost(PATIENCE).until(() -> node.store().minRetainedTs() > cursor.readTimestamp());
        showsAllOld(cursor);
      }
    }
  }

  @Test
  void idleWatchesOutliveTheRetentionAndFollowTheirKeys() throws InterruptedException {
    String address = addresses(1).get(0);
    KvNode node = found(replica("n1", address).retention(Duration.ofSeconds(4)));
    for (String group : List.of("a", "b")) {
      var _ = node.groups().add(group, "n1=" + address).awaitLeader(PATIENCE);
    }
    node.groups().route(Routes.all("a"));
    byte[] beside = "z".getBytes(UTF_8);
    try (KvorumClient client = client(address)) {
      List<ReplicatedKv> stores = List.of(client.kv(), client.sharded());
      List<BlockingQueue<Object>> signals = new ArrayList<>();
      for (ReplicatedKv kv : stores) {
        signals.add(signals(kv.watch(KeyRange.only(KEY), kv.put(beside, KEY).timestamp())));
      }
      seePuts(stores, signals);
      for (ReplicatedKv kv : stores) {
        long passed = kv.put(beside, KEY).timestamp();
        await()
            .atMost(PATIENCE)
            .untilAsserted(() -> {
              kv.put(beside, KEY);
              assertThatThrownBy(() -> kv.get(beside, ReadOptions.at(passed)))
                  .isInstanceOf(ReadTimestampCompactedException.class);
            });
      }
      node.groups().move(KeyRange.only(KEY), "b", PATIENCE);
      seePuts(stores, signals);
    }
  }

  private static void seePuts(List<ReplicatedKv> stores, List<BlockingQueue<Object>> signals)
      throws InterruptedException {
    for (int i = 0; i < stores.size(); i++) {
      long put = stores.get(i).put(KEY, KEY).timestamp();
      assertThat(signals.get(i).poll(PATIENCE.toSeconds(), TimeUnit.SECONDS))
          .as("store " + i)
          .isEqualTo(put);
    }
  }

  /* The timestamps of the events, and the error. */
  private static BlockingQueue<Object> signals(Flow.Publisher<CommitEvent> watch) {
    BlockingQueue<Object> signals = new LinkedBlockingQueue<>();
    watch.subscribe(
        new Flow.Subscriber<>() {
          @Override
          public void onSubscribe(Flow.Subscription subscription) {
            subscription.request(Long.MAX_VALUE);
          }

          @Override
          public void onNext(CommitEvent event) {
            signals.add(event.commitTs());
          }

          @Override
          public void onError(Throwable error) {
            signals.add(error);
          }

          @Override
          public void onComplete() {}
        });
    return signals;
  }

  @Test
  void cursorsThatAreNeverClosedKeepNoOtherOut() {
    String address = addresses(1).get(0);
    var _ = found(replica("n1", address));
    try (KvorumClient client = client(address)) {
      fill(client.kv(), "old");
      List<MvccCursor> forgotten = Stream.generate(() -> cursor(client.kv())).limit(70).toList();
      fill(client.kv(), "new");
      showsAllOld(forgotten.get(69));
    }
  }

  @Test
  void itFollowsMembersThatAreReplacedOrMove() {
    List<String> at = addresses(4);
    KvNode n1 = found(replica("n1", at.get(0)));
    try (KvorumClient client = client(at.get(0))) {
      client.kv().put(KEY, KEY);
      KvNode n2 = start(replica("n2", at.get(1)).seeds(at.get(0)));
      KvNode n3 = start(replica("n3", at.get(2)).seeds(at.get(0)));
      await().atMost(PATIENCE).until(() -> n2.ready().isYes() && n3.ready().isYes());
      leads(n3, client);
      n3.removeMember("n1", PATIENCE);
      n1.close(); // the only seed
      assertThat(client.kv().get(KEY)).isEqualTo(KEY);

      leads(n2, client); // so the client is connected to the old address
      n2.close();
      KvNode moved = start(replica("n2", at.get(3)).seeds(at.get(2)));
      await().atMost(PATIENCE).until(() -> moved.ready().isYes());
      leads(moved, client);
      client.kv().delete(KEY);
      assertThat(moved.kv().get(KEY)).isNull();
    }
  }

  private static void leads(KvNode node, KvorumClient client) {
    await()
        .atMost(PATIENCE)
        .ignoreException(UnavailableException.class)
        .until(() -> {
          node.transferLeadership(node.id(), Duration.ofSeconds(10));
          return client.ready().reason().equals("the leader " + node.id() + " answers");
        });
  }

  /** The first address of the name is that of a member that has stopped. */
  @Test
  @EnabledOnOs(value = OS.LINUX, disabledReason = "Linux: several loopback addresses")
  @Simulated(false)
  void itNeedsNoRocksDbAndTakesANameWithManyAddresses() throws Exception {
    int port = FreePorts.choose(1).get(0);
    found(replica("gone", "127.0.0.2:" + port)).close();
    KvNode node = found(replica("n1", "127.0.0.1:" + port));
    var _ = node.groups().add("a", "n1=127.0.0.1:" + port).awaitLeader(PATIENCE);
    node.groups().route(Routes.all("a"));

    Path hosts =
        Files.writeString(folder.resolve("hosts"), "127.0.0.2 kv.test\n127.0.0.1 kv.test\n");
    List<String> command =
        new ArrayList<>(
            JavaCommand.of(
                folder,
                List.of(
                    "-Djdk.net.hosts.file=" + hosts,
                    "-Dorg.apache.ratis.thirdparty.io.netty.transport.noNative=true",
                    "-XX:TieredStopAtLevel=1"),
                Child.class.getName(),
                List.of("kv.test:" + port)));
    int path = command.indexOf("-cp") + 1;
    command.set(
        path,
        Stream.of(command.get(path).split(File.pathSeparator, -1))
            .filter(entry -> !entry.contains("rocksdbjni"))
            .collect(Collectors.joining(File.pathSeparator)));
    Path output = folder.resolve("output");
    Process child =
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    try {
      assertThat(child.waitFor(PATIENCE.toSeconds(), TimeUnit.SECONDS)).isTrue();
    } finally {
      child.destroyForcibly();
    }
    assertThat(child.exitValue()).as(Files.readString(output)).isZero();
    assertThat(node.kv().get(KEY)).isEqualTo(KEY);
    assertThat(node.groups().sharded().get(KEY)).isEqualTo(KEY);
  }

  /** A service without a replica. */
  static final class Child {

    private Child() {}

    public static void main(String[] arguments) throws IOException {
      assertThatThrownBy(() -> Class.forName("org.rocksdb.RocksDB"))
          .isInstanceOf(ClassNotFoundException.class);
      try (KvorumClient client =
              KvorumClient.builder()
                  .seeds(arguments[0])
                  .requestTimeout(Duration.ofSeconds(60))
                  .start();
          Lease lease = Lease.open(client.kv(), Duration.ofMinutes(1));
          HeldLock lock = lease.lock("job", Duration.ofSeconds(60))) {
        client.kv().putStream(KEY, new ByteArrayInputStream(new byte[5 << 20]));
        client.kv().guardedBy(lock).put(KEY, KEY);
        client.sharded().put(KEY, KEY);
        assertThat(client.kv("a").get(KEY)).isEqualTo(KEY);
      }
      assertThat(Files.readString(Path.of("/proc/self/maps"))).doesNotContain("rocksdb", "netty");
    }
  }
}
