// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.kvorum.api.BackgroundTask;
import io.kvorum.api.Codec;
import io.kvorum.api.FeedHandler;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KvException;
import io.kvorum.api.KvMap;
import io.kvorum.api.KvMirror;
import io.kvorum.api.MapChange;
import io.kvorum.api.Mutation;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Routes;
import io.kvorum.api.lock.HeldLock;
import io.kvorum.api.lock.Lease;
import io.kvorum.raft.KvGroups;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.KvorumClient;
import io.kvorum.records.Table;
import io.kvorum.records.WorkQueue;
import io.kvorum.testkit.GeneratedValue;
import io.kvorum.testkit.LocalCluster;
import io.kvorum.testkit.simulation.Simulated;
import io.kvorum.testkit.simulation.TestWorld;
import io.kvorum.testkit.simulation.kernel.SimProcess;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Each kind of call waits with an hour's timeout, and then its node or client is closed. */
@Tag("slow")
@Timeout(600)
@Simulated
class ClosedWaitsTest {

  private static final Duration HOUR = Duration.ofHours(1);
  private static final Duration SETTLING = Duration.ofSeconds(3);
  private static final Duration AT_ONCE = Duration.ofSeconds(1);
  private static final byte[] A = "a".getBytes(UTF_8);
  private static final byte[] Z = "z".getBytes(UTF_8);

  record Row(int id, String name) {}

  interface Call {
    void run() throws Exception;
  }

  private final Map<String, Call> calls = new TreeMap<>();
  private final List<Lease> leases = new ArrayList<>();

  @TempDir Path dir;

  @ParameterizedTest
  @CsvSource({
    "node, false, true",
    "node, true, true",
    "node, true, false",
    "client, false, true",
    "client, true, false"
  })
  void eachWaitEndsWithTheClose(String at, boolean isSharded, boolean hasMajority)
      throws Exception {
    try (LocalCluster cluster = LocalCluster.start(dir, 3, node -> node.requestTimeout(HOUR));
        KvorumClient client = client(cluster);
        KvorumClient rival = client(cluster)) {
      KvNode node = cluster.awaitLeader();
      if (isSharded) {
        node.groups().route(Routes.all(KvGroups.FIRST));
        cluster.running().forEach(each -> each.groups().add("second", cluster.group()));
        node.groups().move(KeyRange.from("m".getBytes(UTF_8)), "second", HOUR);
      }
      lease(rival.kv()).lock("taken", HOUR);
      if (at.equals("node")) {
        addCallsOf(node.kv());
        addCallsOf(node, isSharded);
      } else {
        addCallsOf(client.kv());
        calls.put("diagnose", client::diagnose);
      }
      if (!hasMajority) {
        cluster.ids().stream().filter(id -> !id.equals(node.id())).forEach(cluster::stop);
      }
      Map<String, CompletableFuture<String>> ends = new TreeMap<>();
      calls.forEach((name, call) -> ends.put(name, begin(call)));
      Thread.sleep(SETTLING.toMillis());
      ends.values().removeIf(CompletableFuture::isDone);
      assertThat(ends)
          .containsKeys("lock", "join of a feed")
          .hasSizeGreaterThan(hasMajority ? 5 : 25);

      (at.equals("node") ? (AutoCloseable) node : client).close();
      Thread.sleep(AT_ONCE.toMillis());

      Map<String, String> wrong = new TreeMap<>();
      ends.forEach((name, end) -> wrong.put(name, end.getNow("still waits")));
      wrong.values().removeIf(String::isEmpty);
      assertThat(wrong).isEmpty();
    }
    leases.forEach(Lease::close);
  }

  @Test
  void aLockInDoubtIsLostWithTheClose() throws InterruptedException {
    assumeTrue(TestWorld.isSimulated(), "it steps the wall clock");
    HeldLock lock;
    try (KvNode node = KvNode.open(dir)) {
      lock = lease(node.kv()).lock("lock", HOUR);
    }
    SimProcess.current().shiftWallClock(2 * HOUR.toMillis());
    CompletableFuture<String> end = begin(lock::isHeld);
    Thread.sleep(AT_ONCE.toMillis());

    assertThat(end).isCompletedWithValue("");
    assertThat(lock.isHeld()).isFalse();
    leases.forEach(Lease::close);
  }

  private Lease lease(ReplicatedKv kv) {
    Lease lease = Lease.open(kv, HOUR);
    leases.add(lease);
    return lease;
  }

  private static KvorumClient client(LocalCluster cluster) {
    cluster.awaitLeader();
    return KvorumClient.builder().seeds(cluster.address("n1")).requestTimeout(HOUR).start();
  }

  /** Completes with an empty text if the call returns, or fails as the manual says. */
  private static CompletableFuture<String> begin(Call call) {
    CompletableFuture<String> end = new CompletableFuture<>();
    Thread caller =
        new Thread(() -> {
          try {
            call.run();
            end.complete("");
          } catch (Exception e) {
            boolean isOurs = e instanceof KvException || e.getCause() instanceof KvException;
            end.complete(isOurs || e instanceof IllegalStateException ? "" : e.toString());
          }
        });
    caller.setDaemon(true);
    caller.start();
    return end;
  }

  private void addCallsOf(ReplicatedKv kv) {
    long last = kv.write(List.of(Mutation.put(A, A), Mutation.put(Z, Z))).timestamp();
    KvMap<String, String> map = kv.map("map/", Codec.utf8(), Codec.utf8());
    calls.put("get", () -> kv.get(A));
    calls.put("getAsync", () -> kv.getAsync(Z).join());
    calls.put("getAll", () -> kv.getAll(List.of(A, Z)));
    calls.put("get of a later commit", () -> kv.get(A, ReadOptions.atLeast(Long.MAX_VALUE / 2)));
    calls.put("scan", () -> kv.scan(KeyRange.all(), 9));
    calls.put("cursor", () -> kv.openCursor(KeyRange.all()).next());
    calls.put("count", () -> kv.entries(KeyRange.all()).count());
    calls.put("openStream", () -> kv.openStream(A));
    calls.put("put", () -> kv.put(A, A));
    calls.put("putAsync", () -> kv.putAsync(Z, Z).join());
    calls.put("write", () -> kv.write(List.of(Mutation.put(A, A), Mutation.put(Z, Z))));
    calls.put("deletePrefix", () -> kv.deletePrefix("gone".getBytes(UTF_8)));
    calls.put("removeAll", () -> map.entries().removeAll());
    calls.put("counter", () -> kv.counter("counter").increment());
    for (int i = 0; i < 3; i++) {
      calls.put("transact " + i, () -> kv.transact(tx -> map.in(tx).get("hot")));
      calls.put("transactAsync " + i, () -> kv.transactAsync(tx -> tx.get(Z)).join());
      calls.put("putStream " + i, () -> kv.putStream(Z, new GeneratedValue(1, 5 << 20).stream()));
    }
    var sequence = kv.sequence("numbers", 9);
    calls.put("sequence", sequence::next);
    calls.put("sequence beside another", sequence::next);

    KvMirror<String, String> mirror = map.mirror(9, HOUR);
    calls.put("mirror", () -> map.mirror(9, HOUR));
    calls.put("await of a mirror", () -> mirror.await(2 * last, HOUR));
    calls.put("join of a feed", map.feed(handler(false))::join);
    calls.put("join of a failing feed", map.feed(handler(true))::join);

    Lease lease = lease(kv);
    calls.put("lock", () -> lease.lock("taken", HOUR));
    calls.put("lockAsync", () -> lease.lockAsync("taken", HOUR).join());
    calls.put("release", lease.lock("own", HOUR)::close);
    calls.put("register", () -> lease.register(map, "here", "up"));
    Lease closing = lease(kv);
    closing.lock("of a closing lease", HOUR);
    calls.put("close of a lease", closing::close);
    BackgroundTask leader = lease.runAsLeader("rare", "me", HOUR, leadership -> {});
    calls.put("join of a leader", leader::join);
    calls.put("join of a candidate", lease.runAsLeader("taken", "me", HOUR, held -> {})::join);

    WorkQueue<Row> queue = WorkQueue.builder("jobs", Row.class).open(kv);
    calls.put("enqueue", () -> queue.enqueue(new Row(1, "job")));
    calls.put("open of a table", () -> table("early").open(kv, HOUR));
    calls.put("awaitOpen of a table", () -> table("late").openInBackground(kv).awaitOpen(HOUR));
    calls.put("get of an opening table", () -> table("later").openInBackground(kv).get(1));
    calls.put("open of a queue", () -> WorkQueue.builder("q", Row.class).open(kv, HOUR));
  }

  private void addCallsOf(KvNode node, boolean isSharded) {
    String other = node.id().equals("n1") ? "n2" : "n1";
    calls.put("awaitApplied", () -> node.awaitApplied(Long.MAX_VALUE / 2, HOUR));
    calls.put("awaitLeader", () -> node.awaitLeader(HOUR));
    calls.put("addMember", () -> node.addMember("n9", "127.0.0.1:1", HOUR));
    calls.put("members", node::members);
    calls.put("checkpoint", () -> node.checkpoint(HOUR));
    calls.put("status", () -> node.cluster().status());
    calls.put("diagnose", () -> node.cluster().diagnose());
    if (isSharded) {
      calls.put("move", () -> node.groups().move(KeyRange.prefix(A), "second", HOUR));
      calls.put("balance", () -> node.groups().balance(HOUR));
      calls.put("retire", () -> node.groups().retire("second", HOUR));
      calls.put("split", () -> node.groups().split(Z));
    } else {
      calls.put("transferLeadership", () -> node.transferLeadership(other, HOUR));
    }
  }

  private static Table.Builder<Integer, Row> table(String name) {
    return Table.builder(name, Row.class, "id", Integer.class).index("name", "name");
  }

  private static FeedHandler<String, String> handler(boolean fails) {
    return new FeedHandler<>() {
      @Override
      public long position() {
        if (fails) {
          throw new IllegalStateException("as the test wants");
        }
        return 0;
      }

      @Override
      public void reload(Stream<MapChange<String, String>> entries, long position) {}

      @Override
      public void apply(List<MapChange<String, String>> changes, long position) {}
    };
  }
}
