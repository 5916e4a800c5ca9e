// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.Codec;
import io.kvorum.api.CommitEvent;
import io.kvorum.api.GroupMember;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KvMap;
import io.kvorum.api.KvMirror;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReadTimestampCompactedException;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Routes;
import io.kvorum.api.WatchSubscriber;
import io.kvorum.api.lock.HeldLock;
import io.kvorum.api.lock.Lease;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.KvorumClient;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Flow;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** No time to live here ends in real time before the test does. */
@KvorumTest
@Timeout(300)
class TestClockTest {

  private static final Duration LIFE = Duration.ofMinutes(30);
  private static final byte[] KEY = {1};

  @Test
  void shortStepsKeepALockAndALongOneLosesIt(ReplicatedKv kv, TestClock clock) {
    KvMap<String, String> services = kv.map("services/", Codec.utf8(), Codec.utf8());
    try (Lease lease = Lease.open(kv, LIFE);
        Lease rival = Lease.open(kv, LIFE)) {
      HeldLock lock = lease.lock("job", Duration.ZERO);
      lease.register(services, "a", "up");
      AtomicBoolean isTold = new AtomicBoolean();
      lock.onLost(() -> isTold.set(true));
      for (int i = 0; i < 5; i++) {
        clock.advance(LIFE.dividedBy(i % 2 == 0 ? 2 : 4));
        assertThat(lock.isHeld()).isTrue();
        assertThat(rival.tryLock("job")).isNull();
      }

      clock.advance(LIFE);

      assertThat(lock.isHeld()).isFalse();
      assertThat(rival.tryLock("job")).isNotNull();
      assertThat(services.get("a")).as("announced again").isEqualTo("up");
      assertThat(lease.tryLock("another")).as("the lease goes on").isNotNull();
      await().untilTrue(isTold);
    }
  }

  @Test
  void theStoreWorksOnAfterYears(KvNode node, LocalCluster cluster, TestClock clock) {
    ReplicatedKv further = node.groups().add("further", cluster.group()).kv();
    KvMap<String, String> codes = node.kv().map("codes/", Codec.utf8(), Codec.utf8());
    try (KvMirror<String, String> mirror = codes.mirror(10, Duration.ofMinutes(1))) {
      codes.put("ann", "4711", LIFE);
      further.put(KEY, KEY, LIFE);
      await().until(() -> mirror.get("ann") != null);

      clock.advance(Duration.ofDays(3_650));

      assertThat(further.get(KEY)).isNull();
      assertThat(node.kv().scan(KeyRange.all(), 1)).as("the clock writes no key").isEmpty();
      await().until(() -> mirror.get("ann") == null);
    }
    codes.put("bob", "4712", LIFE);
    assertThat(codes.expiryOf("bob").orElseThrow()).isAfter(clock.asClock().instant());
    assertThat(node.kv().counter("n").increment()).isEqualTo(1);
    assertThatThrownBy(() -> clock.advance(Duration.ofSeconds(-1)))
        .isInstanceOf(InvalidArgumentException.class);
    assertThatThrownBy(() -> clock.advance(Duration.ofDays(36_000)))
        .isInstanceOf(InvalidArgumentException.class);
  }

  @Test
  void soDoesAStoreOverSeveralGroups(KvNode node, LocalCluster cluster, TestClock clock) {
    node.groups().add("low", cluster.group());
    node.groups().add("high", cluster.group());
    byte[] high = {(byte) 0xF0};
    node.groups().route(Routes.all("low").from(high, "high"));
    ReplicatedKv kv = node.groups().sharded();
    kv.put(KEY, KEY, LIFE);
    kv.put(high, KEY, LIFE);
    try (Lease lease = Lease.open(kv, LIFE)) {
      HeldLock lock = lease.lock("job", Duration.ofMinutes(1));

      clock.advance(LIFE);

      assertThat(kv.get(KEY)).isNull();
      assertThat(kv.get(high)).isNull();
      assertThat(lock.isHeld()).isFalse();
    }
  }

  @Test
  @KvorumTest(replicas = 3)
  void allReplicasShareTheTime(LocalCluster cluster, TestClock clock) {
    KvNode dying = cluster.awaitLeader();
    dying.kv().put(KEY, KEY, LIFE);
    try (Lease ofDead = Lease.open(dying.kv(), LIFE)) {
      var _ = ofDead.lock("job", Duration.ofMinutes(1));
      cluster.stop(dying.id());

      clock.advance(LIFE);

      for (KvNode node : cluster.running()) {
        assertThat(node.kv().get(KEY, ReadOptions.atLeast(0))).isNull();
      }
      try (Lease next = Lease.open(cluster.start(dying.id()).kv(), LIFE)) {
        assertThat(next.lock("job", Duration.ofMinutes(1)).isHeld()).isTrue();
      }
    }
  }

  @Test
  void theRetentionPassesWithTheClockAndSparesARunningWatch(ReplicatedKv kv, TestClock clock) {
    Queue<Object> signals = watch(kv, 1);
    long first = kv.put(KEY, KEY).timestamp();
    long second = kv.delete(KEY).timestamp();
    clock.advance(Duration.ofMinutes(5));
    assertThat(kv.get(KEY, ReadOptions.at(first))).isEqualTo(KEY);
    long third = kv.put(KEY, KEY).timestamp();

    clock.advance(Duration.ofMinutes(5));

    assertThatThrownBy(() -> kv.get(KEY, ReadOptions.at(second)))
        .isInstanceOf(ReadTimestampCompactedException.class);
    assertThat(kv.get(KEY, ReadOptions.at(third))).isEqualTo(KEY);
    long fourth = kv.delete(KEY).timestamp();
    clock.advance(LIFE);
    long fifth = kv.put(KEY, KEY).timestamp();
    await()
        .untilAsserted(
            () -> assertThat(signals).containsExactly(first, second, third, fourth, fifth));
  }

  @RepeatedTest(5)
  void aLongStepEndsTheSnapshotsOfANewGroupAndOfAQuietOne() {
    try (ThrowawayGroup group = ThrowawayGroup.start(1, node -> {})) {
      ReplicatedKv kv = group.kv();
      kv.put(KEY, KEY);
      for (int step = 0; step < 2; step++) {
        long ts = kv.readTimestamp();
        group.clock().advance(LIFE);
        assertThatThrownBy(() -> kv.get(KEY, ReadOptions.at(ts)))
            .isInstanceOf(ReadTimestampCompactedException.class);
      }
    }
  }

  @Test
  @Tag("slow")
  void aWatchFromZeroSkipsCompactedCommitsOnlyIfItsSubscriberIsTold(
      KvNode node, LocalCluster cluster, TestClock clock) {
    byte[] high = {(byte) 0xF0};
    node.cluster().createGroup("low", Duration.ofMinutes(1)); // needs the setting replicas
    node.cluster().createGroup("high", Duration.ofMinutes(1));
    node.groups().route(Routes.all("low").from(high, "high"));
    try (KvorumClient client = KvorumClient.builder().seeds(cluster.address("n1")).start()) {
      for (ReplicatedKv kv :
          List.of(node.kv(), client.kv(), node.groups().sharded(), client.sharded())) {
        long old = kv.put(KEY, KEY).timestamp();
        kv.put(high, KEY);
        clock.advance(Duration.ofMinutes(11));
        long retained = kv.put(KEY, KEY).timestamp();

        Queue<Object> fromZero = watch(kv, 0);
        Queue<Object> fromOld = watch(kv, old);
        assertThat(watchAware(kv, retained))
            .satisfiesExactly(
                first -> assertThat(((Skipped) first).upToTs()).isBetween(old, retained - 1),
                second -> assertThat(second).isEqualTo(retained));
        await().until(() -> fromZero.peek() instanceof ReadTimestampCompactedException);
        await().until(() -> fromOld.peek() instanceof ReadTimestampCompactedException);
      }
    }
  }

  @Test
  @KvorumTest(keepSnapshots = true)
  void snapshotsCanBeKeptAndAWatchThenSkipsNothing(ReplicatedKv kv, TestClock clock) {
    long first = kv.put(KEY, KEY, LIFE).timestamp();
    clock.advance(Duration.ofDays(365));
    assertThat(kv.get(KEY)).isNull();
    assertThat(kv.get(KEY, ReadOptions.at(first))).isEqualTo(KEY);
    assertThat(watchAware(kv, first)).containsExactly(first);
    Queue<Object> fromZero = watch(kv, 0);
    await().untilAsserted(() -> assertThat(fromZero).containsExactly(first));
  }

  @Test
  @Tag("slow")
  @KvorumTest(replicas = 3)
  void aRemovedMemberStaysOutUntilItIsRestarted(LocalCluster cluster) {
    Duration patience = Duration.ofMinutes(1);
    for (boolean isLeader : List.of(false, true)) {
      KvNode removed = isLeader ? cluster.awaitLeader() : cluster.awaitFollower();
      KvNode other =
          cluster.running().stream().filter(node -> node != removed).findFirst().orElseThrow();
      other.removeMember(removed.id(), patience);
      await().atMost(patience).until(() -> removed.failure().isPresent());
      assertThat(other.members()).hasSize(2);

      cluster.restart(removed.id());
      await()
          .atMost(patience)
          .untilAsserted(() ->
              assertThat(other.members().values())
                  .filteredOn(member -> member.role() == GroupMember.Role.VOTER)
                  .hasSize(3));
    }
  }

  private record Skipped(long upToTs) {}

  /* The signals of a watch from 0, up to a commit. */
  private static List<Object> watchAware(ReplicatedKv kv, long lastTs) {
    class Aware extends Recorder implements WatchSubscriber {
      @Override
      public void onSkipped(long upToTs) {
        signals.removeIf(Skipped.class::isInstance);
        signals.add(new Skipped(upToTs));
      }
    }
    Aware subscriber = new Aware();
    kv.watch(KeyRange.all(), 0).subscribe(subscriber);
    await().until(() -> subscriber.signals.contains(lastTs));
    return List.copyOf(subscriber.signals);
  }

  /* The timestamps of the events, and the error. */
  private static Queue<Object> watch(ReplicatedKv kv, long afterTs) {
    Recorder recorder = new Recorder();
    kv.watch(KeyRange.all(), afterTs).subscribe(recorder);
    return recorder.signals;
  }

  private static class Recorder implements Flow.Subscriber<CommitEvent> {
    final Queue<Object> signals = new ConcurrentLinkedQueue<>();

    @Override
    public void onSubscribe(Flow.Subscription subscription) {
      subscription.request(Long.MAX_VALUE);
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

  @Test
  void aStepWithoutAMajorityLengthensTheOutage() {
    try (ThrowawayGroup group = ThrowawayGroup.start(1, builder -> {})) {
      byte[] key = {1};
      var _ = group.kv().put(key, key, Duration.ofHours(1));
      String id = group.node().id();
      group.cluster().stop(id);
      group.clock().advance(Duration.ofHours(2));
      KvNode again = group.cluster().start(id);
      group.clock().advance(Duration.ZERO);
      assertThat(again.kv().get(key)).isNull();
    }
  }
}
