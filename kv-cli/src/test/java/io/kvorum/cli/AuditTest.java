// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.lock.Lease;
import io.kvorum.raft.KvNode;
import io.kvorum.testkit.FreePorts;
import io.kvorum.testkit.LocalCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The audit lines of the actions that {@link UndoTest} does not cover. */
@Tag("slow")
@Timeout(300)
final class AuditTest {

  private static final Duration PATIENCE = Duration.ofMinutes(1);
  private static final String USER = "caller=\"user " + System.getProperty("user.name") + ", pid ";

  @TempDir Path folder;

  @Test
  void releasesAndChangesOfMembersNameTheirCallers() {
    try (LocalCluster cluster =
            LocalCluster.start(
                folder,
                3,
                node ->
                    node.electionTimeout(Duration.ofSeconds(2), Duration.ofSeconds(4))
                        .requestTimeout(PATIENCE));
        AuditLines audit = new AuditLines()) {
      String leader = cluster.awaitLeader().id();
      String at = "--at=" + cluster.address(leader);
      try (Lease lease = Lease.open(cluster.node(leader).kv(), PATIENCE);
          var _ = lease.lock("order/7", PATIENCE)) {
        assertThat(Run.of("locks", "release", "order/7", at).code()).isZero();
      }
      assertThat(audit.of("release-lock"))
          .singleElement()
          .asString()
          .contains("lock=order/7 holders=" + leader, USER, "from=127.0.0.1:");

      List<String> others = cluster.ids().stream().filter(id -> !id.equals(leader)).toList();
      cluster.node(others.get(0)).removeMember(others.get(1), PATIENCE);
      assertThat(Run.of("remove", others.get(0), at).code()).isZero();
      assertThat(audit.of("remove-member")).hasSize(2);
      assertThat(audit.of("remove-member").get(0))
          .contains("member=" + others.get(1), USER, "AuditTest.releasesAndChanges");
      assertThat(audit.of("remove-member").get(1))
          .contains("member=" + others.get(0), "RemoveCommand", "from=127.0.0.1:");

      String address = "127.0.0.1:" + FreePorts.choose(1).get(0);
      try (var _ =
          KvNode.builder()
              .dataDir(folder.resolve("n9"))
              .peer("n9", address)
              .seeds(cluster.address(leader))
              .start()) {
        await().atMost(PATIENCE).until(() -> !audit.of("add-member").isEmpty());
      }
      assertThat(audit.of("add-member").get(0))
          .contains("member=n9 address=" + address, "the joining node");
    }
  }

  @Test
  void commandsOnADirectoryAreLoggedAtTheNextStart() {
    Path backups = folder.resolve("backups");
    try (KvNode node = KvNode.open(folder.resolve("old"))) {
      node.kv().withTimeout(PATIENCE).put(new byte[] {'k'}, new byte[1]);
      node.backup(backups);
    }
    Path dir = folder.resolve("new");
    assertThat(Run.of("restore", backups.toString(), dir.toString()).code()).isZero();
    assertThat(Run.of("delete", "--dir", dir.toString(), "k").code()).isZero();
    assertThat(Run.of("recover", dir.toString(), "--yes").code()).isZero();

    try (AuditLines audit = new AuditLines()) {
      for (int start = 0; start < 2; start++) {
        KvNode.builder().dataDir(dir).cluster("kvorum-2").start().close();
      }
      assertThat(audit.of("restore"))
          .singleElement()
          .asString()
          .contains("backups", " commit=", USER, "RestoreCommand");
      assertThat(audit.of("delete")).singleElement().asString().contains("prefix=k keys=1");
      assertThat(audit.of("recover"))
          .singleElement()
          .asString()
          .contains("cluster=kvorum-2", "RecoverCommand");
    }
  }
}
