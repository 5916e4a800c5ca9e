// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.Commit;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReadTimestampCompactedException;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.Recovery;
import io.kvorum.store.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A restore or recovery keeps feature level 2. The first start without a hold begins a history. */
@Timeout(300)
@Tag("slow")
final class HeldRestoreTest {

  private static final Duration PATIENCE = Duration.ofSeconds(60);
  private static final byte[] KEY = "key".getBytes(UTF_8);

  @TempDir static Path old;
  private static long kept;
  private static long lost;

  @TempDir Path dir;

  @BeforeAll
  static void backUpAtLevelTwo() {
    try (KvNode node = builder(old.resolve("node")).holdFeatureLevel(2).start()) {
      node.cluster().raiseFeatureLevel(2, PATIENCE);
      kept = node.kv().put(KEY, "kept".getBytes(UTF_8)).timestamp();
      var unused = node.backup(old.resolve("backups"));
      lost = node.kv().put(KEY, "lost".getBytes(UTF_8)).timestamp();
    }
  }

  private static KvNode.Builder builder(Path dir) {
    return KvNode.builder().dataDir(dir).requestTimeout(PATIENCE);
  }

  private static void assertForked(KvNode node, long restored) {
    assertThat(node.featureLevel()).isGreaterThanOrEqualTo(3);
    assertThat(node.kv().get(KEY, ReadOptions.at(kept))).asString(UTF_8).isEqualTo("kept");
    assertThat(node.kv().get(KEY, ReadOptions.at(restored))).asString(UTF_8).isEqualTo("kept");
    assertThatThrownBy(() -> node.kv().get(KEY, ReadOptions.at(lost)))
        .isInstanceOf(ReadTimestampCompactedException.class)
        .hasMessageContaining("another history");
  }

  @Test
  void aHeldNodeStaysAtTheLevelThroughARestoreAndARecovery() {
    Commit unused = builder(dir).restore(old.resolve("backups"));
    long later;
    try (KvNode node = builder(dir).holdFeatureLevel(2).start()) {
      later = node.kv().put(KEY, "later".getBytes(UTF_8)).timestamp();
      assertThat(later).isGreaterThan(lost);
      assertThat(node.featureLevel()).isEqualTo(2);
    }
    try (KvNode node = builder(dir).holdFeatureLevel(2).start()) {
      assertThat(dir.resolve("RESTORED")).doesNotExist();
    }
    try (Recovery recovery = Recovery.open(dir)) {
      recovery.begin("second", "127.0.0.1:7101");
    }
    try (KvNode node = builder(dir).cluster("second").holdFeatureLevel(2).start()) {
      assertThat(node.kv().get(KEY)).asString(UTF_8).isEqualTo("later");
      assertThat(node.featureLevel()).isEqualTo(2);
    }
    // It has run since the note of the recovery, so none of its commits is left out.
    try (KvNode node = builder(dir).cluster("second").start()) {
      await().atMost(PATIENCE).until(() -> node.featureLevel() >= 4);
      assertThat(node.kv().get(KEY, ReadOptions.at(later))).asString(UTF_8).isEqualTo("later");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"nothing", "before the fork", "without a log", "after the fork"})
  void aStartWithoutAHoldBeginsAHistoryAlsoAfterACrash(String crash) throws IOException {
    long restored = builder(dir).restore(old.resolve("backups")).timestamp();
    String note = Files.readString(dir.resolve("RESTORED"));
    if (crash.equals("after the fork")) {
      builder(dir).start().close();
    } else if (crash.equals("without a log")) {
      DurableFiles.deleteTree(DurableFiles.list(dir.resolve("raft")).get(0));
    }
    if (!crash.equals("nothing")) {
      Files.writeString(dir.resolve("FORKING"), note);
    }
    try (KvNode node = builder(dir).start()) {
      assertForked(node, restored);
      assertThat(dir.resolve("FORKING")).doesNotExist();
      assertThat(dir.resolve("RESTORED")).doesNotExist();
    }
  }
}
