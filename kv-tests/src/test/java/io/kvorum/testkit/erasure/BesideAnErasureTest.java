// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.erasure;

import static io.kvorum.testkit.erasure.MarkedData.PATIENCE;
import static io.kvorum.testkit.erasure.MarkedData.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.CommitEvent;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KvSnapshot;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Routes;
import io.kvorum.api.UnavailableException;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.KvorumClient;
import io.kvorum.testkit.LocalCluster;
import io.kvorum.testkit.simulation.Simulated;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Flow;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** What holds an erasure back, and what goes on beside it. */
@Timeout(300)
@Tag("slow")
@Simulated
class BesideAnErasureTest {
  private static final byte[] KEY = bytes("key");

  @TempDir Path folder;

  @Test
  void theSnapshotOfAClientRefusesTheCallUntilItIsClosed() {
    try (LocalCluster cluster = LocalCluster.start(folder, 3)) {
      KvNode node = cluster.awaitFollower();
      node.kv().put(KEY, KEY);
      try (KvorumClient client = KvorumClient.builder().seeds(cluster.address("n1")).start()) {
        try (KvSnapshot snapshot = client.kv().snapshot()) {
          node.kv().delete(KEY);
          assertThatThrownBy(() -> node.cluster().erase(PATIENCE))
              .isInstanceOf(UnavailableException.class)
              .hasMessageContaining("an older snapshot is open on");
          assertThat(client.kv().get(KEY, snapshot.options())).isEqualTo(KEY);
        }
        assertThat(erase(node).join()).isEqualTo(node.cluster().status().erasedBefore());
      }
    }
  }

  @Test
  void aSlowSubscriberGetsEveryCommit() {
    try (LocalCluster cluster = LocalCluster.start(folder, 3)) {
      KvNode leader = cluster.awaitLeader();
      KvNode follower = cluster.awaitFollower();
      Subscriber slow = new Subscriber();
      follower.kv().watch(KeyRange.all(), leader.kv().put(KEY, KEY).timestamp()).subscribe(slow);
      List<Long> commits =
          IntStream.range(0, 50)
              .mapToObj(i -> leader.kv().put(KEY, new byte[i]).timestamp())
              .toList();

      assertThatThrownBy(() -> leader.cluster().erase(Duration.ofSeconds(25)))
          .hasMessageContaining("watches on " + follower.id());
      slow.subscription.join().request(Long.MAX_VALUE);

      erase(leader).join();
      assertThat(slow.signals).isEqualTo(commits);
    }
  }

  @Test
  void aRunningTransactionCommitsInItsFirstRun() {
    try (LocalCluster cluster = LocalCluster.start(folder, 3)) {
      KvNode node = cluster.awaitFollower();
      node.kv().put(KEY, KEY);
      AtomicInteger runs = new AtomicInteger();

      node.kv()
          .transact(tx -> {
            runs.incrementAndGet();
            assertThat(tx.get(KEY)).isEqualTo(KEY);
            assertThatThrownBy(() -> node.cluster().erase(Duration.ofSeconds(3)))
                .hasMessageContaining("goes on");
            assertThat(tx.get(bytes("other"))).isNull();
            tx.put(KEY, new byte[1]);
            return true;
          });

      assertThat(runs).hasValue(1);
    }
  }

  @Test
  void movesGoOnAndTheNextLeaderEndsTheErasure() {
    try (LocalCluster cluster = LocalCluster.start(folder, 3)) {
      KvNode leader = cluster.awaitLeader();
      KvNode node = cluster.awaitFollower();
      for (String group : List.of("low", "high")) {
        cluster.running().forEach(each -> each.groups().add(group, cluster.group()));
        node.groups().get(group).awaitLeader(PATIENCE);
      }
      node.groups().route(Routes.all("low"));
      ReplicatedKv kv = node.groups().sharded().withTimeout(PATIENCE);
      IntStream.range(0, 20).forEach(i -> kv.put(bytes("moved/" + i), KEY));
      Instant called = Instant.now().minusMillis(1);

      CompletableFuture<Instant> call = erase(node);
      for (int moves = 0; !call.isDone(); moves++) {
        node.groups().move(MarkedData.MOVED, moves % 2 == 0 ? "high" : "low", PATIENCE);
        if (moves == 1) {
          cluster.restart(leader.id());
        }
      }

      assertThat(call.join()).isAfter(called);
      assertThat(kv.scan(MarkedData.MOVED, 100)).hasSize(20);
    }
  }

  @Test
  void theTimeKeepsUpWithAShortSpan() {
    Duration span = Duration.ofSeconds(10);
    assertThatThrownBy(() -> KvNode.builder().eraseWithin(span.minusMillis(1)))
        .isInstanceOf(InvalidArgumentException.class);
    try (LocalCluster cluster =
        LocalCluster.start(
            folder, 3, node -> node.eraseWithin(span).retention(Duration.ofSeconds(1)))) {
      KvNode node = cluster.awaitFollower();
      for (int round = 0; round < 3; round++) {
        node.kv().put(KEY, KEY);
        Instant written = Instant.now();
        await().atMost(PATIENCE).until(() -> node.statistics().erasedBefore().isAfter(written));
      }
    }
  }

  private static CompletableFuture<Instant> erase(KvNode node) {
    return CompletableFuture.supplyAsync(() -> node.cluster().erase(PATIENCE.multipliedBy(2)));
  }

  private static final class Subscriber implements Flow.Subscriber<CommitEvent> {
    final CompletableFuture<Flow.Subscription> subscription = new CompletableFuture<>();
    final List<Object> signals = new CopyOnWriteArrayList<>();

    @Override
    public void onSubscribe(Flow.Subscription given) {
      subscription.complete(given);
    }

    @Override
    public void onNext(CommitEvent event) {
      signals.add(event.commitTs());
    }

    @Override
    public void onError(Throwable error) {
      signals.add(error);
    }

    @Override
    public void onComplete() {}
  }
}
