// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReadTimestampCompactedException;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Routes;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Routes, moves and restores hide no key and no commit without an error. */
@Tag("slow")
@Timeout(240)
class NothingSkippedTest {

  private static final Duration PATIENCE = Duration.ofSeconds(60);
  private static final byte[] A = "a1".getBytes(UTF_8);
  private static final byte[] Z = "z1".getBytes(UTF_8);
  private static final Routes ROUTES = Routes.all("a").from("m".getBytes(UTF_8), "b");

  @TempDir Path dir;

  private KvNode.Builder node(String name) {
    return KvNode.builder().dataDir(dir.resolve(name)).cluster(name).requestTimeout(PATIENCE);
  }

  private static void add(KvNode node, String... groups) {
    String members = node.id() + "=" + node.members().values().iterator().next().address();
    for (String group : groups) {
      node.groups().add(group, members).awaitLeader(PATIENCE);
    }
  }

  @Test
  void routesThatWouldHideAKeyAreRefused() {
    try (KvNode node = node("one").start()) {
      add(node, "a", "b");
      ReplicatedKv alone = node.groups().get("a").kv();
      alone.put(A, A);
      alone.put(Z, Z);
      assertThatThrownBy(() -> node.groups().route(ROUTES))
          .isInstanceOf(InvalidArgumentException.class)
          .hasMessageContaining("group a has the key \"z1\"");
      assertThat(node.groups().routes()).isEmpty();
      alone.delete(Z);
      node.groups().route(ROUTES);
      node.groups().move(KeyRange.prefix(A), "b", PATIENCE);
      node.groups().route(ROUTES); // as at each start
      assertThat(node.groups().sharded().get(A)).isEqualTo(A);
    }
  }

  @Test
  void aWatchFromBeforeTheRetentionEndsThoughItsKeysHaveMovedToAQuietGroup() throws Exception {
    try (KvNode node = node("one").retention(Duration.ofSeconds(1)).start()) {
      add(node, "a", "b");
      node.groups().route(ROUTES);
      ReplicatedKv kv = node.groups().sharded();
      byte[] busy = "busy".getBytes(UTF_8);
      long before = kv.readTimestamp();
      kv.put(A, A);
      node.groups().move(KeyRange.prefix(A), "b", PATIENCE);
      long moved = kv.put(busy, busy).timestamp();
      await()
          .atMost(PATIENCE)
          .untilAsserted(() -> {
            kv.put(busy, busy);
            assertThatThrownBy(() -> kv.get(busy, ReadOptions.at(moved)))
                .isInstanceOf(ReadTimestampCompactedException.class);
          });
      node.groups().move(KeyRange.prefix("c".getBytes(UTF_8)), "b", PATIENCE); // forgets the first
      kv.put(A, Z);
      assertThat(Watched.of(kv, KeyRange.prefix(A), before).next())
          .isInstanceOf(ReadTimestampCompactedException.class);
    }
  }

  @Test
  void timestampsThatARestoreLeftOutAreRefused() throws Exception {
    Path backups = dir.resolve("backups");
    long kept;
    long lost;
    try (KvNode node = node("old").start()) {
      kept = node.kv().put(A, A).timestamp();
      var _ = node.backup(backups);
      lost = node.kv().delete(A).timestamp();
    }
    var _ = node("new").restore(backups);
    try (KvNode node = node("new").start()) {
      checkRestored(node.kv(), kept, lost);
    }
  }

  @Test
  void soTheyAreInAStoreOfSeveralGroups() throws Exception {
    Path backups = dir.resolve("backups");
    long kept;
    long lost;
    try (KvNode node = node("old").start()) {
      add(node, "a", "b");
      node.groups().route(ROUTES);
      kept = node.groups().sharded().put(A, A).timestamp();
      var _ = node.backup(backups);
      lost = node.groups().sharded().delete(A).timestamp();
    }
    var _ = node("new").restore(backups);
    try (KvNode node = node("new").start()) {
      checkRestored(node.groups().sharded(), kept, lost);
    }
  }

  private static void checkRestored(ReplicatedKv kv, long kept, long lost)
      throws InterruptedException {
    Class<?> refused = ReadTimestampCompactedException.class;
    assertThat(Watched.of(kv, KeyRange.all(), lost).next()).isInstanceOf(refused);
    assertThatThrownBy(() -> kv.get(A, ReadOptions.at(lost))).isInstanceOf(refused);
    assertThatThrownBy(() -> kv.scan(KeyRange.all(), 1, ReadOptions.at(lost)))
        .isInstanceOf(refused);
    assertThat(kv.get(A, ReadOptions.at(kept))).isEqualTo(A);
    Watched resumed = Watched.of(kv, KeyRange.all(), kept);
    long later = kv.put(Z, Z).timestamp();
    assertThat(resumed.next()).isEqualTo(later);
  }
}
