// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.Commit;
import io.kvorum.api.KeyRange;
import io.kvorum.api.LargeValue;
import io.kvorum.api.Routes;
import io.kvorum.raft.Archivers;
import io.kvorum.raft.KvGroups;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.internal.backup.LogArchiver;
import io.kvorum.store.DurableFiles;
import io.kvorum.testkit.FreePorts;
import io.kvorum.testkit.GeneratedValue;
import io.kvorum.testkit.LocalCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
@Tag("slow")
final class RecoverTest {

  private static final byte[] KEY = "k".getBytes(UTF_8);

  @TempDir Path folder;

  @Test
  void a_replica_that_is_left_begins_a_new_group() {
    String address;
    try (LocalCluster cluster =
        LocalCluster.start(
            folder,
            3,
            node ->
                node.electionTimeout(Duration.ofSeconds(1), Duration.ofSeconds(2))
                    .requestTimeout(Duration.ofMinutes(1)))) {
      var _ = cluster.awaitKv().put(KEY, KEY);
      cluster.awaitConverged();
      address = cluster.address("n2");
    }
    String dir = folder.resolve("n2").toString();

    Run refused = answering("no\n", "recover", dir);
    assertThat(refused.code()).isEqualTo(1);
    assertThat(refused.out())
        .contains("holds replica n2 of cluster kvorum.")
        .contains("Its log ends at entry")
        .endsWith("Type yes to go on: Nothing was changed.\n");

    assertThat(Run.of("recover", dir, "--members", "n1=h:1", "--yes").err())
        .contains("is the directory of replica n2");

    Run done = answering("yes\n", "recover", dir, "--members", "n2=" + address + ",n9=h:1");
    assertThat(done.err()).isEmpty();
    assertThat(done.out())
        .containsSubsequence("new cluster name, kvorum-2. Start n2 first", "Without replicas(...)")
        .contains("cluster(\"kvorum-2\"), without group(...)")
        .contains("Then start n9 on an empty directory")
        .contains("seeds(\"" + address + "\")");
    assertThat(done.code()).isZero();
    try (KvNode n2 =
        KvNode.builder()
            .dataDir(folder.resolve("n2"))
            .peer("n2", address)
            .cluster("kvorum-2")
            .start()) {
      assertThat(n2.kv().withTimeout(Duration.ofSeconds(60)).get(KEY)).isEqualTo(KEY);
    }
  }

  @Test
  void backups_that_are_newer_than_the_survivor_are_named() {
    Path backups = folder.resolve("backups");
    try (LocalCluster cluster =
        LocalCluster.start(
            folder,
            3,
            node ->
                node.electionTimeout(Duration.ofSeconds(1), Duration.ofSeconds(2))
                    .requestTimeout(Duration.ofMinutes(1)))) {
      await()
          .atMost(Duration.ofMinutes(1))
          .until(() -> cluster.running().stream().allMatch(node -> node.featureLevel() >= 3));
      cluster.stop("n2");
      KvNode keeper = cluster.node("n1");
      try (LogArchiver kept = Archivers.ofFirstGroup(keeper, backups, Duration.ofDays(1))) {
        await().atMost(Duration.ofMinutes(1)).until(() -> kept.reached().index() >= 0);
        Commit last = keeper.kv().put(KEY, KEY);
        await().atMost(Duration.ofMinutes(1)).until(() -> !last.position().isAfter(kept.reached()));
      }
    }
    String behind = folder.resolve("n2").toString();

    assertThat(answering("no\n", "recover", behind, "--backups", backups.toString()).out())
        .containsSubsequence("NEWER than this replica", "use kv restore", "Type yes");
    assertThat(answering("no\n", "recover", behind, "--values-from", backups.toString()).out())
        .contains("NEWER than this replica");
    assertThat(answering("no\n", "recover", folder + "/n1", "--backups", backups.toString()).out())
        .contains("not newer than this replica")
        .doesNotContain("kv restore");
    assertThat(answering("no\n", "recover", behind).out()).contains("--backups FOLDER");
    assertThat(Run.of("recover", behind, "--yes", "--backups", folder + "/none").code())
        .isEqualTo(2);
  }

  @Test
  void a_learner_needs_no_options() {
    List<String> addresses = FreePorts.choose(2).stream().map(port -> "127.0.0.1:" + port).toList();
    IntFunction<KvNode.Builder> node =
        i ->
            KvNode.builder()
                .dataDir(folder.resolve("n" + i))
                .peer("n" + i, addresses.get(i))
                .seeds(addresses.get(0))
                .replicas(1)
                .requestTimeout(Duration.ofMinutes(1));
    try (KvNode voter = node.apply(0).start()) {
      await().atMost(Duration.ofMinutes(1)).until(() -> voter.featureLevel() >= 3);
      try (KvNode learner = node.apply(1).start()) {
        await().atMost(Duration.ofMinutes(1)).until(() -> learner.ready().isYes());
        Commit written = voter.kv().put(KEY, KEY);
        await()
            .atMost(Duration.ofMinutes(1))
            .until(() -> !written.position().isAfter(learner.appliedPosition()));
      }
    }
    Run done = answering("yes\n", "recover", folder.resolve("n1").toString());
    assertThat(done.err()).isEmpty();
    assertThat(done.out()).contains("peer(\"n1\", \"" + addresses.get(1) + "\")");
    try (KvNode recovered = node.apply(1).cluster("kvorum-2").start()) {
      assertThat(recovered.kv().get(KEY)).isEqualTo(KEY);
    }
  }

  @Test
  void large_values_that_are_lacking_are_named_and_taken_from_elsewhere() throws IOException {
    Path dir = folder.resolve("n1");
    GeneratedValue value = new GeneratedValue(1, 9 << 20);
    assertThat(Run.of("init", dir.toString(), "--id", "n1").code()).isZero();
    assertThat(Run.of("init", dir.toString(), "--id", "n1").code()).isEqualTo(2);
    try (KvNode node = KvNode.open(dir)) {
      await().atMost(Duration.ofMinutes(1)).until(() -> node.featureLevel() > 1);
      node.kv().putStream(KEY, value.stream());
    }
    Path other = Files.createDirectory(folder.resolve("other"));
    Files.move(dir.resolve("parts"), other.resolve("parts"));
    // Only the log knows the value now, as after a crash of a store that does not fsync.
    DurableFiles.deleteTree(dir.resolve("store"));
    Files.createDirectory(dir.resolve("store"));

    assertThat(answering("no\n", "recover", dir.toString()).out())
        .contains("lacks bytes of the large values")
        .contains("\n  k\n");
    assertThat(Run.of("recover", dir.toString(), "--yes", "--values-from", "nowhere").code())
        .isEqualTo(2);
    Run done = Run.of("recover", dir.toString(), "--yes", "--values-from", other.toString());
    assertThat(done.out()).contains("Done.").doesNotContain("lacks");

    try (KvNode node = KvNode.builder().dataDir(dir).cluster("kvorum-2").start();
        LargeValue found = Objects.requireNonNull(node.kv().openStream(KEY))) {
      value.check(found);
    }
  }

  @Test
  void a_further_group_goes_on_alone_or_with_its_node() {
    String dir = folder.resolve("n1").toString();
    try (KvNode node = KvNode.open(Path.of(dir))) {
      String members = "n1=" + Objects.requireNonNull(node.members().get("n1")).address();
      node.groups().add("orders", members).kv().withTimeout(Duration.ofMinutes(1)).put(KEY, KEY);
      await().atMost(Duration.ofMinutes(1)).until(() -> node.ready().isYes());
    }

    assertThat(Run.of("recover", dir, "--group", "other", "--yes").code()).isEqualTo(2);
    assertThat(Run.of("recover", dir, "--group", "orders", "--cluster", "x").code()).isEqualTo(2);
    assertThat(answering("no\n", "recover", dir, "--group", "orders").code()).isEqualTo(1);
    assertThat(Run.of("recover", dir, "--group", "orders", "--yes").out())
        .contains("holds replica n1 of group orders in cluster kvorum.")
        .contains("groups().join(\"orders\")");
    assertThat(Run.of("recover", dir, "--yes").out()).contains("Group orders goes on");

    try (KvNode node = KvNode.builder().dataDir(Path.of(dir)).cluster("kvorum-2").start()) {
      assertThat(node.groups().get("orders").kv().withTimeout(Duration.ofMinutes(1)).get(KEY))
          .isEqualTo(KEY);
    }
  }

  @Test
  void a_group_with_keys_is_named_until_its_folder_is_there() throws IOException {
    Path dir = folder.resolve("n1");
    try (KvNode node = KvNode.open(dir)) {
      await().atMost(Duration.ofMinutes(1)).until(() -> node.featureLevel() >= 3);
      String members = "n1=" + Objects.requireNonNull(node.members().get("n1")).address();
      var _ = node.groups().add("orders", members).awaitLeader(Duration.ofMinutes(1));
      node.groups().route(Routes.all(KvGroups.FIRST));
      node.groups().move(KeyRange.prefix(KEY), "orders", Duration.ofMinutes(1));
      await().atMost(Duration.ofMinutes(1)).until(() -> node.ready().isYes());
    }
    Path elsewhere = Files.move(dir.resolve("groups/orders"), folder.resolve("orders"));
    assertThat(answering("no\n", "recover", dir.toString()).out())
        .containsOnlyOnce("has no replica here")
        .contains("Copy groups/orders from another node's directory");

    Files.move(elsewhere, dir.resolve("groups/orders"));
    assertThat(answering("no\n", "recover", dir.toString()).out())
        .contains("Group orders goes on")
        .doesNotContain("has no replica here");
  }

  @Test
  void backups_of_all_groups_are_compared_and_restore_a_lost_group() throws IOException {
    Duration patience = Duration.ofMinutes(1);
    Path dir = folder.resolve("n1");
    Path backups = folder.resolve("backups");
    String address = "127.0.0.1:" + FreePorts.choose(1).get(0);
    Supplier<KvNode.Builder> builder =
        () -> KvNode.builder().dataDir(dir).peer("n1", address).requestTimeout(patience);
    builder.get().init();
    try (KvNode node = builder.get().start()) {
      await().atMost(patience).until(() -> node.featureLevel() >= 3);
      var _ = node.groups().add("orders", "n1=" + address).awaitLeader(patience);
      node.groups().route(Routes.all(KvGroups.FIRST));
      node.groups().move(KeyRange.prefix(KEY), "orders", patience);
      await().atMost(patience).until(() -> node.ready().isYes());
    }
    Path behind = folder.resolve("behind");
    try (Stream<Path> files = Files.walk(dir)) {
      for (Path file : files.toList()) {
        Files.copy(file, behind.resolve(dir.relativize(file)));
      }
    }
    try (KvNode node = builder.get().start()) {
      node.kv().put(KEY, KEY);
      node.backup(backups);
    }

    assertThat(answering("no\n", "recover", behind.toString(), "--backups=" + backups).out())
        .containsPattern("orders are NEWER than this replica")
        .contains("use kv restore", "A restore of all groups reaches 20");
    assertThat(
            answering(
                    "no\n", "recover", behind.toString(), "--group=orders", "--backups=" + backups)
                .out())
        .contains("NEWER than this replica", "use kv groups restore");
    assertThat(answering("no\n", "recover", dir.toString(), "--backups=" + backups).out())
        .contains("orders are not newer")
        .doesNotContain("NEWER", "another history");

    DurableFiles.deleteTree(dir.resolve("groups/orders"));
    try (KvNode node = builder.get().start();
        AuditLines audit = new AuditLines()) {
      node.awaitLeader(patience);
      Run restored = Run.of("groups", "restore", "orders", backups.toString(), "--at", address);
      assertThat(audit.of("restore"))
          .as(restored.err())
          .singleElement()
          .asString()
          .contains("group=orders source=", " commit=", "caller=\"user ", "from=127.0.0.1:");
      assertThat(node.kv().get(KEY)).isEqualTo(KEY);
    }
  }

  private static Run answering(String answer, String... arguments) {
    return Run.answering(answer, () -> {}, arguments);
  }
}
