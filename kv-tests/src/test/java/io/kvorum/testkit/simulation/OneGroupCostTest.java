// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KvEntry;
import io.kvorum.api.Mutation;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Routes;
import io.kvorum.raft.KvGroups;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.KvorumClient;
import io.kvorum.records.JobState;
import io.kvorum.records.Table;
import io.kvorum.records.WorkQueue;
import io.kvorum.records.Workers;
import io.kvorum.testkit.LocalCluster;
import io.kvorum.testkit.simulation.kernel.Kernel;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A call whose keys lie in one group costs no more in a sharded store than in an unsharded one. */
@Tag("slow")
@Simulated
final class OneGroupCostTest {

  private static final Duration PATIENCE = Duration.ofMinutes(1);
  private static final byte[] KEY = "t.k1".getBytes(UTF_8);
  private static final byte[] OTHER = "t.k2".getBytes(UTF_8);
  private static final KeyRange KEYS = KeyRange.prefix("t.k".getBytes(UTF_8));

  /**
   * The least cost of so many calls counts. Upkeep adds to some of them, and the cost of a job
   * depends on the order in which its watch and its dispatcher run.
   */
  private static final int REPEATS = 15;

  private static final String ENTRIES = "entries";

  /** A local read sends no message. Single state records come from memory, and do not count. */
  private static final Map<String, List<String>> COUNTED =
      Map.of(
          "messages", List.of("RpcServer.answer"),
          "reads",
              List.of(
                  "InMemoryMvccStore.getAt",
                  "InMemoryMvccStore.scanAt",
                  "InMemoryMvccStore.entriesAt",
                  "InMemoryMvccStore.openCursor"),
          "walks over records",
              List.of("InMemoryMvccStore.scanRecords", "InMemoryMvccStore.openRecords"));

  record Row(int id, String name, String owner) {}

  private final Map<String, Long> counts = new TreeMap<>();
  private boolean isAtClient;
  private int ids;

  @Test
  void withReadsThatAskTheGroup(@TempDir Path dir) {
    Map<String, Map<String, Long>> costs = compare(dir, false);

    assertThat(costs.get("follower: get"))
        .containsEntry("reads", 1L)
        .doesNotContainEntry("messages", 0L);
  }

  @Test
  void withLocalReads(@TempDir Path dir) {
    Map<String, Map<String, Long>> costs = compare(dir, true);

    for (String read :
        List.of(
            "get",
            "read-only transaction",
            "row by index",
            "listing after a write of another row")) {
      assertThat(costs.get("follower: " + read)).as(read).containsEntry("messages", 0L);
    }
  }

  private Map<String, Map<String, Long>> compare(Path dir, boolean localReads) {
    Assumptions.assumeTrue(TestWorld.isSimulated(), "only the simulation counts calls");
    COUNTED.forEach((what, methods) -> {
      counts.put(what, 0L);
      methods.forEach(method -> Kernel.current().countCalls(what, method));
      Kernel.current().onCount(what, () -> counts.merge(what, 1L, Long::sum));
    });
    // The one exception: after each read, a client's watch asks whether its keys have moved.
    Kernel.current().countCalls("a watch checks", "WatchedShards.areComplete");
    Kernel.current()
        .onCount("a watch checks", () -> counts.merge("messages", isAtClient ? -1L : 0, Long::sum));
    Map<String, Map<String, Long>> alone = measure(dir.resolve("alone"), localReads, false);
    Map<String, Map<String, Long>> sharded = measure(dir.resolve("sharded"), localReads, true);

    assertThat(
            alone.keySet().stream()
                .filter(call ->
                    exceeds(requireNonNull(sharded.get(call)), requireNonNull(alone.get(call))))
                .map(call -> call + " costs " + sharded.get(call) + ", not " + alone.get(call)))
        .isEmpty();
    for (String write : List.of("put", "transaction", "row and job")) {
      assertThat(sharded.get("client: " + write)).as(write).containsEntry(ENTRIES, 1L);
    }
    return sharded;
  }

  private static boolean exceeds(Map<String, Long> cost, Map<String, Long> limit) {
    return cost.entrySet().stream()
        .anyMatch(each -> each.getValue() > limit.getOrDefault(each.getKey(), 0L));
  }

  private Map<String, Map<String, Long>> measure(Path dir, boolean localReads, boolean isSharded) {
    try (LocalCluster cluster = LocalCluster.start(dir, 3, node -> node.localReads(localReads));
        KvorumClient client =
            KvorumClient.builder().seeds(cluster.address(cluster.ids().get(0))).start()) {
      KvNode leader = cluster.awaitLeader();
      if (isSharded) {
        cluster.running().forEach(node -> node.groups().add("t", cluster.group()));
        var _ = leader.groups().get("t").awaitLeader(PATIENCE);
        leader.groups().get("t").transferLeadership(leader.id(), PATIENCE);
        leader.groups().route(Routes.all(KvGroups.FIRST));
        leader.groups().move(KeyRange.prefix("t.".getBytes(UTF_8)), "t", PATIENCE);
      }
      sleep(3_000);
      Map<String, Map<String, Long>> costs = new TreeMap<>();
      new TreeMap<>(
              Map.of(
                  "leader",
                  leader.kv(),
                  "follower",
                  cluster.awaitFollower().kv(),
                  "client",
                  client.kv()))
          .forEach((place, kv) -> {
            isAtClient = place.equals("client");
            eachCall(
                kv,
                rows(leader.kv()),
                (name, call) -> costs.put(place + ": " + name, costOf(call, leader)));
          });
      return costs;
    }
  }

  private static Table<Integer, Row> rows(ReplicatedKv kv) {
    return Table.builder("t.rows", Row.class, "id", Integer.class)
        .uniqueIndex("name", "name")
        .index("owner", "owner")
        .open(kv);
  }

  private void eachCall(
      ReplicatedKv kv, Table<Integer, Row> atLeader, BiConsumer<String, Supplier<?>> measured) {
    Table<Integer, Row> rows = rows(kv);
    WorkQueue<Row> jobs = WorkQueue.builder("t.jobs", Row.class).open(kv);
    rows.put(new Row(0, "first", "ann"));

    measured.accept("put", () -> kv.put(KEY, KEY));
    measured.accept(
        "write", () -> kv.write(List.of(Mutation.put(KEY, KEY), Mutation.put(OTHER, KEY))));
    measured.accept("counter", () -> kv.counter("t.counter").add(1));
    measured.accept("prefix delete", () -> kv.deletePrefix("t.none".getBytes(UTF_8)));
    measured.accept("get", () -> kv.get(KEY));
    measured.accept("getAll", () -> kv.getAll(List.of(KEY, OTHER)));
    measured.accept("scan", () -> kv.scan(KEYS, 9));
    measured.accept("timestamp", () -> kv.readTimestamp(KEYS, ReadOptions.linearizable()));
    measured.accept("read-only transaction", () -> kv.transact(tx -> tx.scan(KEYS, 9)));
    measured.accept("transaction", () -> kv.transact(tx -> tx.copy(KEY, OTHER)));
    measured.accept("row", () -> rows.get(0));
    measured.accept("row by index", () -> rows.getBy("name", "first"));
    measured.accept("listing", () -> rows.entries().page(null, 3));
    measured.accept("stream", () -> rows.entries().stream().findFirst());
    measured.accept("listing by index", () -> rows.entriesBy("owner").under("ann").page(null, 3));
    measured.accept(
        "listing after a write of another row",
        () -> {
          atLeader.put(newRow());
          return rows.entriesBy("owner").under("ann").page(null, 3);
        });
    measured.accept(
        "listing after a write of its row",
        () -> {
          Row row = new Row(0, "first" + ++ids, "ann");
          atLeader.put(row);
          return assertThat(rows.entriesBy("owner").under("ann").page(null, 3).items())
              .map(KvEntry::getValue)
              .containsExactly(row);
        });
    measured.accept("update", () -> rows.update(0, row -> new Row(0, "first" + ++ids, "ann")));
    measured.accept("removal of no row", () -> rows.remove(-1));
    measured.accept(
        "row and job",
        () ->
            kv.transact(tx -> {
              Row row = newRow();
              rows.in(tx).insert(row);
              return jobs.in(tx).enqueue(row);
            }));
    measured.accept("listing of jobs", () -> jobs.jobs(JobState.WAITING, null, 3));

    Semaphore done = new Semaphore(0);
    try (Workers _ =
        jobs.work(
            1,
            job -> {
              job.complete(tx -> rows.in(tx).put(job.payload()));
              done.release();
            })) {
      done.acquireUninterruptibly(REPEATS);
      measured.accept(
          "job from start to end",
          () -> {
            String id = jobs.enqueue(newRow());
            done.acquireUninterruptibly();
            return id;
          });
    }
  }

  private Row newRow() {
    ids++;
    return new Row(ids, "row" + ids, "bob");
  }

  private Map<String, Long> costOf(Supplier<?> call, KvNode leader) {
    Map<String, Long> least = new TreeMap<>();
    for (int i = 0; i < REPEATS; i++) {
      sleep(110);
      counts.replaceAll((what, count) -> 0L);
      long before = entries(leader);
      var _ = call.get();
      sleep(10); // for the work that follows its answer
      counts.put(ENTRIES, entries(leader) - before);
      counts.forEach((what, count) -> least.merge(what, count, Math::min));
    }
    return least;
  }

  private static long entries(KvNode leader) {
    return leader.appliedPosition().index()
        + leader.groups().all().values().stream()
            .mapToLong(group -> group.appliedPosition().index())
            .sum();
  }

  private static void sleep(long millis) {
    Kernel.current().sleep(TimeUnit.MILLISECONDS.toNanos(millis));
  }
}
