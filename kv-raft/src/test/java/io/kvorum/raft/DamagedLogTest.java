// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import static io.kvorum.raft.ThreeNodes.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.raft.internal.ratis.CachedEntries;
import java.io.File;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A bit flips in a log file that a follower needs, and that no checkpoint covers. */
@Timeout(300)
@Tag("slow")
final class DamagedLogTest {

  private static final byte[] KEY = {1};

  @Test
  void theLeaderTakesACheckpointAndSendsItInstead(@TempDir Path dir) throws IOException {
    try (ThreeNodes nodes = new ThreeNodes(dir)) {
      List<KvNode> all = List.of(start(nodes, 1), start(nodes, 2), start(nodes, 3));
      await().atMost(PATIENCE).until(() -> all.stream().allMatch(node -> node.ready().isYes()));
      all.get(2).close();
      for (int i = 0; i < 10; i++) {
        all.get(0).kv().put(KEY, new byte[1_000_000]);
      }
      all.get(0).kv().put(KEY, KEY);
      for (int number : List.of(1, 2)) { // either may lead
        KvNode node = all.get(number - 1);
        assertThat(node.kv().get(KEY)).isEqualTo(KEY);
        CachedEntries.evict(node.groups().first().server());
        try (RandomAccessFile file =
            new RandomAccessFile(longestClosedLogFile(nodes.dir(number)), "rw")) {
          file.seek(500_000);
          file.write(1);
        }
      }

      KvNode returned = start(nodes, 3);

      assertThat(returned.kv().get(KEY)).isEqualTo(KEY);
      assertThat(returned.groups().first().state().machine().getLatestSnapshot()).isNotNull();
    }
  }

  private static File longestClosedLogFile(Path dir) throws IOException {
    try (Stream<Path> files = Files.walk(dir.resolve("raft"))) {
      return files
          .map(Path::toFile)
          .filter(file -> file.getName().matches("log_\\d+-\\d+"))
          .max(Comparator.comparingLong(File::length))
          .orElseThrow();
    }
  }

  private static KvNode start(ThreeNodes nodes, int number) {
    return nodes.start(nodes.described(number).group(nodes.members(3)));
  }
}
