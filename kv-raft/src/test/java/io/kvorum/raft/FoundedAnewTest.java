// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.KeyRange;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReadTimestampCompactedException;
import io.kvorum.fsm.wire.Request;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A watch that resumes in a group that was founded after its last event. */
class FoundedAnewTest {

  private static final Duration PATIENCE = Duration.ofSeconds(60);
  private static final byte[] KEY = "k".getBytes(UTF_8);

  @TempDir Path folder;

  private KvNode open(String dir) {
    return KvNode.builder().dataDir(folder.resolve(dir)).requestTimeout(PATIENCE).start();
  }

  @Test
  void aTimestampOfTheLostGroupIsRefusedAndItsOwnAreNot() throws InterruptedException {
    long seen;
    try (KvNode lost = open("lost")) {
      seen = lost.kv().put(KEY, KEY).timestamp();
    }
    try (KvNode node = open("new")) {
      long first = node.kv().put(KEY, KEY).timestamp(); // before or after it has got its id
      await().atMost(PATIENCE).until(() -> node.featureLevel() >= Request.HISTORY_LEVEL);
      long second = node.kv().put(KEY, KEY).timestamp();

      assertThat(Watched.of(node.kv(), KeyRange.all(), seen).next())
          .isInstanceOfSatisfying(
              ReadTimestampCompactedException.class,
              e -> assertThat(e).hasMessageContaining("of another history"));
      for (long beginning : new long[] {0, 1, first - 1}) {
        assertThat(Watched.of(node.kv(), KeyRange.all(), beginning).next()).isEqualTo(first);
      }
      assertThat(Watched.of(node.kv(), KeyRange.all(), first).next()).isEqualTo(second);
      assertThat(node.kv().get(KEY, ReadOptions.at(seen))).isNull();
    }
  }
}
