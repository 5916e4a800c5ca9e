// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.process;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.LogPosition;
import io.kvorum.api.Mutation;
import io.kvorum.raft.ReplicaHash;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(400)
@Tag("slow")
class EqualHashesTest {

  private static final int REPLICAS = 3;
  private static final long HASHING_MILLIS = 1_000;
  private static final long ENTRY_MILLIS = 700;
  private static final List<Mutation> ENTRY =
      List.of(Mutation.put("key".getBytes(UTF_8), new byte[1]));

  @TempDir Path folder;

  /** A replica whose hash takes long, as that of a large one does. */
  static final class LargeReplica {

    private LargeReplica() {}

    public static void main(String[] arguments) throws IOException {
      ReplicaConversation.Question slowHash =
          (node, nothing) -> {
            ReplicaHash hash = node.hash();
            try {
              TimeUnit.MILLISECONDS.sleep(HASHING_MILLIS);
            } catch (InterruptedException e) {
              throw new IOException(e);
            }
            return EntryWords.text(hash.position()) + " " + hash.sha256();
          };
      System.exit(ReplicaProgram.run(arguments, node -> node, Map.of("HASH", slowHash)));
    }
  }

  @Test
  void hashesAreFoundEqualWhileTheLogGrows() throws Exception {
    Hosts hosts = Hosts.loopback(REPLICAS);
    String program = LargeReplica.class.getName();
    try (ProcessCluster cluster =
        ProcessCluster.start(folder, hosts, REPLICAS, program, List.of())) {
      cluster.awaitEveryLog();
      String leader = cluster.awaitLeader();
      var _ = cluster.kv(leader, Duration.ofMinutes(2)).write(ENTRY); // more than no entry
      AtomicBoolean ended = new AtomicBoolean();
      Thread writer = new Thread(() -> write(cluster, leader, ended));
      writer.start();
      try {
        assertThat(cluster.awaitSameHash().position().index()).isPositive();
      } finally {
        ended.set(true);
        writer.join();
      }
    }
  }

  @Test
  void differentBytesAtTheSamePositionAreToldAtOnce() {
    LogPosition position = new LogPosition(2, 7);
    EqualHashes hashes = new EqualHashes(List.of("n1", "n2"));
    assertThatThrownBy(() -> hashes.compare(id -> new ReplicaHash(position, "hash of " + id)))
        .isInstanceOf(IllegalStateException.class)
        .hasMessageContainingAll("different bytes", "n1=hash of n1", "n2=hash of n2");
  }

  private static void write(ProcessCluster cluster, String leader, AtomicBoolean ended) {
    while (!ended.get()) {
      var _ = cluster.kv(leader, Duration.ofMinutes(2)).write(ENTRY);
      try {
        TimeUnit.MILLISECONDS.sleep(ENTRY_MILLIS);
      } catch (InterruptedException e) {
        return;
      }
    }
  }
}
