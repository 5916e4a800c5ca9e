// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.records;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KvEntry;
import io.kvorum.api.KvListing;
import io.kvorum.api.OutcomeUnknownException;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Routes;
import io.kvorum.api.TryLaterException;
import io.kvorum.raft.KvGroups;
import io.kvorum.raft.KvNode;
import io.kvorum.records.Table;
import io.kvorum.testkit.LocalCluster;
import io.kvorum.testkit.Seeds;
import io.kvorum.testkit.StableLeader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Counts on real nodes beside writers, through restarts, an installed checkpoint and moves. */
@Tag("slow")
class CountsUnderFaultsTest {
  private static final int ROWS = 300;
  private static final int OWNERS = 5;

  record Item(int id, int owner) {}

  @TempDir Path folder;
  private final long seed = Seeds.of(CountsUnderFaultsTest.class);
  private final Map<KvNode, Table<Integer, Item>> tables = new ConcurrentHashMap<>();
  private final AtomicInteger installs = new AtomicInteger();
  private final AtomicInteger writes = new AtomicInteger();
  private final Map<KvNode, Integer> checks = new ConcurrentHashMap<>();
  private final List<CompletableFuture<?>> callers = new ArrayList<>();
  private volatile boolean isOver;

  @Test
  void everyCountIsThatOfItsSnapshot() throws Exception {
    play((store, method, arguments, forward) -> {
      installs.addAndGet(method.equals("installCheckpoint") ? 1 : 0);
      return forward.call();
    });
    assertThat(installs).hasPositiveValue();
  }

  @Test
  void aCountThatShowsALaterWriteIsFound() {
    OtherStores.Link planted =
        (store, method, arguments, forward) -> {
          if (method.equals("queryAt")) {
            arguments[1] = store.lastCommitTs();
          }
          return forward.call();
        };
    assertThatThrownBy(() -> play(planted))
        .hasCauseInstanceOf(AssertionError.class)
        .hasMessageContaining("at its snapshot");
  }

  private void play(OtherStores.Link link) throws Exception {
    OtherStores stores = OtherStores.counting(1 << 20, 16).through(link);
    try (LocalCluster cluster =
        LocalCluster.start(
            folder,
            3,
            node -> {
              StableLeader.manyGroups(node.checkpointEvery(40).localReads(true));
              stores.under(node);
            })) {
      cluster.running().forEach(this::open);
      open(cluster.awaitLeader())
          .insertAll(IntStream.range(0, ROWS).mapToObj(id -> new Item(id, id % OWNERS)).toList());
      List.<Caller>of(this::write, this::write, this::check, this::check).forEach(this::start);
      try {
        disturb(cluster);
      } finally {
        isOver = true;
        CompletableFuture.allOf(callers.toArray(CompletableFuture<?>[]::new)).join();
      }
    }
  }

  private void disturb(LocalCluster cluster) throws InterruptedException {
    awaitCalls();
    KvNode leader = cluster.awaitLeader();
    tables.remove(leader);
    open(cluster.restart(leader.id()));
    awaitCalls();

    KvNode behind = cluster.awaitFollower();
    tables.remove(behind);
    cluster.stop(behind.id());
    for (int i = 0; i < 50; i++) { // the log is purged by the file
      cluster.awaitKv().put(Instances.bytes("filler"), new byte[400_000]);
    }
    cluster.running().forEach(node -> node.checkpoint(Instances.PATIENCE));
    open(cluster.start(behind.id()));
    awaitCalls();

    KvGroups groups = cluster.awaitLeader().groups();
    groups.route(Routes.all(KvGroups.FIRST));
    cluster.running().forEach(node -> node.groups().add("other", cluster.group()));
    byte[] middle =
        cluster
            .awaitKv()
            .scan(KeyRange.prefix(Instances.bytes("t/index/")), ROWS)
            .get(ROWS / 2)
            .key();
    for (String group : List.of("other", KvGroups.FIRST)) {
      groups.move(KeyRange.of(middle, Instances.bytes("t/row/")), group, Instances.PATIENCE);
      awaitCalls();
    }
  }

  private void write(ReplicatedKv kv, Table<Integer, Item> table, Random random) {
    table.put(new Item(random.nextInt(ROWS), random.nextInt(OWNERS)));
    writes.incrementAndGet();
  }

  @SuppressWarnings("ReferenceEquality")
  private void check(ReplicatedKv kv, Table<Integer, Item> table, Random random) {
    KvListing<Item> index = table.entriesBy("owner").map(KvEntry::getValue);
    ReadOptions at = ReadOptions.at(kv.readTimestamp());
    List<Item> rows =
        table.entries().with(at).map(KvEntry::getValue).stream()
            .sorted(Comparator.comparingInt(Item::owner))
            .toList();
    int owner = random.nextInt(OWNERS);
    int offset = random.nextInt(ROWS);
    assertThat(index.with(at).under(owner).count())
        .as("a count at its snapshot")
        .isEqualTo(rows.stream().filter(row -> row.owner == owner).count());
    assertThat(index.with(at).skip(offset).first())
        .as("an offset at its snapshot")
        .isEqualTo(rows.get(offset));
    assertThat(index.count()).as("the total at its snapshot").isEqualTo(ROWS);
    assertThat(index.counts().stream().mapToLong(Map.Entry::getValue).sum())
        .as("each group at its snapshot")
        .isEqualTo(ROWS);
    tables.keySet().stream()
        .filter(node -> node.kv() == kv)
        .forEach(node -> checks.merge(node, 1, Integer::sum));
  }

  private void awaitCalls() throws InterruptedException {
    checks.clear();
    writes.set(0);
    Instances.await(() -> {
      callers.forEach(caller -> caller.getNow(null)); // throws what a caller has found
      return writes.get() >= 50
          && tables.keySet().stream().allMatch(node -> checks.getOrDefault(node, 0) >= 15);
    });
  }

  private interface Caller {
    void call(ReplicatedKv kv, Table<Integer, Item> table, Random random);
  }

  private void start(Caller caller) {
    Random random = new Random(seed + callers.size());
    Runnable calls =
        () -> {
          while (!isOver) {
            tables.forEach((node, table) -> {
              try {
                caller.call(node.kv(), table, random);
              } catch (TryLaterException | OutcomeUnknownException duringAFault) {
                // awaitCalls requires that each node answers again
              }
            });
          }
        };
    callers.add(CompletableFuture.runAsync(calls, task -> new Thread(task).start()));
  }

  private Table<Integer, Item> open(KvNode node) {
    Table<Integer, Item> table =
        Table.builder("t", Item.class, "id", Integer.class).index("owner", "owner").open(node.kv());
    tables.put(node, table);
    return table;
  }
}
