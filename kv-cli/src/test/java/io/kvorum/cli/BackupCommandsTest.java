// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.Routes;
import io.kvorum.raft.KvNode;
import io.kvorum.testkit.LocalCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** An operator backs a running group up, and makes a new one of it. */
@Timeout(120)
@Tag("slow")
class BackupCommandsTest {

  @TempDir Path folder;

  @Test
  void aRunningGroupIsUsedBackedUpCheckedAndRestored() throws IOException {
    String backups = folder.resolve("backups").toString();
    try (KvNode node = KvNode.open(folder.resolve("data"))) {
      node.awaitLeader(Duration.ofSeconds(30));
      String at = "--at=" + Objects.requireNonNull(node.members().get("n1")).address();
      assertThat(Run.of("put", at, "k", "v").code()).isZero();
      assertThat(Run.of("get", at, "k").out().strip()).isEqualTo("v");
      assertThat(Run.of("backup", at, backups).code()).isZero();
      Path file = folder.resolve("all.csv");
      assertThat(Run.of("export", at, file.toString()).code()).isZero();
      assertThat(Run.of("delete", at, "k").code()).isZero();
      assertThat(Run.of("get", at, "k").code()).isEqualTo(1);
      assertThat(Run.of("import", at, file.toString()).code()).isZero();
      assertThat(Run.of("status", at, "--json").out()).contains("\"leader\":\"n1\"");
      Run backup = Run.of("backup", at, backups);
      assertThat(backup.code()).as(backup.err()).isZero();
      assertThat(node.kv().delete("k".getBytes(UTF_8))).isNotNull();
    }
    assertThat(Run.of("backups", "list", "--json", backups).out())
        .hasLineCount(2)
        .contains("\"timestamp\":");
    for (String bad : List.of("--keep=0", "--older-than=3m", "--older-than=-1d", "--")) {
      assertThat(Run.of("backups", "prune", bad, backups).code()).as(bad).isEqualTo(2);
    }
    assertThat(Run.of("backups", "prune", "--older-than=30d", backups).out())
        .contains("0 deleted, 2 kept");
    assertThat(Run.of("backups", "prune", "--keep=1", backups).out()).contains("1 deleted, 1 kept");
    assertThat(Run.of("check", backups).out()).contains("sound, 1 keys", ": restores 20");
    String copy = folder.resolve("copy").toString();
    Run restored =
        Run.of("restore", backups, copy, "--id=r1", "--address=127.0.0.1:7001", "--cluster=new");
    assertThat(restored.code()).as(restored.err()).isZero();
    assertThat(Run.of("get", "--dir", copy, "k").out().strip()).isEqualTo("v");
    assertThat(Run.of("put", "--dir", copy, "k", "w").code()).isZero();
    assertThat(Run.of("get", "--dir", copy, "k").out().strip()).isEqualTo("w");
    assertThat(Run.of("restore", backups, copy).err()).contains("is not empty");

    Path table = table(Path.of(backups));
    Files.write(table, new byte[] {1}, StandardOpenOption.APPEND);
    Run check = Run.of("check", backups);
    assertThat(check.code()).isEqualTo(1);
    assertThat(check.out()).contains(table.getFileName().toString());
    Run refused = Run.of("restore", backups, folder.resolve("other").toString());
    assertThat(refused.code()).isEqualTo(1);
    assertThat(refused.err()).contains(table.getFileName().toString());
  }

  @Test
  void aStoreOverGroupsIsCheckedAndRestoredAsAWhole() throws IOException {
    Path backups = folder.resolve("backups");
    try (LocalCluster cluster = LocalCluster.start(folder.resolve("data"), 1)) {
      KvNode node = cluster.awaitLeader();
      for (String group : List.of("a", "b")) {
        var _ = node.groups().add(group, cluster.group()).awaitLeader(Duration.ofSeconds(30));
      }
      node.groups().route(Routes.all("a").from("m".getBytes(UTF_8), "b"));
      for (String key : List.of("k1", "k2", "z")) {
        node.groups().sharded().put(key.getBytes(UTF_8), key.getBytes(UTF_8));
      }
      assertThat(node.backup(backups)).isNotNull();
    }
    String copy = folder.resolve("copy").toString();
    Run restored = Run.of("restore", backups.toString(), copy);
    assertThat(restored.code()).as(restored.err()).isZero();
    Run sound = Run.of("check", backups.toString());
    assertThat(sound.out()).contains("sound, 2 keys", "sound, 1 keys", "first");
    assertThat(sound.code()).isZero();

    Files.write(table(backups.resolve("groups/b")), new byte[] {1}, StandardOpenOption.APPEND);
    assertThat(Run.of("check", backups.toString()).code()).isEqualTo(1);
    Run refused = Run.of("restore", backups.toString(), folder.resolve("other").toString());
    assertThat(refused.code()).isEqualTo(1);
    assertThat(folder.resolve("other")).isEmptyDirectory();
    Files.move(backups.resolve("groups/b"), folder.resolve("elsewhere"));
    Run lost = Run.of("check", backups.toString());
    assertThat(lost.code()).isEqualTo(1);
    assertThat(lost.out()).contains("groups/b: broken").contains("missing");

    Files.writeString(backups.resolve("MOMENTS"), "something else");
    assertThat(Run.of("check", backups.toString()).out()).contains("MOMENTS");
  }

  @Test
  void aBackupHoldsEveryGroupAndNeedsAMajorityUnlessTold() {
    try (LocalCluster cluster = LocalCluster.start(folder.resolve("data"), 2)) {
      var _ = cluster.awaitLeader();
      KvNode node = cluster.node("n1");
      String at = "--at=" + cluster.address("n1");
      Path all = folder.resolve("all");
      assertThat(Run.of("backup", at, all.toString()).code()).isZero();

      node.groups().add("a", "n1=" + cluster.address("n1")).kv().put(new byte[] {1}, new byte[1]);
      var _ =
          cluster
              .node("n2")
              .groups()
              .add("far", "n2=" + cluster.address("n2"))
              .awaitLeader(Duration.ofSeconds(30));
      Run backup = Run.of("backup", at, all.toString());
      assertThat(backup.code()).as(backup.err()).isZero();
      Run check = Run.of("check", all.toString());
      assertThat(check.code()).as(check.out()).isZero();
      assertThat(check.out()).containsPattern("groups.a.checkpoint.*sound, 1 keys").contains("far");

      cluster.stop("n2");
      String saved = folder.resolve("saved").toString();
      Run refused = Run.of("backup", at, saved);
      assertThat(refused.code()).isOne();
      assertThat(refused.err()).contains("no majority", "--without-majority");
      Run survivor = Run.of("backup", at, "--without-majority", saved);
      assertThat(survivor.code()).as(survivor.err()).isZero();
      assertThat(survivor.err()).contains("may lack acknowledged writes");
      check = Run.of("check", saved);
      assertThat(check.code()).isOne();
      assertThat(check.out())
          .contains("group a is behind", "group far is behind", "a restore leaves it out");
    }
  }

  @Test
  void badOptionsBeginNothing() {
    String dir = folder.resolve("none").toString();
    for (List<String> line :
        List.of(
            List.of("get", "k"),
            List.of("get", "k", "--dir", dir),
            List.of("get", "k", "--dir", dir, "--at", "127.0.0.1:1"),
            List.of("restore", dir, dir),
            List.of("backups"),
            List.of("backups", "list", dir),
            List.of("backups", "prune", "--keep=1", dir),
            List.of("restore", folder.toString(), dir, "--time", "yesterday"),
            List.of("restore", folder.toString(), dir, "--time", "2026-05-31T18:30:00"),
            List.of("restore", folder.toString(), dir, "--id", "n2"),
            List.of("scan", "--dir", dir, "--limit", "0"))) {
      Run run = Run.of(line.toArray(String[]::new));
      assertThat(run.code()).as(line + run.err()).isEqualTo(2);
      assertThat(run.err()).startsWith("kv: ").doesNotContain("\tat ");
    }
    assertThat(Path.of(dir)).doesNotExist();
  }

  private static Path table(Path backups) throws IOException {
    try (Stream<Path> files = Files.walk(backups)) {
      return files.filter(file -> file.toString().endsWith(".sst")).findFirst().orElseThrow();
    }
  }
}
