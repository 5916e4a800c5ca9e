// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.OverloadedException;
import io.kvorum.api.ReadOptions;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.Routers;
import io.kvorum.raft.internal.client.group.GroupClient;
import io.kvorum.raft.internal.group.maintenance.SnapshotHolds;
import io.kvorum.raft.internal.net.protocol.NodeProto.HoldProto;
import io.kvorum.raft.internal.runtime.ManualClock;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** What the snapshots of one process tell a group, and when they end. */
@Timeout(120)
final class HeldSnapshotsTest {

  private static final byte[] KEY = {1};

  private final ManualClock clock = new ManualClock();
  private final HeldSnapshots snapshots = new HeldSnapshots(clock.scheduler());
  private final List<HoldProto> sent = new ArrayList<>();
  private KvNode node;
  private GroupClient group;

  @BeforeEach
  void start(@TempDir Path folder) {
    node = KvNode.open(folder);
    GroupClient real = Routers.of(node).group();
    group =
        (GroupClient)
            Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {GroupClient.class},
                (self, method, arguments) -> {
                  if (method.getName().equals("hold")) {
                    sent.add((HoldProto) arguments[0]);
                  }
                  return method.invoke(real, arguments);
                });
  }

  @AfterEach
  void stop() {
    node.close();
  }

  private Runnable open(long timestamp) {
    return snapshots.open(
        () -> List.of(group), new ReadOptions.At(timestamp), clock.deadline(Duration.ofMinutes(1)));
  }

  private long write() {
    return node.kv().put(KEY, KEY).timestamp();
  }

  private Optional<Long> oldest() {
    return node.statistics().oldestSnapshot().map(held -> held.timestamp());
  }

  @Test
  void oneRenewalServesAllAndFollowsTheOldest() {
    long first = write();
    long second = write();
    List<Runnable> later = Stream.generate(() -> open(second)).limit(200).toList();
    Runnable earliest = open(first);
    sent.clear();

    clock.advance(SnapshotHolds.RENEWAL.multipliedBy(3));
    assertThat(sent).extracting(HoldProto::getTimestamp).containsExactly(first, first, first);

    earliest.run();
    clock.advance(SnapshotHolds.RENEWAL);
    assertThat(oldest()).contains(second);

    later.forEach(Runnable::run);
    assertThat(oldest()).isEmpty();
    clock.advance(SnapshotHolds.RENEWAL);
    assertThat(clock.hasTasks()).isFalse();
  }

  @Test
  void atTheLimitOnlyNewSnapshotsAreRefused() {
    long timestamp = write();
    List<Runnable> all = Stream.generate(() -> open(timestamp)).limit(SnapshotHolds.MOST).toList();
    assertThatThrownBy(() -> open(timestamp)).isInstanceOf(OverloadedException.class);
    assertThatThrownBy(node.kv()::snapshot).isInstanceOf(OverloadedException.class);

    clock.advance(SnapshotHolds.RENEWAL);
    all.subList(0, 2).forEach(Runnable::run); // the renewal has taken one place

    open(timestamp).run();
    all.forEach(Runnable::run);
  }

  @Test
  void aDroppedSnapshotEndsUnlessItsOptionsAreInUse() {
    write();
    var _ = node.kv().snapshot().timestamp();
    write();
    ReadOptions.At inUse = (ReadOptions.At) node.kv().snapshot().options();

    await()
        .atMost(Duration.ofSeconds(30))
        .during(SnapshotHolds.RENEWAL.multipliedBy(2))
        .pollInterval(Duration.ofMillis(500))
        .until(() -> {
          System.gc();
          return oldest().equals(Optional.of(inUse.timestamp()));
        });
    assertThat(node.kv().get(KEY, inUse)).isEqualTo(KEY);
  }
}
