// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli;

import io.kvorum.raft.KvNode;
import io.kvorum.raft.backup.ClusterBackup;
import io.kvorum.s3.S3Folder;
import io.kvorum.s3.S3Server;
import io.kvorum.testkit.process.ReplicaConversation;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * The service of {@link DisasterDrillTest}, with the settings of the guides to clusters and
 * backups. Its arguments are {@code id address seeds cluster dir folder endpoint}.
 */
public final class DrillNode {

  private DrillNode() {}

  public static void main(String[] arguments) throws IOException {
    S3Folder bucket =
        S3Folder.builder(arguments[5])
            .endpoint(arguments[6])
            .region(S3Server.REGION)
            .keys(S3Server.ACCESS_KEY, S3Server.SECRET_KEY)
            .open();
    CompletableFuture<ClusterBackup> backups = new CompletableFuture<>();
    System.exit(
        ReplicaConversation.run(
            () -> {
              KvNode node =
                  KvNode.builder()
                      .dataDir(Path.of(arguments[4]))
                      .seeds(arguments[2])
                      .replicas(3)
                      .peer(arguments[0], arguments[1])
                      .cluster(arguments[3])
                      .electionTimeout(Duration.ofSeconds(2), Duration.ofSeconds(4)) // shared cores
                      .start();
              backups.complete(
                  node.keepClusterBackups(
                      bucket.path(), Duration.ofDays(1), 3, Duration.ofDays(30)));
              return node;
            },
            Map.of(
                "KEEPER",
                (node, none) -> String.valueOf(backups.join().isKeeper()),
                "PROBLEM",
                (node, none) ->
                    backups.join().problem().map(String::valueOf).orElse("none").replace('\n', ' '),
                "AGE",
                (node, none) -> String.valueOf(node.backupAge().orElseThrow()))));
  }
}
