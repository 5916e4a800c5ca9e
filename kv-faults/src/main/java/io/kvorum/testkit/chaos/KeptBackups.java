// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.chaos;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.api.Mutation;
import io.kvorum.api.internal.time.Timestamps;
import io.kvorum.raft.backup.BackupFolder;
import io.kvorum.testkit.process.ProcessCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/**
 * Makes one node archive every commit in one folder, after each of its starts, whatever happened to
 * its disk.
 */
final class KeptBackups implements Client {

  private static final Duration KEPT = Duration.ofMinutes(3);
  private static final byte[] MARK = "rounds/kept".getBytes(UTF_8);

  private final ProcessCluster cluster;
  private final Nodes nodes;
  private String keeper = ""; // guarded by this

  /* Commits that were seen to be in the folder, and are too young to be pruned. Operator's thread. */
  private final List<Long> marks = new ArrayList<>();

  KeptBackups(ProcessCluster cluster) {
    this.cluster = cluster;
    this.nodes = new Nodes(cluster);
  }

  Path folder() {
    return cluster.directory(OperatorWords.BACKUPS);
  }

  @Override
  public boolean call() {
    String _ = new Replicas(cluster, this::keeper, Nodes.BRIEF).ask("KEEP", "");
    return false;
  }

  /**
   * Brings all acknowledged writes into the folder, and releases the folder until the next call.
   */
  void catchUp() throws InterruptedException {
    String id = keeper();
    nodes.insist(id, "KEEP");
    Patience.repeat(
        id + " writes",
        () ->
            marks.add(
                cluster.kv(id, Round.CALM).write(List.of(Mutation.put(MARK, MARK))).timestamp()));
    nodes.awaitWrites(List.of(id));
    nodes.insist(id, "END-KEEPING");
    // Stopping the backup does not confirm that the folder is complete. Starting it does.
    nodes.insist(id, "KEEP");
    nodes.insist(id, "END-KEEPING");
  }

  /** Deletes the files that are needed only to restore older timestamps. */
  void prune() {
    var _ = BackupFolder.prune(folder(), 1, KEPT);
    Instant oldest = Instant.now().minus(KEPT);
    marks.removeIf(mark -> Instant.ofEpochMilli(mark >>> Timestamps.LOGICAL_BITS).isBefore(oldest));
  }

  /** The timestamps that must be restorable. */
  List<Long> marks() {
    return List.copyOf(marks);
  }

  private synchronized String keeper() {
    List<String> members = cluster.ids();
    if (!members.contains(keeper)) {
      keeper = members.get(0);
    }
    return keeper;
  }
}
