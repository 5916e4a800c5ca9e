// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.Change;
import io.kvorum.api.Codec;
import io.kvorum.api.Commit;
import io.kvorum.api.CommitEvent;
import io.kvorum.api.GroupExistsException;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.KvListing;
import io.kvorum.api.KvMap;
import io.kvorum.api.KvMirror;
import io.kvorum.api.Mutation;
import io.kvorum.api.MvccStore;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.RoutedRange;
import io.kvorum.api.Routes;
import io.kvorum.api.lock.HeldLock;
import io.kvorum.api.lock.Lease;
import io.kvorum.raft.KvGroups;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.KvorumClient;
import io.kvorum.testkit.LocalCluster;
import io.kvorum.testkit.StableLeader;
import io.kvorum.testkit.simulation.Simulated;
import java.io.ByteArrayInputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Flow;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The keys of {@code node.kv()} leave the first group, and all that was made of it goes on. */
@Timeout(300)
@Tag("slow")
@Simulated
final class SpreadFirstGroupTest {

  private static final Duration PATIENCE = Duration.ofSeconds(60);
  private static final byte[] STAYS = bytes("a");
  private static final byte[] MOVES = bytes("z");
  private static final KeyRange MOVED = KeyRange.from(bytes("k")); // with the keys of locks

  @TempDir Path dir;

  /** What a service has opened before the store is spread. */
  private static final class Service implements AutoCloseable {
    final String name;
    final ReplicatedKv kv;
    final Lease lease;
    final HeldLock lock;
    final KvMap<String, String> map;
    final KvMirror<String, String> mirror;
    final Recorder watch = new Recorder();
    final KvListing<KeyValue> earlier;
    final AtomicBoolean isStopped = new AtomicBoolean();
    final CompletableFuture<Integer> transfers = new CompletableFuture<>();

    Service(String name, ReplicatedKv store) {
      this.name = name;
      this.kv = store.withTimeout(PATIENCE);
      this.lease = Lease.open(kv, Duration.ofSeconds(30));
      this.lock = lease.lock(name, PATIENCE);
      this.map = kv.map("map/", Codec.utf8(), Codec.utf8());
      this.mirror = map.mirror(10, PATIENCE);
      this.earlier =
          kv.entries(KeyRange.prefix(bytes("page/2"))).with(ReadOptions.at(kv.readTimestamp()));
      kv.watch(KeyRange.prefix(bytes("watched/")), kv.readTimestamp()).subscribe(watch);
    }

    void start() {
      var _ = transfers.completeAsync(this::transfer, task -> new Thread(task).start());
    }

    /* Every kind of call. Each round adds one to both counters. */
    private int transfer() {
      int rounds = 0;
      for (; !isStopped.get(); rounds++) {
        kv.transact(tx -> {
          lock.check(tx);
          byte[] next = bytes(String.valueOf(number(tx.get(key("a/"))) + 1));

          tx.put(key("a/"), next);
          tx.put(key("z/"), bytes(String.valueOf(number(tx.get(key("z/"))) + 1)));
          return next;
        });
        assertThat(kv.getAll(List.of(key("a/"), key("z/"))))
            .extracting(entry -> number(entry.value()))
            .containsExactly(rounds + 1, rounds + 1);
        kv.putAsync(key("watched/"), bytes(String.valueOf(rounds))).join();
        assertThat(number(kv.getAsync(key("watched/")).join())).isEqualTo(rounds);
        LockSupport.parkNanos(20_000_000); // a light load
      }
      return rounds;
    }

    byte[] key(String prefix) {
      return bytes(prefix + name);
    }

    @Override
    public void close() {
      isStopped.set(true);
      mirror.close();
      lease.close();
    }
  }

  @Test
  @Simulated(false)
  void callsWatchesMirrorsLocksAndBackupsGoOn() {
    Path backups = dir.resolve("backups");
    try (LocalCluster cluster = LocalCluster.start(dir.resolve("old"), 2, StableLeader::settings);
        KvorumClient client = client(cluster)) {
      KvNode node = cluster.node("n1");
      KvGroups groups = node.groups();
      var _ =
          cluster.node("n2").groups().add("b", "n2=" + cluster.address("n2")).awaitLeader(PATIENCE);
      for (String key : List.of("page/1", "page/2")) {
        node.kv().withTimeout(PATIENCE).put(bytes(key), bytes("old"));
      }
      try (Service onNode = new Service("node", node.kv());
          Service onClient = new Service("client", client.kv())) {
        List<Service> services = List.of(onNode, onClient);
        services.forEach(Service::start);
        assertThatThrownBy(() -> groups.move(MOVED, "b", PATIENCE))
            .hasMessageContaining("no routes");

        groups.route(Routes.all(KvGroups.FIRST));
        groups.move(MOVED, "b", PATIENCE);

        groups.route(Routes.all(KvGroups.FIRST)); // as at each start
        assertThat(groups.ranges()).extracting(RoutedRange::group).containsExactly("(first)", "b");
        await()
            .atMost(PATIENCE)
            .until(() -> node.store().scanAt(MOVED, 1, MvccStore.LATEST).isEmpty());
        node.kv().put(bytes("page/2"), bytes("new"));
        onNode.map.put("key", "value");
        for (Service service : services) {
          int before = service.watch.values(service.key("watched/")).size();
          await()
              .atMost(PATIENCE)
              .until(() ->
                  service.transfers.isDone()
                      || service.watch.values(service.key("watched/")).size() > before + 2);
          service.isStopped.set(true);
          List<Integer> all = IntStream.range(0, service.transfers.join()).boxed().toList();
          for (Service watcher : services) {
            await()
                .atMost(PATIENCE)
                .untilAsserted(
                    () -> assertThat(watcher.watch.values(service.key("watched/"))).isEqualTo(all));
          }
          await().atMost(PATIENCE).until(() -> "value".equals(service.mirror.get("key")));
          assertThat(service.earlier.page(null, 9).items())
              .extracting(KeyValue::value)
              .containsExactly(bytes("old"));
          assertThat(service.lock.isHeld()).isTrue();
          assertThatThrownBy(() -> service.kv.transact(tx -> service.kv.put(STAYS, STAYS)))
              .isInstanceOf(IllegalStateException.class);
        }
        assertThat(onClient.lease.tryLock("node")).isNull();
        onNode.lock.close();
        assertThat(onClient.lease.lock("node", PATIENCE).token())
            .isGreaterThan(onNode.lock.token());
      }
      assertThat(node.kv().scan(KeyRange.prefix(bytes("kvorum.lock/")), 9))
          .as("both leases have followed their keys")
          .isEmpty();
      for (Consumer<ReplicatedKv> firstCall : firstCalls()) {
        try (KvorumClient late = client(cluster)) {
          firstCall.accept(late.kv());
        }
      }

      node.kv()
          .write(List.of(Mutation.put(STAYS, bytes("last")), Mutation.put(MOVES, bytes("last"))));
      var _ = node.backup(backups);
    }

    KvNode.Builder restored = KvNode.builder().dataDir(dir.resolve("new")).cluster("restored");
    restored.restore(backups);
    try (KvNode node = restored.start()) {
      assertThat(node.kv().withTimeout(PATIENCE).getAll(List.of(STAYS, MOVES)))
          .extracting(KeyValue::value)
          .containsExactly(bytes("last"), bytes("last"));
    }
  }

  /* Of a client that has not heard of the routes yet. */
  private static List<Consumer<ReplicatedKv>> firstCalls() {
    byte[] key = bytes("page/2");
    return List.of(
        kv -> assertThat(kv.get(key)).isEqualTo(bytes("new")),
        kv -> assertThat(kv.scanAsync(KeyRange.only(key), 9).join()).hasSize(1),
        kv -> assertThat(kv.map("map/", Codec.utf8(), Codec.utf8()).stream().toList()).hasSize(1),
        kv ->
            assertThat(kv.<byte[]>transact(tx -> Objects.requireNonNull(tx.get(key))))
                .isEqualTo(bytes("new")),
        kv ->
            assertThat(kv.transactAsync(tx -> Objects.requireNonNull(tx.get(key))).join())
                .isEqualTo(bytes("new")),
        kv -> kv.put(MOVES, MOVES),
        kv -> kv.putStream(MOVES, new ByteArrayInputStream(MOVES)),
        kv -> {
          byte[] value = bytes("kept");
          CompletableFuture<Commit> put = kv.putAsync(MOVES, value);
          value[0] = 0; // the array is the caller's again
          put.join();
          assertThat(kv.get(MOVES)).isEqualTo(bytes("kept"));
        });
  }

  @Test
  void aTransactionFollowsItsKeysAndOtherRoutesLeaveTheFirstGroupAlone() {
    try (KvNode node = withGroup("spread")) {
      ReplicatedKv kv = node.kv().withTimeout(PATIENCE);
      kv.put(MOVES, bytes("1"));
      assertThatThrownBy(() -> node.groups().route(Routes.all(KvGroups.FIRST).from(MOVES, "b")))
          .isInstanceOf(InvalidArgumentException.class);

      kv.transact(tx -> {
        int read = number(tx.get(MOVES));
        node.groups().route(Routes.all(KvGroups.FIRST));
        node.groups().move(MOVED, "b", PATIENCE);
        tx.put(MOVES, bytes(String.valueOf(read + 1)));
        return read;
      });

      assertThat(node.groups().get("b").kv().get(MOVES)).isEqualTo(bytes("2"));
      node.groups().move(MOVED, KvGroups.FIRST, PATIENCE);
      assertThat(node.groups().sharded().get(MOVES)).isEqualTo(bytes("2"));
    }
    try (KvNode node = withGroup("apart")) {
      node.groups().route(Routes.all("b"));
      node.groups().sharded().put(STAYS, STAYS);

      assertThatThrownBy(() -> node.groups().route(Routes.all(KvGroups.FIRST)))
          .isInstanceOf(GroupExistsException.class);
      assertThatThrownBy(() -> node.groups().move(MOVED, KvGroups.FIRST, PATIENCE))
          .isInstanceOf(InvalidArgumentException.class);
      assertThat(node.kv().get(STAYS)).isNull();
    }
  }

  @Test
  void theFirstClaimOfANewClientKeepsItsPlaceInTheQueueOfAFurtherGroup() {
    try (KvNode node = withGroup("locks");
        Lease local = Lease.open(node.kv(), PATIENCE)) {
      node.groups().route(Routes.all(KvGroups.FIRST));
      node.groups().move(MOVED, "b", PATIENCE);
      HeldLock held = local.lock("lock", PATIENCE);
      for (int round = 0; round < 10; round++) {
        try (KvorumClient client = KvorumClient.builder().seeds(addressOf(node)).start();
            Lease remote = Lease.open(client.kv(), PATIENCE)) {
          CompletableFuture<HeldLock> first = remote.lockAsync("lock", PATIENCE);
          awaitWaiters(node, 1);
          CompletableFuture<HeldLock> second = local.lockAsync("lock", PATIENCE);
          awaitWaiters(node, 2);

          held.close();

          HeldLock next = first.applyToEither(second, lock -> lock).join();
          assertThat(second).as("the later claim").isNotDone();
          next.close();
          held = second.join();
        }
      }
    }
  }

  @Test
  void aMoveWaitsAtTheLimitOfWritesInFlight() {
    KvNode.Builder tight = KvNode.builder().dataDir(dir).maxInFlight(1, 64L << 20);
    try (KvNode node = withGroup(tight.start())) {
      for (int i = 0; i < 40; i++) { // several batches
        node.kv().put(bytes("z" + i), new byte[60_000]);
      }
      node.groups().route(Routes.all(KvGroups.FIRST));

      node.groups().move(MOVED, "b", PATIENCE);

      assertThat(node.groups().get("b").kv().scan(MOVED, 99)).hasSize(40);
    }
  }

  private static void awaitWaiters(KvNode node, int count) {
    KeyRange queue = KeyRange.prefix(bytes("kvorum.lock/queue/"));
    await()
        .atMost(PATIENCE)
        .pollInterval(Duration.ofMillis(1))
        .until(() -> node.kv().scan(queue, 9).size() == count);
  }

  private static String addressOf(KvNode node) {
    return node.members().values().iterator().next().address();
  }

  private KvNode withGroup(String folder) {
    return withGroup(KvNode.open(dir.resolve(folder)));
  }

  private static KvNode withGroup(KvNode node) {
    String member = node.id() + "=" + addressOf(node);
    var _ = node.groups().add("b", member).awaitLeader(PATIENCE);
    return node;
  }

  private static KvorumClient client(LocalCluster cluster) {
    return KvorumClient.builder().seeds(cluster.address("n1")).requestTimeout(PATIENCE).start();
  }

  private static final class Recorder implements Flow.Subscriber<CommitEvent> {
    private final Queue<Change.Put> puts = new ConcurrentLinkedQueue<>();
    private volatile @Nullable Throwable end;

    List<Integer> values(byte[] key) {
      assertThat(end).isNull();
      return puts.stream()
          .filter(put -> Arrays.equals(put.key(), key))
          .map(put -> number(put.value()))
          .toList();
    }

    @Override
    public void onSubscribe(Flow.Subscription subscription) {
      subscription.request(Long.MAX_VALUE);
    }

    @Override
    public void onNext(CommitEvent event) {
      event.changes().forEach(change -> puts.add((Change.Put) change));
    }

    @Override
    public void onError(Throwable why) {
      end = why;
    }

    @Override
    public void onComplete() {}
  }

  private static int number(byte @Nullable [] value) {
    return value == null ? 0 : Integer.parseInt(new String(value, UTF_8));
  }

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }
}
