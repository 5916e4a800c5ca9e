// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.process;

import io.kvorum.raft.KvNode;
import io.kvorum.raft.KvorumClient;
import io.kvorum.raft.TlsOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;

/**
 * A replica with TLS, local reads and short checkpoints: {@code id group folder heldLevel}. It runs
 * on the previous release too.
 */
public final class UpgradedReplica {

  private static final Duration PATIENCE = Duration.ofSeconds(60);

  private UpgradedReplica() {}

  static KvorumClient client(String seeds, Path folder) {
    return KvorumClient.builder().seeds(seeds).tls(tls(folder)).requestTimeout(PATIENCE).start();
  }

  static TlsOptions tls(Path folder) {
    return TlsOptions.pem(
            folder.resolve("cert.pem"), folder.resolve("key.pem"), folder.resolve("ca.pem"))
        .allowJoin("127.0.0.1");
  }

  /** Whether the node is the keeper, and has begun to archive. */
  private static boolean isKeeping(KvNode node) {
    return node.backupStatus()
        .filter(status ->
            status.isKeeper() && status.problem().isEmpty() && status.fullBackupAge().isPresent())
        .isPresent();
  }

  public static void main(String[] arguments) throws IOException {
    KvNode.Builder builder =
        KvNode.builder()
            .peer(arguments[0])
            .group(arguments[1])
            .dataDir(Path.of(arguments[2], arguments[0]))
            .tls(tls(Path.of(arguments[2])))
            .holdFeatureLevel(Integer.parseInt(arguments[3]))
            .localReads(true)
            .checkpointBytes(1 << 20);
    Path backups = Path.of(arguments[2], "backups");
    Map<String, ReplicaConversation.Question> more =
        Map.of(
            "CHECKPOINT", (node, nothing) -> "" + node.checkpoint(PATIENCE).index(),
            "FIRST-INDEX", (node, nothing) -> "" + node.logBacklog().firstIndex(),
            "KEEP",
                (node, nothing) ->
                    "" + node.keepClusterBackups(backups, Duration.ofDays(1)).isKeeper(),
            "KEEPS", (node, nothing) -> "" + isKeeping(node),
            "LOCK", (node, call) -> LockCalls.answer(node, call),
            "GROUPS", (node, call) -> GroupsCalls.answer(node, call),
            "RACE", (node, name) -> "" + HotCounter.race(node.kv().withTimeout(PATIENCE), name),
            "COUNTER", (node, name) -> "" + node.kv().withTimeout(PATIENCE).counter(name).get());
    System.exit(ReplicaConversation.run(builder::start, more));
  }
}
