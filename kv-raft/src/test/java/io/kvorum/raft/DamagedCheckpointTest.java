// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import static io.kvorum.raft.ThreeNodes.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.SyncMode;
import io.kvorum.fsm.checkpoint.CheckpointFile;
import io.kvorum.fsm.checkpoint.Checkpointer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A start does not notice a flipped bit in its checkpoint. */
@Timeout(300)
@Tag("slow")
final class DamagedCheckpointTest {

  private static final byte[] EARLY = {1};
  private static final byte[] LATE = {2};

  @TempDir Path dir;

  /** The leader commits nothing until the follower has its copy. */
  @Test
  void aFollowerRefusesItAndGetsASoundOneThoughTheThirdReplicaIsGone() throws IOException {
    try (ThreeNodes nodes = new ThreeNodes(dir)) {
      KvNode n1 = start(nodes, 1);
      KvNode n2 = start(nodes, 2);
      KvNode n3 = start(nodes, 3);
      await()
          .atMost(PATIENCE)
          .until(() -> n1.ready().isYes() && n2.ready().isYes() && n3.ready().isYes());
      n3.close();
      long reached = n1.kv().put(EARLY, EARLY).timestamp();
      long index = n1.appliedPosition().index();
      for (int i = 0; i < 6; i++) {
        n1.kv().put(LATE, new byte[1 << 20]);
      }
      await()
          .atMost(PATIENCE)
          .until(() -> {
            n1.checkpoint(PATIENCE);
            return n1.logBacklog().firstIndex() > index + 1;
          });
      n1.kv().put(LATE, LATE); // the store is ahead of the checkpoint
      assertThat(n1.kv().get(LATE)).isEqualTo(LATE);
      Checkpointer checkpointer = n1.groups().first().state().machine().checkpointer();
      n1.close();
      n2.close();
      Path file =
          checkpointer.files().stream()
              .map(CheckpointFile::path)
              .filter(path -> path.endsWith("CURRENT"))
              .findAny()
              .orElseThrow();
      byte[] content = Files.readAllBytes(file);
      content[0] ^= 1;
      Files.write(file, content);

      KvNode leader = start(nodes, 1);
      assertThat(file).hasBinaryContent(content);
      KvNode follower = start(nodes, 3);

      assertThat(follower.kv().get(LATE)).isEqualTo(LATE);
      assertThat(follower.kv().get(EARLY)).isEqualTo(EARLY);
      assertThat(leader.kv().put(EARLY, LATE).timestamp()).isGreaterThan(reached);
    }
  }

  private static KvNode start(ThreeNodes nodes, int number) {
    return nodes.start(
        nodes
            .described(number)
            .group(nodes.members(3))
            .fsmSyncMode(SyncMode.NOWAL)
            .checkpointBytes(1 << 20));
  }
}
