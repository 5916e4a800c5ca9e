// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.Commit;
import io.kvorum.fsm.interpret.FeatureLevel;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** All writes wait for the entry that raises a group to the floor, so no limit may refuse it. */
@Timeout(120)
@Tag("slow")
class LevelRiseTest {

  private static final Duration BOUND = Duration.ofSeconds(30);
  private static final byte[] KEY = "k".getBytes(UTF_8);

  @TempDir Path dir;

  @Test
  void theWritesThatWaitForItDoNotKeepItOut() {
    try (KvNode node =
        KvNode.builder().dataDir(dir).requestTimeout(BOUND).maxInFlight(2, 1 << 20).start()) {
      List<CompletableFuture<Commit>> writes =
          IntStream.range(0, 2).mapToObj(i -> node.kv().putAsync(KEY, KEY)).toList();

      assertThat(writes).allSatisfy(write -> assertThat(write).succeedsWithin(BOUND));
    }
  }

  @Test
  void aLowDiskStillTakesDeletes() {
    NodeBuilder builder = new NodeBuilder().freeBytes(() -> 1L << 30);
    try (KvNode node = builder.dataDir(dir).requestTimeout(BOUND).diskReserve(2L << 30).start()) {
      node.kv().delete(KEY);

      assertThat(node.isDiskLow()).isTrue();
      assertThat(node.featureLevel()).isGreaterThanOrEqualTo(FeatureLevel.FLOOR);
    }
  }
}
