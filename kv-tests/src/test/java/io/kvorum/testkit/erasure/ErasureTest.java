// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.erasure;

import static io.kvorum.testkit.erasure.MarkedData.PATIENCE;
import static io.kvorum.testkit.erasure.MarkedData.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.Codec;
import io.kvorum.api.FeedHandler;
import io.kvorum.api.GroupMember;
import io.kvorum.api.KvMap;
import io.kvorum.api.KvSnapshot;
import io.kvorum.api.MapChange;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReadTimestampCompactedException;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Routes;
import io.kvorum.api.SyncMode;
import io.kvorum.api.UnavailableException;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.backup.BackupFolder;
import io.kvorum.testkit.FreePorts;
import io.kvorum.testkit.LocalCluster;
import io.kvorum.testkit.ThrowawayGroup;
import io.kvorum.testkit.process.ProcessCluster;
import io.kvorum.testkit.process.RelayedHosts;
import io.kvorum.testkit.process.ReplicaConversation;
import io.kvorum.testkit.process.ReplicaProgram;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Deleted data is in the files before an erasure, and in none of them afterwards. */
@Timeout(600)
class ErasureTest {
  private static final byte[] KEY = bytes("key");

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path folder;

  @Test
  void theCallCoversEveryKindOfDataAndTheBackups() throws IOException {
    Path backups = folder.resolve("backups");
    Path directory = folder.resolve("n1");
    KvNode.Builder builder = KvNode.builder().dataDir(directory).peer("n1", address());
    try (KvNode node = builder.start();
        var keeper = node.keepClusterBackups(backups, Duration.ofDays(1))) {
      MarkedData data = new MarkedData(node.kv());
      data.write();
      node.backup(backups);
      data.delete();
      long deleted = node.kv().put(KEY, KEY).timestamp();
      assertThat(Marks.kindsIn(directory)).containsAll(MarkedData.KINDS);
      assertThat(Marks.in(directory).keySet()).anyMatch(file -> file.toString().endsWith(".sst"));

      try (KvSnapshot _ = node.kv().snapshot()) {
        assertThatThrownBy(() -> node.cluster().erase(PATIENCE))
            .isInstanceOf(UnavailableException.class)
            .hasMessageContainingAll(
                "nothing was erased", "snapshot", "pid " + ProcessHandle.current().pid());
      }
      Instant called = Instant.now().minusMillis(1);
      Instant erased = eraseBesideWrites(node, node.kv());

      assertThat(Marks.in(directory)).isEmpty();
      assertThat(erased).isAfter(called).isEqualTo(node.cluster().status().erasedBefore());
      assertThat(node.statistics().erasedBefore()).isEqualTo(erased);
      assertThatThrownBy(() -> node.kv().get(KEY, ReadOptions.at(deleted)))
          .isInstanceOf(ReadTimestampCompactedException.class);
      Path later = node.backup(backups).path();
      assertThat(Marks.in(later)).isEmpty();
      assertThat(BackupFolder.erasedBefore(later)).isEqualTo(erased);
      assertThat(BackupFolder.erasedBefore(backups)).isBefore(called);
      assertThat(Marks.in(backups)).isNotEmpty();
      assertThat(keeper.problem()).isEmpty();
    }
    assertThat(BackupFolder.verify(backups).warnings()).as("the archive has no gap").isEmpty();
    BackupFolder.prune(backups, 1, Duration.ZERO);
    assertThat(Marks.in(backups)).isEmpty();
    assertThat(BackupFolder.erasedBefore(backups)).isAfter(Instant.EPOCH);
    builder.dataDir(folder.resolve("restored")).restore(backups);
    try (KvNode restored = builder.start()) {
      new MarkedData(restored.kv()).checkLiveData();
      assertThat(Marks.in(folder)).isEmpty();
    }
  }

  @Tag("slow")
  @ParameterizedTest
  @EnumSource(SyncMode.class)
  void aMemberThatIsAwayHoldsItBackUntilItReturns(SyncMode mode) throws IOException {
    try (LocalCluster cluster = LocalCluster.start(folder, 3, node -> node.fsmSyncMode(mode))) {
      KvNode node = cluster.awaitLeader();
      for (String group : List.of("low", "high")) {
        cluster.running().forEach(each -> each.groups().add(group, cluster.group()));
        node.groups().get(group).awaitLeader(PATIENCE);
      }
      node.groups().route(Routes.all("low"));
      MarkedData data = new MarkedData(node.groups().sharded());
      data.write();
      node.groups().move(MarkedData.MOVED, "high", PATIENCE);
      cluster.running().forEach(each -> each.groups().get("low").checkpoint(PATIENCE));
      String away =
          cluster.ids().stream().filter(id -> !id.equals(node.id())).findAny().orElseThrow();
      cluster.stop(away);
      data.delete();
      assertThat(Marks.kindsIn(folder)).containsAll(MarkedData.KINDS);
      Instant called = Instant.now().minusMillis(1);

      var call =
          CompletableFuture.supplyAsync(() -> eraseBesideWrites(node, node.groups().sharded()));
      await()
          .atMost(PATIENCE)
          .until(() ->
              node.cluster()
                  .status()
                  .erasureWaitsFor()
                  .orElse("")
                  .contains(away + ", which does not answer"));
      assertThat(node.cluster().status().erasedBefore()).isBefore(called);
      assertThat(call).isNotDone();
      cluster.start(away);

      assertThat(call.join()).isAfter(called);
      assertThat(Marks.in(folder)).isEmpty();
      new MarkedData(cluster.node(away).groups().sharded()).checkLiveData();
      cluster.awaitConverged();
      assertThat(cluster.running().stream().map(KvNode::hash).distinct()).hasSize(1);
    }
  }

  @Tag("slow")
  @Test
  void aLearnerErasesAndMayCall() throws IOException {
    String seed = address();
    try (KvNode voter = seeded("n1", seed, seed);
        KvNode learner = seeded("n2", address(), seed)) {
      await().atMost(PATIENCE).until(() -> learner.ready().isYes());
      MarkedData data = new MarkedData(learner.kv());
      data.write();
      learner.checkpoint(PATIENCE);
      data.delete();
      assertThat(Marks.kindsIn(folder.resolve("n2"))).containsAll(MarkedData.KINDS);

      var _ = eraseBesideWrites(learner, learner.kv());

      assertThat(Marks.in(folder)).isEmpty();
      assertThat(voter.members().get("n2").role()).isEqualTo(GroupMember.Role.LEARNER);
      data.checkLiveData();
    }
  }

  @Tag("slow")
  @Test
  void itGoesOnAfterKills() throws IOException {
    Random random = new Random(MarkedData.SEED);
    List<SyncMode> modes = List.of(SyncMode.values());
    String sync = "sync=" + modes.get(random.nextInt(modes.size()));
    try (ProcessCluster cluster =
        ProcessCluster.start(
            folder,
            RelayedHosts.create(folder, 3),
            3,
            Program.class.getName(),
            List.of(sync, "election=800-1600"))) {
      cluster.awaitEveryLog();
      ask(cluster, "FILL");
      cluster
          .ids()
          .forEach(
              id -> assertThat(Marks.kindsIn(cluster.directory(id))).containsAll(MarkedData.KINDS));
      Instant called = Instant.now().minusMillis(1);
      ask(cluster, "WISH");
      cluster.restart(cluster.awaitLeader());

      for (int kills = 0; kills < 2; kills++) {
        String[] working = {""};
        await()
            .pollInterval(Duration.ofMillis(10))
            .atMost(PATIENCE.multipliedBy(2))
            .until(() -> {
              working[0] =
                  cluster.ids().stream()
                      .filter(id -> cluster.process(id).ask("WORKS", PATIENCE).equals("true"))
                      .findAny()
                      .orElse("");
              return !working[0].isEmpty();
            });
        cluster.restart(working[0]);
      }

      await()
          .atMost(PATIENCE.multipliedBy(2))
          .until(() -> Instant.parse(ask(cluster, "ERASED")).isAfter(called));
      cluster.ids().forEach(id -> assertThat(Marks.in(cluster.directory(id))).isEmpty());
      ask(cluster, "CHECK");
      var _ = cluster.awaitSameHash();
    }
  }

  @Tag("slow")
  @Test
  void aQuietClusterErasesWithinThirtyDays() throws IOException {
    try (ThrowawayGroup group = ThrowawayGroup.start(3, _ -> {})) {
      MarkedData data = new MarkedData(group.kv());
      data.write();
      group.cluster().running().forEach(node -> node.checkpoint(PATIENCE));
      data.delete();
      Instant deleted = group.clock().asClock().instant();
      List<Path> directories =
          group.cluster().ids().stream().map(group.cluster()::directory).toList();
      group.clock().advance(Duration.ofDays(20));
      directories.forEach(each -> assertThat(Marks.kindsIn(each)).containsAll(MarkedData.KINDS));

      group.clock().advance(Duration.ofDays(9));

      await()
          .atMost(PATIENCE)
          .until(() -> group.node().cluster().status().erasedBefore().isAfter(deleted));
      directories.forEach(each -> assertThat(Marks.in(each)).isEmpty());
      data.checkLiveData();
    }
  }

  @Test
  void aStoreWithoutReplacedDataKeepsItsFiles() throws IOException {
    try (ThrowawayGroup group =
        ThrowawayGroup.start(1, node -> node.eraseWithin(Duration.ofDays(2)))) {
      group.kv().put(KEY, KEY);
      group.node().checkpoint(PATIENCE);
      List<Path> tables = tables(group);
      awaitErasure(group, Duration.ofDays(2));
      assertThat(tables(group)).isNotEmpty().containsAll(tables);

      group.kv().put(KEY, new byte[1]);
      awaitErasure(group, Duration.ofDays(2));
      assertThat(tables(group)).doesNotContainAnyElementsOf(tables);
    }
  }

  /** The archive tells the restored node that the erasure is done, which its files are not. */
  @Tag("slow")
  @Test
  void aNodeThatIsRestoredFromAnEarlierBackupErasesAgain() throws IOException {
    Path backups = folder.resolve("backups");
    Path restored = folder.resolve("restored");
    KvNode.Builder builder = KvNode.builder().dataDir(folder.resolve("n1")).peer("n1", address());
    Instant erased;
    try (KvNode node = builder.start()) {
      node.kv().put(KEY, bytes(Marks.gone("value", 0)));
      try (var _ = node.keepClusterBackups(backups, Duration.ofDays(1))) {
        await().atMost(PATIENCE).until(() -> Files.exists(backups.resolve("NEWEST")));
        node.kv().delete(KEY);
        Path outdated = Files.createDirectories(folder.resolve("n1/outdated/group"));
        Files.writeString(outdated.resolve("log"), Marks.gone("outdated", 0));
        erased = node.cluster().erase(PATIENCE);
        assertThat(Marks.in(folder.resolve("n1"))).isEmpty();
        node.kv().put(KEY, KEY);
      }
    }
    builder.dataDir(restored).restore(backups);
    assertThat(Marks.in(restored)).isNotEmpty();

    try (KvNode node = builder.start()) {
      await()
          .atMost(PATIENCE)
          .until(() -> !node.cluster().status().erasedBefore().isBefore(erased));
      assertThat(Marks.in(restored)).isEmpty();
      assertThat(node.kv().get(KEY)).isEqualTo(KEY);
    }
  }

  @Test
  void aLongerRetentionWins() {
    try (ThrowawayGroup group =
        ThrowawayGroup.start(1, node -> node.retention(Duration.ofDays(90)))) {
      long written = group.kv().put(KEY, bytes(Marks.gone("value", 0))).timestamp();
      group.kv().delete(KEY);
      Instant deleted = group.clock().asClock().instant();
      group.clock().advance(Duration.ofDays(89));
      assertThat(group.kv().get(KEY, ReadOptions.at(written))).isNotNull();

      group.clock().advance(Duration.ofDays(2));

      await()
          .atMost(PATIENCE)
          .until(() -> group.node().cluster().status().erasedBefore().isAfter(deleted));
      assertThat(Marks.in(group.cluster().directory("n1"))).isEmpty();
    }
  }

  /** Calls while transactions run, and checks that a feed gets each of them without a reload. */
  private static Instant eraseBesideWrites(KvNode node, ReplicatedKv kv) {
    KvMap<String, String> counts =
        kv.withTimeout(PATIENCE).map("counts/", Codec.utf8(), Codec.utf8());
    Feed feed = new Feed();
    try (var _ = counts.feed(feed)) {
      await().atMost(PATIENCE).until(() -> feed.reloads.get() == 1);
      var call =
          CompletableFuture.supplyAsync(
              () -> node.cluster().erase(PATIENCE.multipliedBy(2)), Thread::startVirtualThread);
      AtomicInteger written = new AtomicInteger();
      await()
          .atMost(PATIENCE.multipliedBy(3))
          .until(() -> {
            counts.merge("count", "x", String::concat);
            written.incrementAndGet();
            return call.isDone();
          });
      await().atMost(PATIENCE).until(() -> feed.lengths.contains(written.get()));
      assertThat(feed.lengths).isEqualTo(IntStream.rangeClosed(1, written.get()).boxed().toList());
      assertThat(feed.reloads).hasValue(1);
      return call.join();
    }
  }

  private static void awaitErasure(ThrowawayGroup group, Duration span) {
    Instant before = group.clock().asClock().instant();
    group.clock().advance(span);
    await()
        .atMost(PATIENCE)
        .until(() -> group.node().cluster().status().erasedBefore().isAfter(before));
  }

  private static List<Path> tables(ThrowawayGroup group) throws IOException {
    try (Stream<Path> files = Files.walk(group.cluster().directory("n1").resolve("store"))) {
      return files.filter(name -> name.toString().endsWith(".sst")).toList();
    }
  }

  private KvNode seeded(String id, String address, String seed) {
    return KvNode.builder()
        .dataDir(folder.resolve(id))
        .peer(id, address)
        .seeds(seed)
        .replicas(1)
        .start();
  }

  private static String address() {
    return "127.0.0.1:" + FreePorts.choose(1).getFirst();
  }

  private static String ask(ProcessCluster cluster, String question) {
    return cluster.process(cluster.awaitLeader()).ask(question, PATIENCE);
  }

  private static final class Feed implements FeedHandler<String, String> {
    final AtomicInteger reloads = new AtomicInteger();
    final List<Integer> lengths = new CopyOnWriteArrayList<>();
    private volatile long position;

    @Override
    public long position() {
      return position;
    }

    @Override
    public void reload(Stream<MapChange<String, String>> entries, long reached) {
      position = reached;
      reloads.incrementAndGet();
    }

    @Override
    public void apply(List<MapChange<String, String>> changes, long reached) {
      changes.forEach(change -> lengths.add(String.valueOf(change.value()).length()));
      position = reached;
    }
  }

  /** A replica in a process of its own. */
  public static final class Program {
    private Program() {}

    public static void main(String[] arguments) throws IOException {
      Map<String, ReplicaConversation.Question> questions =
          Map.of(
              "FILL", (node, _) -> fill(node),
              "WISH", (node, _) -> wish(node),
              "WORKS", (_, _) -> String.valueOf(isErasing()),
              "ERASED", (node, _) -> node.cluster().status().erasedBefore().toString(),
              "CHECK",
                  (node, _) -> {
                    new MarkedData(node.kv()).checkLiveData();
                    return "intact";
                  });
      System.exit(ReplicaProgram.run(arguments, builder -> builder, questions));
    }

    private static String fill(KvNode node) {
      MarkedData data = new MarkedData(node.kv());
      data.write();
      node.checkpoint(PATIENCE);
      data.delete();
      return "filled";
    }

    private static String wish(KvNode node) {
      assertThatThrownBy(() -> node.cluster().erase(Duration.ofSeconds(5)))
          .hasMessageContaining("goes on");
      return "wished";
    }

    private static boolean isErasing() {
      return Thread.getAllStackTraces().keySet().stream()
          .anyMatch(thread -> thread.getName().endsWith("-erasure"));
    }
  }
}
