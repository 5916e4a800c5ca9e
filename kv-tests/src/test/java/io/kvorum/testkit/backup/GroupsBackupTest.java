// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.LargeValue;
import io.kvorum.api.MvccStore;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Routes;
import io.kvorum.api.StoreCorruptException;
import io.kvorum.api.StoreOptions;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.backup.BackupFolder;
import io.kvorum.raft.backup.BackupReport;
import io.kvorum.raft.internal.backup.BackupKeeper;
import io.kvorum.store.rocks.RocksMvccStore;
import io.kvorum.testkit.FreePorts;
import io.kvorum.testkit.LocalCluster;
import io.kvorum.testkit.Seeds;
import io.kvorum.testkit.StableLeader;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Backups of several groups show one moment of all, in the middle of transactions over them. */
@Timeout(400)
@Tag("slow")
class GroupsBackupTest {

  private static final Duration PATIENCE = Duration.ofSeconds(30);
  private static final int ACCOUNTS = 12;
  private static final int EACH = 100;
  private static final int MOMENTS = 12;

  @TempDir Path folder;
  private final long seed = Seeds.of(GroupsBackupTest.class);
  private Path backups = Path.of("");

  @BeforeEach
  void name() {
    backups = folder.resolve("backups");
  }

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }

  /* A third of them in each group. */
  private static byte[] account(int i) {
    return bytes("amz".charAt(i % 3) + "/" + i);
  }

  private static int amount(byte[] value) {
    return Integer.parseInt(new String(value, UTF_8));
  }

  private static KvNode open(LocalCluster cluster) {
    KvNode node = cluster.awaitLeader();
    for (String group : List.of("a", "b", "c")) {
      var _ = node.groups().add(group, cluster.group()).awaitLeader(PATIENCE);
    }
    node.groups().route(Routes.all("a").from(bytes("h"), "b").from(bytes("q"), "c"));
    ReplicatedKv kv = node.groups().sharded();
    for (int i = 0; i < ACCOUNTS; i++) {
      kv.put(account(i), bytes(String.valueOf(EACH)));
    }
    return node;
  }

  private static void transfer(ReplicatedKv kv, Random random) {
    int from = random.nextInt(ACCOUNTS);
    int to = (from + 1 + random.nextInt(ACCOUNTS - 1)) % ACCOUNTS;
    kv.transact(tx -> {
      tx.put(account(from), bytes(String.valueOf(amount(tx.get(account(from))) - 1)));
      tx.put(account(to), bytes(String.valueOf(amount(tx.get(account(to))) + 1)));
      return "";
    });
  }

  private static int sum(List<KeyValue> accounts) {
    return accounts.stream().mapToInt(account -> amount(account.value())).sum();
  }

  @Test
  void allGroupsComeBackAtOneMoment() {
    List<Instant> moments = new ArrayList<>();
    try (LocalCluster cluster = LocalCluster.start(folder.resolve("old"), 1)) {
      KvNode node = open(cluster);
      ReplicatedKv kv = node.groups().sharded().withTimeout(Duration.ofMinutes(2));
      AtomicBoolean done = new AtomicBoolean();
      List<CompletableFuture<Void>> clients = new ArrayList<>();
      for (int client = 0; client < 4; client++) {
        Random random = new Random(seed + client);
        clients.add(
            CompletableFuture.runAsync(() -> {
              while (!done.get()) {
                transfer(kv, random);
              }
            }));
      }
      for (int i = 0; i < MOMENTS; i++) {
        node.kv().put(bytes("backups"), bytes(String.valueOf(i)));
        moments.add(node.backup(backups).time());
      }
      done.set(true);
      clients.forEach(CompletableFuture::join);
    }
    assertThat(moments).isSorted().doesNotHaveDuplicates();
    for (int i = 0; i < MOMENTS; i++) {
      var _ = restored(i, moments.get(i));
      int sum = 0;
      for (String group : List.of("a", "b", "c")) {
        Path store = folder.resolve("new" + i + "/groups/" + group + "/store");
        try (MvccStore found = RocksMvccStore.open(store, StoreOptions.defaults())) {
          sum += sum(found.scanAt(KeyRange.all(), 100, MvccStore.LATEST));
        }
      }
      assertThat(sum).as("moment %d, seed %d", i, seed).isEqualTo(ACCOUNTS * EACH);
    }
    assertServes(restored(MOMENTS, moments.get(1)), "1");
    assertServes(restored(MOMENTS + 1, Instant.now()), String.valueOf(MOMENTS - 1));
  }

  private KvNode.Builder restored(int number, Instant moment) {
    KvNode.Builder builder =
        KvNode.builder().dataDir(folder.resolve("new" + number)).cluster("restored");
    assertThat(builder.restore(backups, moment).timestamp()).isPositive();
    return builder;
  }

  private static void assertServes(KvNode.Builder builder, String backup) {
    try (KvNode node = builder.start()) {
      node.awaitLeader(PATIENCE);
      for (String group : List.of("a", "b", "c")) {
        var _ = node.groups().get(group).awaitLeader(PATIENCE);
      }
      ReplicatedKv kv = node.groups().sharded();
      assertThat(sum(kv.scan(KeyRange.all(), 100))).isEqualTo(ACCOUNTS * EACH);
      assertThat(node.kv().get(bytes("backups"))).isEqualTo(bytes(backup));
      for (int account = 0; account < ACCOUNTS; account++) { // no lock is left
        kv.put(account(account), bytes("1"));
      }
      assertThat(sum(kv.scan(KeyRange.all(), 100))).isEqualTo(ACCOUNTS);
    }
  }

  @Test
  void momentsAreKeptAndOthersJoinWhatWasRestored() throws Exception {
    try (LocalCluster cluster = LocalCluster.start(folder.resolve("old"), 1)) {
      KvNode node = open(cluster);
      try (BackupKeeper kept =
          (BackupKeeper) node.keepClusterBackups(backups, Duration.ofDays(1))) {
        await().atMost(PATIENCE).until(kept::hasBegun);
        assertThat(kept.problem()).isEmpty();
      }
    }
    // A crash while the next moment was noted.
    Files.write(backups.resolve("MOMENTS"), bytes("2026-"), StandardOpenOption.APPEND);
    List<Integer> ports = FreePorts.choose(2);
    String address = "127.0.0.1:" + ports.get(0);
    KvNode.Builder builder =
        KvNode.builder().dataDir(folder.resolve("n1")).peer("n1", address).cluster("restored");
    builder.restore(backups);
    try (KvNode restored = builder.start();
        KvNode joined =
            KvNode.builder()
                .dataDir(folder.resolve("n2"))
                .peer("n2", "127.0.0.1:" + ports.get(1))
                .seeds(address)
                .cluster("restored")
                .start()) {
      joined.awaitLeader(PATIENCE);
      await().atMost(PATIENCE).until(() -> restored.members().size() == 2);
      for (String group : List.of("a", "b", "c")) {
        var _ = joined.groups().join(group).awaitLeader(PATIENCE);
      }
      assertThat(sum(joined.groups().sharded().scan(KeyRange.all(), 100)))
          .isEqualTo(ACCOUNTS * EACH);
      var _ = restored.backup(backups.resolveSibling("next"));
    }
  }

  @Test
  void whatCannotBeIsToldBeforeAnythingIsWritten() throws IOException {
    try (LocalCluster cluster = LocalCluster.start(folder.resolve("old"), 1)) {
      KvNode node = cluster.awaitLeader();
      open(cluster);
      Instant moment = node.backup(backups).time();
      KvNode.Builder builder = KvNode.builder().dataDir(folder.resolve("new"));
      assertThatThrownBy(() -> builder.restore(backups, moment.minusSeconds(60)))
          .isInstanceOf(InvalidArgumentException.class)
          .hasMessageContaining(moment.toString());
      Path file = backups.resolve("MOMENTS");
      Files.writeString(file, Files.readString(file).replace(" a,b,c ", " a,b "));
      assertThatThrownBy(() -> builder.restore(backups))
          .isInstanceOf(StoreCorruptException.class)
          .hasMessageContaining("MOMENTS");
      assertThat(folder.resolve("new"))
          .satisfiesAnyOf(
              dir -> assertThat(dir).doesNotExist(), dir -> assertThat(dir).isEmptyDirectory());
    }
  }

  /** Another group may hold the rest of a transaction that a shortened one does not have. */
  @Test
  void aGroupWhoseLastCommitsAreLostIsNotRestored() throws IOException {
    Path logs = backups.resolve("groups/b/log");
    Instant whole;
    long length;
    try (LocalCluster cluster = LocalCluster.start(folder.resolve("old"), 1)) {
      KvNode node = open(cluster);
      whole = node.backup(backups).time();
      length = Files.size(newest(logs));
      transfer(node.groups().sharded(), new Random(seed));
      try (BackupKeeper kept =
          (BackupKeeper) node.keepClusterBackups(backups, Duration.ofDays(1))) {
        await().atMost(PATIENCE).until(kept::hasBegun);
      }
    }
    try (FileChannel file = FileChannel.open(newest(logs), StandardOpenOption.WRITE)) {
      var _ = file.truncate(length);
    }
    KvNode.Builder builder = KvNode.builder().dataDir(folder.resolve("new")).cluster("restored");
    assertThatThrownBy(() -> builder.restore(backups))
        .isInstanceOf(StoreCorruptException.class)
        .hasMessageContaining(logs.toString());
    BackupReport report = BackupFolder.verify(backups);
    assertThat(report.isSound()).isFalse();
    assertThat(report.spans()).extracting(BackupReport.Span::to).containsExactly(whole);
    assertThat(builder.restore(backups, whole).timestamp()).isPositive();
  }

  private static Path newest(Path logs) throws IOException {
    try (Stream<Path> files = Files.list(logs)) {
      return files
          .filter(file -> file.getFileName().toString().startsWith("log-"))
          .max(Comparator.naturalOrder())
          .orElseThrow();
    }
  }

  /** A folder is used on after a restore to an earlier moment, and nothing was written since. */
  @Test
  void theNewestBackupIsThatOfTheRestoredStore() {
    Instant wanted;
    try (LocalCluster cluster = LocalCluster.start(folder.resolve("old"), 1)) {
      KvNode node = open(cluster);
      wanted = node.backup(backups).time();
      node.groups().sharded().put(account(1), bytes("a mistake"));
      var _ = node.backup(backups);
    }
    try (KvNode node = restored(0, wanted).start()) {
      node.awaitLeader(PATIENCE);
      for (String group : List.of("a", "b", "c")) {
        var _ = node.groups().get(group).awaitLeader(PATIENCE);
      }
      assertThat(node.backup(backups).time()).isAfter(wanted);
    }
    try (KvNode node = restored(1, Instant.now()).start()) {
      node.awaitLeader(PATIENCE);
      var _ = node.groups().get("b").awaitLeader(PATIENCE);
      assertThat(node.groups().sharded().get(account(1))).isEqualTo(bytes(String.valueOf(EACH)));
    }
  }

  @Test
  void largeValuesAreInIt() throws IOException {
    byte[] large = new byte[3 << 20];
    new Random(seed).nextBytes(large);
    try (LocalCluster cluster = LocalCluster.start(folder.resolve("old"), 1)) {
      KvNode node = open(cluster);
      node.groups().sharded().putStream(bytes("m/large"), new ByteArrayInputStream(large));
      var _ = node.backup(backups);
    }
    try (KvNode node = restored(0, Instant.now()).start()) {
      node.awaitLeader(PATIENCE);
      var _ = node.groups().get("b").awaitLeader(PATIENCE);
      try (LargeValue value = node.groups().sharded().openStream(bytes("m/large"))) {
        assertThat(value.readAllBytes()).isEqualTo(large);
      }
    }
  }

  @Test
  void aSingleBackupJoinsTheKeeperAndNoOtherDirectoryIsAFolder() {
    try (LocalCluster cluster = LocalCluster.start(folder.resolve("old"), 1)) {
      KvNode node = open(cluster);
      Path data = cluster.directory("n1");
      assertThatThrownBy(() -> node.keepClusterBackups(data, Duration.ofDays(1)))
          .isInstanceOf(InvalidArgumentException.class)
          .hasMessageContaining("data directory");
      assertThat(data.resolve("first")).doesNotExist();

      try (BackupKeeper kept =
          (BackupKeeper) node.keepClusterBackups(backups, Duration.ofDays(1))) {
        await().atMost(PATIENCE).until(kept::hasBegun);
        node.kv().put(bytes("backups"), bytes("single"));
        transfer(node.groups().sharded(), new Random(seed));
        assertServes(restored(0, node.backup(backups).time()), "single");
        assertThat(BackupFolder.list(backups)).hasSize(8);
      }
      assertThatThrownBy(() -> node.backup(backups.resolve("groups/b")))
          .isInstanceOf(InvalidArgumentException.class)
          .hasMessageContaining("only one group");
    }
  }

  @Test
  void theCloseOfANodeNotesAMomentAndPruningKeepsIt() throws IOException {
    try (LocalCluster cluster = LocalCluster.start(folder.resolve("old"), 1)) {
      KvNode node = open(cluster);
      var _ = node.groups().add("apart", cluster.group()).awaitLeader(PATIENCE);
      BackupKeeper kept = (BackupKeeper) node.keepClusterBackups(backups, Duration.ofDays(1));
      await().atMost(Folders.PATIENCE).until(kept::hasBegun);
      node.groups().sharded().put(account(1), bytes(String.valueOf(EACH)));
      node.backup(backups);
      node.kv().put(bytes("backups"), bytes("last"));
      assertThat(node.groups().get("b").backupAge()).isPresent();
    }
    BackupReport before = BackupFolder.verify(backups);
    assertThat(before.problems()).isEmpty();
    assertThat(before.warnings()).isEmpty();
    assertThat(backups.resolve("groups/apart")).isNotEmptyDirectory();
    assertThat(BackupFolder.prune(backups, 1, Duration.ofHours(1))).isEmpty();
    assertThat(BackupFolder.prune(backups, 1, Duration.ZERO)).isNotEmpty();
    assertThat(BackupFolder.list(backups)).hasSize(5);

    BackupReport after = BackupFolder.verify(backups);
    assertThat(after.problems()).isEmpty();
    assertThat(after.spans().get(0).first()).isGreaterThan(before.spans().get(0).first());
    assertServes(restored(0, after.spans().get(0).to()), "last");

    try (LocalCluster empty = LocalCluster.start(folder.resolve("empty"), 1)) {
      KvNode node = open(empty);
      assertThatThrownBy(() -> node.backup(backups)).hasMessageContaining("another group");
    }
  }

  @Test
  void noNodeNeedsEveryGroup() throws IOException {
    byte[] large = new byte[5 << 20]; // two parts beside the log
    new Random(seed).nextBytes(large);
    try (LocalCluster cluster =
        LocalCluster.start(folder.resolve("old"), 2, StableLeader::settings)) {
      KvNode node = cluster.node("n1");
      KvNode other = cluster.node("n2");
      var _ = node.groups().add("a", "n1=" + cluster.address("n1")).awaitLeader(PATIENCE);
      var _ = other.groups().add("b", "n2=" + cluster.address("n2")).awaitLeader(PATIENCE);
      node.groups().route(Routes.all("a").from(bytes("h"), "b"));
      ReplicatedKv kv = other.groups().sharded();
      for (int i = 0; i < ACCOUNTS; i++) {
        kv.put(account(i), bytes(String.valueOf(EACH)));
      }
      kv.putStream(bytes("~copied"), new ByteArrayInputStream(large));

      try (BackupKeeper kept =
          (BackupKeeper) node.keepClusterBackups(backups, Duration.ofDays(1))) {
        await().atMost(PATIENCE).until(kept::hasBegun);
        large[0]++;
        kv.putStream(bytes("~logged"), new ByteArrayInputStream(large));
      }
      Random random = new Random(seed);
      for (int i = 0; i < 20; i++) {
        transfer(kv, random);
      }
      kv.put(bytes("~last"), bytes("1"));
      var _ = other.backup(backups); // each group from the other side
    }

    assertThat(BackupFolder.verify(backups).problems()).isEmpty();
    assertThat(BackupFolder.verify(backups.resolve("groups/b")).spans())
        .as("the log has gone on")
        .hasSize(1);
    try (KvNode node = restored(0, Instant.now()).start()) {
      ReplicatedKv kv = node.groups().sharded().withTimeout(PATIENCE);
      assertThat(sum(kv.scan(KeyRange.of(null, bytes("~")), 100))).isEqualTo(ACCOUNTS * EACH);
      assertThat(kv.get(bytes("~last"))).isEqualTo(bytes("1"));
      for (String key : List.of("~logged", "~copied")) {
        try (LargeValue value = kv.openStream(bytes(key))) {
          assertThat(value.readAllBytes()).isEqualTo(large);
        }
        large[0]--;
      }
    }
  }
}
