// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.CommitEvent;
import io.kvorum.api.KeyRange;
import io.kvorum.api.ReadTimestampCompactedException;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Routes;
import io.kvorum.api.UnavailableException;
import io.kvorum.raft.KvGroups;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.KvorumClient;
import io.kvorum.store.DurableFiles;
import io.kvorum.testkit.LocalCluster;
import io.kvorum.testkit.simulation.Simulated;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A watch of an idle group starts at a commit of another group. The idle group's log leaps over
 * that timestamp with its next term, as it does after its disks have gone back.
 */
@Simulated
@Tag("slow")
final class ResumedWatchTest {

  private static final Duration PATIENCE = Duration.ofMinutes(1);
  private static final byte[] IDLE = "idle/key".getBytes(UTF_8);
  private static final byte[] BUSY = "busy/key".getBytes(UTF_8);
  private static final KeyRange BOTH = KeyRange.of(BUSY, "j".getBytes(UTF_8));

  @TempDir Path folder;

  @Test
  void aReplicaThatWasDownDuringAChangeOfLeaderAcceptsIt() {
    try (LocalCluster cluster = LocalCluster.start(folder, 3)) {
      addBusyGroup(cluster, cluster.group(), cluster.ids());
      long position = commitAndChangeLeaderWithoutN3(cluster);
      ReplicatedKv kv = cluster.node("n3").kv();
      long next = put(kv, IDLE);

      assertThat(firstEvent(kv, KeyRange.only(IDLE), position)).isEqualTo(next);
      assertThat(firstEvent(kv, BOTH, position)).isEqualTo(next);
    }
  }

  @Test
  void aRestartOfAllNodesIsNoLossForANodeOrAClient() {
    try (LocalCluster cluster = LocalCluster.start(folder, 1)) {
      addBusyGroup(cluster, cluster.group(), cluster.ids());
      // A node that closes makes an entry in each group that it has written to.
      long position = lateCommit(cluster.restart("n1").kv());
      ReplicatedKv kv = cluster.restart("n1").kv();
      long next = put(kv, IDLE);

      assertThat(firstEvent(kv, BOTH, position)).isEqualTo(next);
      try (KvorumClient client = KvorumClient.builder().seeds(cluster.address("n1")).start()) {
        assertThat(firstEvent(client.kv(), KeyRange.only(IDLE), position)).isEqualTo(next);
      }
    }
  }

  @Test
  void aSilentGroupIsNoEvidenceOfALoss() {
    try (LocalCluster cluster = LocalCluster.start(folder, 3)) {
      addBusyGroup(cluster, "n1=" + cluster.address("n1"), List.of("n1"));
      long position = commitAndChangeLeaderWithoutN3(cluster);
      ReplicatedKv kv = cluster.node("n3").kv();
      long next = put(kv, IDLE);
      cluster.stop("n1");

      assertThatThrownBy(() -> firstEvent(kv, KeyRange.only(IDLE), position))
          .hasCauseInstanceOf(UnavailableException.class);
      var _ = cluster.start("n1").groups().get("busy").awaitLeader(PATIENCE);
      assertThat(firstEvent(kv, KeyRange.only(IDLE), position)).isEqualTo(next);
    }
  }

  @Test
  void aLostCommitIsReportedAlthoughAnotherGroupHasRunOn() throws IOException {
    try (LocalCluster cluster = LocalCluster.start(folder.resolve("disks"), 3)) {
      addBusyGroup(cluster, "n1=" + cluster.address("n1"), List.of("n1"));
      cluster.stop("n1");
      Path snapshot = folder.resolve("snapshot");
      Path disk = cluster.directory("n1");
      try (Stream<Path> files = Files.walk(disk)) {
        for (Path file : files.toList()) {
          Files.copy(file, snapshot.resolve(disk.relativize(file)));
        }
      }
      long lost = lateCommit(cluster.start("n1").kv());
      // Within the same millisecond, the other group could commit at that very timestamp.
      await().pollDelay(Duration.ofMillis(10)).until(() -> true);
      assertThat(put(cluster.node("n2").kv(), IDLE)).isGreaterThan(lost);

      cluster.stop("n1");
      DurableFiles.deleteTree(disk);
      Files.move(snapshot, disk);
      ReplicatedKv kv = cluster.start("n1").kv();
      var _ = put(kv, BUSY);

      assertThatThrownBy(() -> firstEvent(kv, KeyRange.only(BUSY), lost))
          .hasCauseInstanceOf(ReadTimestampCompactedException.class);
    }
  }

  private static void addBusyGroup(LocalCluster cluster, String members, List<String> hosts) {
    var _ = cluster.awaitLeader().id();
    hosts.forEach(host -> cluster.node(host).groups().add("busy", members));
    KvGroups groups = cluster.node("n1").groups();
    var _ = groups.get("busy").awaitLeader(PATIENCE);
    groups.route(Routes.all(KvGroups.FIRST));
    groups.move(KeyRange.prefix("busy/".getBytes(UTF_8)), "busy", PATIENCE);
  }

  private static long commitAndChangeLeaderWithoutN3(LocalCluster cluster) {
    cluster.stop("n3");
    KvNode leader = cluster.awaitLeader();
    long position = lateCommit(leader.kv());
    leader.transferLeadership(cluster.awaitFollower().id(), PATIENCE);
    var _ = put(leader.kv(), "other".getBytes(UTF_8));
    cluster.start("n3");
    return position;
  }

  /* Well after the last entry of the idle group. */
  private static long lateCommit(ReplicatedKv kv) {
    await().during(Duration.ofSeconds(5)).until(() -> put(kv, BUSY) > 0);
    return put(kv, BUSY);
  }

  private static long put(ReplicatedKv kv, byte[] key) {
    return kv.withTimeout(PATIENCE).put(key, key).timestamp();
  }

  private static long firstEvent(ReplicatedKv kv, KeyRange range, long afterTs) {
    CompletableFuture<Long> first = new CompletableFuture<>();
    kv.watch(range, afterTs)
        .subscribe(
            new Flow.Subscriber<CommitEvent>() {
              @Override
              public void onSubscribe(Flow.Subscription subscription) {
                subscription.request(1);
              }

              @Override
              public void onNext(CommitEvent event) {
                first.complete(event.commitTs());
              }

              @Override
              public void onError(Throwable why) {
                first.completeExceptionally(why);
              }

              @Override
              public void onComplete() {}
            });
    return first.orTimeout(PATIENCE.toSeconds(), TimeUnit.SECONDS).join();
  }
}
