// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.process;

import io.kvorum.api.Codec;
import io.kvorum.api.Counter;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.raft.KvNode;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;

/**
 * A replica with short checkpoints: {@code id group dir [held level]}. It runs on the released
 * versions too; 0.1 does not know LEVEL, LOCK and GROUPS.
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
    if (arguments.length > 3) {
      builder.holdFeatureLevel(Integer.parseInt(arguments[3]));
    }
    Map<String, ReplicaConversation.Question> more =
        Map.of(
            "CHECKPOINT", (node, nothing) -> "" + node.checkpoint(PATIENCE).index(),
            "FIRST-INDEX", (node, nothing) -> "" + node.logBacklog().firstIndex(),
            "LEVEL", (node, nothing) -> "" + node.featureLevel(),
            "LOCK", (node, call) -> LockCalls.answer(node, call),
            "GROUPS", (node, call) -> GroupsCalls.answer(node, call),
            "COUNT", (node, nothing) -> Counting.count(node.kv().withTimeout(PATIENCE)));
    System.exit(ReplicaConversation.run(builder::start, more));
  }

  /** In a class of its own, which the released versions never load. */
  private static final class Counting {
    /** Adds 3, with each kind of call that uses an update. */
    static String count(ReplicatedKv kv) {
      Counter counter = kv.counter("counts/all");
      kv.transact(
          tx -> {
            counter.add(tx, 1);
            return null;
          });
      long now = counter.increment();
      return kv.map("counts/", Codec.utf8(), Codec.int64()).replace("all", now, now + 1)
          + " "
          + counter.get();
    }
  }
}
