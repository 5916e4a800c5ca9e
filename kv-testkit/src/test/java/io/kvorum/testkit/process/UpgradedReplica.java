// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.process;

import io.kvorum.raft.KvNode;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;

/**
 * A replica with short checkpoints: {@code id group dir}. It runs on the released versions too; 0.1
 * does not know LEVEL and LOCK.
 */
public final class UpgradedReplica {

  private static final Duration PATIENCE = Duration.ofSeconds(60);

  private UpgradedReplica() {}

  public static void main(String[] arguments) throws IOException {
    KvNode.Builder builder =
        KvNode.builder()
            .peer(arguments[0])
            .group(arguments[1])
            .dataDir(Path.of(arguments[2]))
            .checkpointBytes(1 << 20);
    Map<String, ReplicaConversation.Question> more =
        Map.of(
            "CHECKPOINT", (node, nothing) -> "" + node.checkpoint(PATIENCE).index(),
            "FIRST-INDEX", (node, nothing) -> "" + node.logBacklog().firstIndex(),
            "LEVEL", (node, nothing) -> "" + node.featureLevel(),
            "LOCK", (node, call) -> LockCalls.answer(node, call));
    System.exit(ReplicaConversation.run(builder::start, more));
  }
}
