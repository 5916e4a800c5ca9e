// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.Commit;
import io.kvorum.api.KeyRange;
import io.kvorum.api.LargeValue;
import io.kvorum.api.Mutation;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.raft.KvNode;
import io.kvorum.testkit.LocalCluster;
import io.kvorum.testkit.simulation.Simulated;
import java.io.ByteArrayInputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** What expires goes by itself: nobody writes after it. */
@Timeout(120)
@Tag("slow")
@Simulated
class QuietExpiryTest {

  private static final byte[] KEY = "lock".getBytes(UTF_8);
  private static final byte[] LARGE = "upload".getBytes(UTF_8);

  /** Far below the ten minutes after which the watermark would be raised. */
  private static final long PATIENCE_SECONDS = 30;

  @TempDir Path folder;

  @Test
  void everyKindOfReadLosesWhatHasExpiredAndThenTheLogRests() {
    try (LocalCluster cluster = LocalCluster.start(folder, 3)) {
      ReplicatedKv kv = cluster.awaitKv();
      Commit written = write(kv, Duration.ofSeconds(2));
      Map<String, Predicate<KvNode>> reads = reads(written);
      for (KvNode node : cluster.running()) {
        reads.forEach((kind, finds) ->
            await(kind + " on " + node.id())
                .atMost(PATIENCE_SECONDS, SECONDS)
                .until(() -> !finds.test(node)));
      }
      assertThat(taken(cluster.awaitFollower().kv())).isTrue();
      KvNode leader = cluster.awaitLeader();
      cluster.awaitConverged();
      IdleLog.await(leader, Duration.ofSeconds(1));
    }
  }

  @Test
  void aLeaderThatHasJustStartedKnowsWhatExpires() {
    try (LocalCluster cluster = LocalCluster.start(folder, 1)) {
      var _ = write(cluster.awaitKv(), Duration.ofSeconds(2));
      KvNode node = cluster.restart("n1");
      await().atMost(PATIENCE_SECONDS, SECONDS).until(() -> taken(node.kv()));
    }
  }

  /* A quiet leader reads its store only every five seconds: one value expires before that, one after. */
  @Test
  void aValueGoesOnTimeHoweverLongTheGroupWasQuiet() {
    try (LocalCluster cluster = LocalCluster.start(folder, 1)) {
      ReplicatedKv kv = cluster.awaitKv();
      KvNode node = cluster.awaitLeader();
      for (long millis : List.of(1_000L, 6_000L)) {
        long expireAt = kv.put(LARGE, KEY).timestamp() + (millis << 16);
        var _ = kv.write(List.of(Mutation.put(KEY, KEY, expireAt)));
        await()
            .atMost(PATIENCE_SECONDS, SECONDS)
            .until(() -> node.store().lastCommitTs() >= expireAt);
        assertThat((node.store().lastCommitTs() - expireAt) >> 16).isLessThan(2_000);
      }
    }
  }

  private static Commit write(ReplicatedKv kv, Duration timeToLive) {
    long now = kv.put("before".getBytes(UTF_8), KEY).timestamp();
    long expireAt = now + (timeToLive.toMillis() << 16);
    Commit large = kv.putStream(LARGE, new ByteArrayInputStream(new byte[2 << 20]), expireAt);
    Commit small = kv.write(List.of(Mutation.put(KEY, "holder".getBytes(UTF_8), expireAt)));
    assertThat(small.timestamp()).isGreaterThan(large.timestamp());
    return small;
  }

  private static boolean taken(ReplicatedKv kv) {
    return kv.transact(tx -> {
      if (tx.get(KEY) != null) {
        return false;
      }
      tx.put(KEY, "next".getBytes(UTF_8));
      return true;
    });
  }

  /** Whether a replica still finds one of the two. */
  private static Map<String, Predicate<KvNode>> reads(Commit written) {
    KeyRange range = KeyRange.of(KEY, "v".getBytes(UTF_8));
    ReadOptions atLeast = ReadOptions.atLeast(written.timestamp());
    ReadOptions stale = ReadOptions.stale(Duration.ofHours(1));
    return Map.of(
        "store", node -> node.store().existsAt(KEY, node.store().lastCommitTs()),
        "at least", node -> node.kv().get(KEY, atLeast) != null,
        "stale", node -> node.kv().get(KEY, stale) != null,
        "lease", node -> node.kv().get(KEY, ReadOptions.lease()) != null,
        "linearizable", node -> node.kv().get(KEY) != null,
        "scan", node -> !node.kv().scan(range, 9).isEmpty(),
        "page",
            node -> !node.kv().entries(range).reverse().with(stale).page(null, 9).items().isEmpty(),
        "cursor",
            node -> {
              try (MvccCursor cursor = node.kv().openCursor(range, false, atLeast)) {
                return cursor.next();
              }
            },
        "stream",
            node -> {
              try (LargeValue value = node.kv().openStream(LARGE, atLeast)) {
                return value != null;
              }
            },
        "transaction", node -> node.kv().transact(tx -> tx.get(KEY) != null));
  }
}
