// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.process;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.api.Codec;
import io.kvorum.api.Counter;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.internal.ReadCounts;
import io.kvorum.raft.KvNode;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * A replica with short checkpoints: {@code id group dir [held level] [local-reads]}. It runs on the
 * released versions too; 0.1 does not know LEVEL, LOCK and GROUPS.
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
    for (String setting : List.of(arguments).subList(3, arguments.length)) {
      if (setting.equals("local-reads")) {
        builder.localReads(true);
      } else {
        builder.holdFeatureLevel(Integer.parseInt(setting));
      }
    }
    Map<String, ReplicaConversation.Question> more =
        Map.of(
            "CHECKPOINT", (node, nothing) -> "" + node.checkpoint(PATIENCE).index(),
            "FIRST-INDEX", (node, nothing) -> "" + node.logBacklog().firstIndex(),
            "LEVEL", (node, nothing) -> "" + node.featureLevel(),
            "LOCK", (node, call) -> LockCalls.answer(node, call),
            "GROUPS", (node, call) -> GroupsCalls.answer(node, call),
            "READ", (node, key) -> Reading.read(node.kv().withTimeout(PATIENCE), key),
            "RACE", (node, name) -> "" + HotCounter.race(node.kv().withTimeout(PATIENCE), name),
            "COUNTER", (node, name) -> Counting.get(node.kv().withTimeout(PATIENCE), name),
            "COUNT", (node, nothing) -> Counting.count(node.kv().withTimeout(PATIENCE)));
    System.exit(ReplicaConversation.run(builder::start, more));
  }

  /** In a class of its own, which the released versions never load. */
  private static final class Reading {

    /** The value of a key, and whether it was read without a message. */
    static String read(ReplicatedKv kv, String key) {
      long before = ((ReadCounts) kv).reads(ReadCounts.Way.LOCAL);
      byte[] value = kv.get(key.getBytes(UTF_8));
      boolean isLocal = ((ReadCounts) kv).reads(ReadCounts.Way.LOCAL) > before;
      return (value == null ? "none" : new String(value, UTF_8)) + (isLocal ? " local" : " asked");
    }
  }

  /** In a class of its own, which the released versions never load. */
  private static final class Counting {
    static String get(ReplicatedKv kv, String name) {
      return "" + kv.counter(name).get();
    }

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
