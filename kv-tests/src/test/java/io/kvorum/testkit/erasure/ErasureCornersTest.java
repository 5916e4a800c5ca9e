// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.erasure;

import static io.kvorum.testkit.erasure.MarkedData.PATIENCE;
import static io.kvorum.testkit.erasure.MarkedData.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.KvException;
import io.kvorum.api.Mutation;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.raft.KvNode;
import io.kvorum.testkit.ThrowawayGroup;
import io.kvorum.testkit.process.ProcessCluster;
import io.kvorum.testkit.process.RelayedHosts;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Rare orders of events, each of which could leave data behind, lose some, or stop an erasure. */
@Timeout(400)
@Tag("slow")
class ErasureCornersTest {
  private static final byte[] KEY = bytes("key");

  @Test
  void anExpiredValueGoesThoughItsKeyIsWrittenDuringTheErasure() {
    try (ThrowawayGroup group = ThrowawayGroup.start(1, _ -> {})) {
      group.kv().put(KEY, bytes(Marks.gone("expired", 0)), Duration.ofMillis(1));
      await().atMost(PATIENCE).until(() -> group.kv().get(KEY) == null);
      group.kv().put(bytes("other"), KEY, Duration.ofDays(1)).timestamp();
      Instant called = wish(group.node());
      long between = group.kv().put(KEY, KEY).timestamp();
      group.kv().put(bytes("other"), new byte[1]);

      await().atMost(PATIENCE).until(() -> isErased(group.node(), called));

      assertThat(Marks.in(group.cluster().directory("n1"))).isEmpty();
      assertThat(group.kv().get(KEY)).isEqualTo(KEY);
      assertThat(group.kv().get(KEY, ReadOptions.at(between - 1))).isNull();
      assertThat(group.kv().get(bytes("other"), ReadOptions.at(between))).isEqualTo(KEY);
    }
  }

  @Test
  void aCallRightAfterTheFoundingWaitsForTheFeatureLevel() {
    try (ThrowawayGroup group = ThrowawayGroup.start(1, _ -> {})) {
      Instant called = Instant.now().minusMillis(1);
      assertThat(group.node().cluster().erase(PATIENCE)).isAfter(called);
    }
  }

  @Test
  void anEarlierCallDoesNotShortenTheRetentionOfANewGroup() {
    try (ThrowawayGroup group =
        ThrowawayGroup.start(1, node -> node.retention(Duration.ofDays(90)))) {
      KvNode node = group.node();
      var _ = node.cluster().erase(PATIENCE);
      node.groups().add("new", group.cluster().group());
      node.groups().get("new").awaitLeader(PATIENCE);
      ReplicatedKv kv = node.groups().get("new").kv().withTimeout(PATIENCE);
      ReadOptions past = ReadOptions.at(kv.put(KEY, KEY).timestamp());
      kv.delete(KEY);
      await().atMost(PATIENCE).until(() -> node.groups().get("new").featureLevel() >= 6);

      group.clock().advance(Duration.ofDays(31));

      // A call would have raised the watermark after ten seconds.
      await()
          .during(Duration.ofSeconds(15))
          .atMost(PATIENCE)
          .until(() -> kv.get(KEY, past) != null);
    }
  }

  @Test
  void aLeaderThatIsCutOffErasesAfterItsLogWasShortened(@TempDir Path folder) {
    RelayedHosts hosts = RelayedHosts.create(folder, 3);
    String program = ErasureTest.Program.class.getName();
    try (ProcessCluster cluster =
        ProcessCluster.start(folder, hosts, 3, program, List.of("election=1500-2500"))) {
      cluster.awaitEveryLog();
      String old = cluster.awaitLeader();
      List<Mutation> write = List.of(Mutation.put(KEY, KEY));
      var _ = cluster.kv(old, PATIENCE).write(write);
      Instant called = Instant.now().minusMillis(1);
      var _ = cluster.process(old).ask("WISH", PATIENCE);
      await()
          .pollInterval(Duration.ofMillis(10))
          .atMost(PATIENCE)
          .until(() ->
              cluster.ids().stream()
                  .anyMatch(id -> cluster.process(id).ask("WORKS", PATIENCE).equals("true")));

      // As nobody answers, the leader begins with its own files, behind an entry that is lost.
      hosts.isolate(old);
      assertThatThrownBy(() -> cluster.kv(old, Duration.ofSeconds(6)).write(write))
          .isInstanceOf(KvException.class);
      String next = cluster.awaitLeaderAmong(cluster.others(old));
      hosts.heal();

      await()
          .atMost(PATIENCE)
          .until(
              () -> Instant.parse(cluster.process(next).ask("ERASED", PATIENCE)).isAfter(called));
    }
  }

  @Test
  void aCallOvertakesAnAutomaticErasureThatWaits() throws IOException {
    try (ThrowawayGroup group = ThrowawayGroup.start(1, _ -> {})) {
      Duration step = Duration.ofDays(25);
      Path outdated = Files.createDirectory(group.cluster().directory("n1").resolve("outdated"));
      Files.setLastModifiedTime(outdated, FileTime.from(Instant.now().plus(step).minusSeconds(60)));
      group.clock().advance(step);
      await().atMost(PATIENCE).until(() -> waitsForOutdated(group.node()));

      var _ = group.node().cluster().erase(PATIENCE);

      assertThat(outdated).doesNotExist();
    }
  }

  /* The directory is that of a restored node, which stopped just after its store was rewritten. */
  @Test
  void aMemberThatWasCatchingUpGoesOnAfterARestart() throws IOException {
    try (ThrowawayGroup group = ThrowawayGroup.start(1, _ -> {})) {
      group.kv().put(KEY, KEY);
      var _ = group.node().cluster().erase(PATIENCE);
      Path directory = group.cluster().directory("n1");
      group.cluster().stop("n1");
      Path unfinished = Files.createFile(directory.resolve("ERASING"));
      Path outdated = Files.createDirectory(directory.resolve("outdated"));
      Files.setLastModifiedTime(outdated, FileTime.from(Instant.EPOCH));

      group.cluster().start("n1");

      await().atMost(PATIENCE).until(() -> Files.notExists(unfinished));
      assertThat(outdated).doesNotExist();
    }
  }

  @Test
  void aCallSparesWhatIsSetAsideAfterIt() throws IOException {
    try (ThrowawayGroup group = ThrowawayGroup.start(1, _ -> {})) {
      KvNode node = group.node();
      node.kv().put(KEY, KEY);
      Instant called = wish(node);
      Path outdated = Files.createDirectory(group.cluster().directory("n1").resolve("outdated"));

      await().atMost(PATIENCE).until(() -> waitsForOutdated(node) || isErased(node, called));
      assertThat(outdated).exists();

      var _ = node.cluster().erase(PATIENCE);
      assertThat(outdated).doesNotExist();
    }
  }

  /** The walk over the large values takes 64 at a time, and notes the last key of a full slice. */
  @Test
  void theKeyOfTheLastLargeValueGoes() {
    try (ThrowawayGroup group = ThrowawayGroup.start(1, _ -> {})) {
      ReplicatedKv kv = group.kv().withTimeout(PATIENCE);
      for (int i = 0; i < 64; i++) {
        kv.putStream(
            bytes("large/" + Marks.gone("key", i)), new ByteArrayInputStream(new byte[5 << 18]));
      }
      kv.deletePrefix(bytes("large/"));

      var _ = group.node().cluster().erase(PATIENCE);

      assertThat(Marks.in(group.cluster().directory("n1"))).isEmpty();
    }
  }

  /** Begins an erasure, which then gives running transactions ten seconds. */
  private static Instant wish(KvNode node) {
    Instant called = Instant.now().minusMillis(1);
    assertThatThrownBy(() -> node.cluster().erase(Duration.ofSeconds(3)))
        .hasMessageContaining("goes on");
    return called;
  }

  private static boolean isErased(KvNode node, Instant time) {
    return node.cluster().status().erasedBefore().isAfter(time);
  }

  private static boolean waitsForOutdated(KvNode node) {
    return node.cluster().status().erasureWaitsFor().orElse("").contains("outdated/");
  }
}
