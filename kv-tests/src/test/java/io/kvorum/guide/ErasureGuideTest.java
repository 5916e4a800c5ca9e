// SPDX-License-Identifier: Apache-2.0
package io.kvorum.guide;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReadTimestampCompactedException;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.raft.KvNode;
import io.kvorum.records.Table;
import io.kvorum.records.WorkQueue;
import io.kvorum.testkit.LocalCluster;
import io.kvorum.testkit.simulation.Simulated;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The example of the guide to erasing data. */
@Tag("slow")
@Simulated
class ErasureGuideTest {
  record User(long id, String tenant) {}

  record Mail(String tenant) {}

  @TempDir Path folder;

  @Test
  void aTenantIsErased() {
    try (LocalCluster cluster = LocalCluster.start(folder, 3)) {
      KvNode node = cluster.awaitFollower();
      ReplicatedKv kv = node.kv();
      Table<Long, User> users =
          Table.builder("users", User.class, "id", Long.class)
              .index("by-tenant", "tenant")
              .open(kv);
      WorkQueue<Mail> mails = WorkQueue.builder("mails", Mail.class).open(kv);
      users.putAll(List.of(new User(1, "acme"), new User(2, "other")));
      List.of("acme", "other").forEach(tenant -> mails.enqueue(new Mail(tenant)));
      byte[] file = "files/acme/logo".getBytes(UTF_8);
      long written = kv.put(file, file).timestamp();

      // guide: tenant
      mails.removeIf(mail -> mail.tenant().equals("acme")); // dead letters too
      users.entriesBy("by-tenant").under("acme").removeAll(); // with their index entries
      kv.deletePrefix("files/acme/".getBytes(UTF_8)); // large values too

      Instant erasedBefore = node.cluster().erase(Duration.ofHours(1));
      // guide ends

      assertThat(node.cluster().status().erasedBefore()).isEqualTo(erasedBefore);
      assertThat(users.getAll(List.of(1L, 2L))).containsOnlyKeys(2L);
      assertThat(mails.statistics().depth()).isOne();
      assertThatThrownBy(() -> kv.get(file, ReadOptions.at(written)))
          .isInstanceOf(ReadTimestampCompactedException.class);
    }
  }
}
