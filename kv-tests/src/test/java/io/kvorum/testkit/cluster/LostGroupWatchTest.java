// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.CommitEvent;
import io.kvorum.api.KeyRange;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReadTimestampCompactedException;
import io.kvorum.api.Routes;
import io.kvorum.raft.BackupStreams;
import io.kvorum.raft.KvGroups;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.Recovery;
import io.kvorum.store.DurableFiles;
import io.kvorum.testkit.LocalCluster;
import io.kvorum.testkit.simulation.Simulated;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.Flow;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A watch at n1, while the group g loses its only replica, at n2. */
@Simulated
@Tag("slow")
final class LostGroupWatchTest {

  private static final Duration PATIENCE = Duration.ofMinutes(1);
  private static final byte[] KEY = "g/key".getBytes(UTF_8);
  private static final KeyRange KEYS = KeyRange.prefix("g/".getBytes(UTF_8));

  @TempDir Path folder;

  private static final class Follower implements Flow.Subscriber<CommitEvent> {
    volatile long seen;
    volatile @Nullable Throwable error;

    Follower(KvNode node) {
      node.kv()
          .watch(KEYS, node.kv().readTimestamp(KEYS, ReadOptions.linearizable()))
          .subscribe(this);
    }

    void awaitCommit(long ts) {
      await().atMost(PATIENCE).until(() -> seen == ts || error != null);
      assertThat(error).isNull();
    }

    void awaitLoss() {
      await().atMost(PATIENCE).until(() -> error != null);
      assertThat(error).isInstanceOf(ReadTimestampCompactedException.class);
    }

    @Override
    public void onSubscribe(Flow.Subscription subscription) {
      subscription.request(Long.MAX_VALUE);
    }

    @Override
    public void onNext(CommitEvent event) {
      seen = event.commitTs();
    }

    @Override
    public void onError(Throwable why) {
      error = why;
    }

    @Override
    public void onComplete() {}
  }

  private static KvNode shard(LocalCluster cluster, KeyRange keys) {
    var _ = cluster.awaitLeader().id();
    var _ =
        cluster.node("n2").groups().add("g", "n2=" + cluster.address("n2")).awaitLeader(PATIENCE);
    KvNode node = cluster.node("n1");
    node.groups().route(Routes.all(KvGroups.FIRST));
    node.groups().move(keys, "g", PATIENCE);
    return node;
  }

  @Test
  void aWatchOutlastsAnOutageAndFailsWhenItsNodeRestoresTheGroup() throws Exception {
    try (LocalCluster cluster = LocalCluster.start(folder.resolve("nodes"), 3)) {
      KvNode node = shard(cluster, KEYS);
      Follower follower = new Follower(node);
      follower.awaitCommit(node.kv().put(KEY, KEY).timestamp());
      Path backup = folder.resolve("backup");
      try (OutputStream out = Files.newOutputStream(backup)) {
        BackupStreams.write(cluster.node("n2").groups().get("g"), out);
      }
      cluster.stop("n2");
      await().during(Duration.ofSeconds(25)).atMost(PATIENCE).until(() -> follower.error == null);
      cluster.start("n2");
      follower.awaitCommit(node.kv().withTimeout(PATIENCE).put(KEY, KEY).timestamp());
      cluster.stop("n2");

      var _ = node.groups().restore("g", backup);

      follower.awaitLoss();
      new Follower(node).awaitCommit(node.kv().put(KEY, KEY).timestamp());
    }
  }

  @Test
  void aWatchFailsIfARecoveryHasLostTheMoveOfItsKeys() throws IOException {
    try (LocalCluster cluster = LocalCluster.start(folder.resolve("nodes"), 3)) {
      KvNode node = shard(cluster, KeyRange.prefix("other/".getBytes(UTF_8)));
      Path replica = cluster.directory("n2").resolve("groups/g");
      Path older = folder.resolve("older");
      cluster.stop("n2");
      try (Stream<Path> files = Files.walk(replica)) {
        for (Path file : files.toList()) {
          Files.copy(file, older.resolve(replica.relativize(file)));
        }
      }
      var _ = cluster.start("n2").groups().get("g").awaitLeader(PATIENCE);
      node.groups().move(KEYS, "g", PATIENCE);
      Follower follower = new Follower(node);
      follower.awaitCommit(node.kv().put(KEY, KEY).timestamp());
      cluster.stop("n2");
      DurableFiles.deleteTree(replica);
      Files.move(older, replica);

      try (Recovery recovery = Recovery.open(cluster.directory("n2"), "g")) {
        recovery.begin();
      }
      cluster.start("n2");

      follower.awaitLoss();
    }
  }
}
