// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.KvException;
import io.kvorum.api.StoreFailedException;
import io.kvorum.raft.internal.group.raft.RaftGroup;
import io.kvorum.raft.internal.ratis.RatisFaults;
import io.kvorum.raft.observe.NodeListener;
import io.kvorum.raft.observe.TimeObserver;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A node that cannot go on says so, with the true reason. */
@Timeout(600)
final class StuckNodeTest {

  private static final Duration BOUND = Duration.ofMinutes(4);
  private static final byte[] KEY = {'k'};

  private final Map<KvNode, FaultyRoute> nodes = new ConcurrentHashMap<>();

  @AfterEach
  void close() {
    nodes.keySet().forEach(KvNode::close);
  }

  private KvNode start(KvNode.Builder builder) {
    FaultyRoute route = new FaultyRoute();
    KvNode node = ((NodeBuilder) builder).route(route).requestTimeout(BOUND).start();
    nodes.put(node, route);
    return node;
  }

  private FaultyRoute routeOf(KvNode node) {
    return Objects.requireNonNull(nodes.get(node));
  }

  private KvNode leaderOfThree(Path dir) throws IOException {
    List<String> members = new ArrayList<>();
    for (String id : List.of("n1", "n2", "n3")) {
      members.add(id + "=127.0.0.1:" + ReservedPort.next());
    }
    Stream.of("n1", "n2", "n3")
        .map(id ->
            new NodeBuilder().dataDir(dir.resolve(id)).peer(id).group(String.join(",", members)))
        .map(builder ->
            CompletableFuture.supplyAsync(() -> start(builder), task -> new Thread(task).start()))
        .toList()
        .forEach(started -> started.join().kv().put(KEY, KEY));
    return awaitLeader();
  }

  private KvNode awaitLeader() {
    await()
        .atMost(BOUND)
        .until(() -> nodes.keySet().stream().allMatch(node -> node.ready().isYes()));
    return await()
        .atMost(BOUND)
        .until(
            () -> nodes.keySet().stream().filter(KvNode::isLeader).findAny(), Optional::isPresent)
        .orElseThrow();
  }

  private static void assertStops(KvNode node, String reason) {
    await().atMost(BOUND).until(() -> !node.live().isYes());
    assertThat(node.live().reason()).contains(reason, "keep its data directory");
    assertThatThrownBy(() -> node.kv().get(KEY)).isInstanceOf(StoreFailedException.class);
  }

  @Test
  void anErrorInsideAProposalStopsTheNodeAndARestartCuresIt(@TempDir Path dir) {
    KvNode node = start(new NodeBuilder().dataDir(dir));
    node.kv().put(KEY, KEY);
    routeOf(node).beforeWrite =
        once -> {
          throw new StackOverflowError();
        };
    assertThatThrownBy(() -> node.kv().delete(KEY))
        .isInstanceOfAny(StackOverflowError.class, KvException.class);
    assertStops(node, "StackOverflowError");
    node.close();
    assertThat(start(new NodeBuilder().dataDir(dir)).kv().get(KEY)).isEqualTo(KEY);
  }

  @Test
  void anErrorOfTheApplicationsCodeLeavesTheNodeRunning(@TempDir Path dir) {
    KvNode node = start(new NodeBuilder().dataDir(dir));
    Error error = new OutOfMemoryError("of the body");
    assertThatThrownBy(() ->
            node.kv()
                .transact(tx -> {
                  throw error;
                }))
        .isSameAs(error);
    assertThatThrownBy(
            node.kv()
                    .transactAsync(tx -> {
                      throw error;
                    })
                ::join)
        .hasCause(error);
    assertThat(node.groups().first().isExcused()).succeedsWithin(BOUND);
    assertThat(node.groups().first().selfTest()).succeedsWithin(BOUND);
    assertThat(node.groups().first().context().scheduler().hasFailed()).isFalse();
  }

  @Test
  void theEndOfTheLogsWriterIsNotTakenForASlowDisk(@TempDir Path dir) {
    KvNode node = start(new NodeBuilder().dataDir(dir));
    RatisFaults.inWriter(
        node.groups().first().server(),
        () -> {
          throw new OutOfMemoryError("Java heap space");
        });
    assertStops(node, "SegmentedRaftLogWorker");
  }

  @Test
  void aPlacedGroupThatRatisClosesHasFailedAndIsNotRemoved(@TempDir Path dir) {
    CompletableFuture<Throwable> told = new CompletableFuture<>();
    NodeListener listener =
        new NodeListener() {
          @Override
          public void groupFailed(String group, Throwable reason) {
            told.complete(reason);
          }
        };
    try (KvNode node = KvNode.builder().dataDir(dir).replicas(1).listener(listener).start()) {
      node.cluster().createGroup("g", BOUND);
      RatisFaults.close(node.groups().get("g").replica().server());
      assertThat(told.join()).hasMessageContaining("Raft closed the replica");
      assertThat(node.ready().reason()).contains("group g: the replica has stopped");
    }
  }

  @Test
  @Tag("slow")
  void aLeaderThatCannotAppendGivesWay(@TempDir Path dir) throws IOException {
    KvNode leader = leaderOfThree(dir);
    routeOf(leader).next(Integer.MAX_VALUE, FaultyRoute.Fault.UNDER_WAY);
    nodes.keySet().stream().filter(node -> node != leader).forEach(node -> node.kv().delete(KEY));
    assertThat(awaitLeader()).isNotSameAs(leader);
  }

  @Test
  @Tag("slow")
  void anErrorInAChangeOfMembersStopsTheLeader(@TempDir Path dir) throws IOException {
    KvNode leader = leaderOfThree(dir);
    List<KvNode> others = nodes.keySet().stream().filter(node -> node != leader).toList();
    RatisFaults.interruptNextAppend(leader.id() + "-server");
    assertThatThrownBy(() -> leader.removeMember(others.get(0).id(), Duration.ofSeconds(10)))
        .isInstanceOf(KvException.class);
    assertThat(leader.live().reason()).contains("stopped for good", "OutOfMemoryError");
    others.forEach(node -> node.kv().delete(KEY));
  }

  @Test
  @Tag("slow")
  void aFollowerIsExcusedFromItsSelfTestWhileItReceivesACheckpoint(@TempDir Path dir)
      throws IOException {
    KvNode leader = leaderOfThree(dir);
    var follower =
        nodes.keySet().stream()
            .filter(node -> node != leader)
            .findAny()
            .orElseThrow()
            .groups()
            .first();
    await().atMost(BOUND).until(() -> !follower.isExcused().join());
    follower.state().machine().beforePart("copy", 1, false);
    assertThat(follower.isExcused()).isCompletedWithValue(true);
    await().atMost(BOUND).until(() -> !follower.isExcused().join());
  }

  @Test
  @Tag("slow")
  void aLeaderCanStepDownAloneAndAFollowerStopsWithoutItsTimer(@TempDir Path dir)
      throws IOException {
    RaftGroup old = leaderOfThree(dir).groups().first().server();
    old.voter().enterTerm(old.term() + 1);
    assertThat(old.isElected()).isFalse();
    KvNode leader = awaitLeader();
    KvNode follower =
        nodes.keySet().stream().filter(node -> node != leader).findAny().orElseThrow();
    follower.kv().delete(KEY);
    await()
        .atMost(BOUND)
        .until(() -> { // again, because an election starts a new timer
          RatisFaults.endTimer(follower.groups().first().server());
          return !follower.live().isYes();
        });
    assertStops(follower, "FollowerState");
  }

  @Test
  @Tag("slow")
  void lostWritesStopANodeAndAHangingDiskDoesNot(@TempDir Path dir) {
    KvNode hanging = start(new NodeBuilder().dataDir(dir.resolve("hanging")));
    KvNode losing = start(new NodeBuilder().dataDir(dir.resolve("losing")));
    nodes.keySet().forEach(node -> node.kv().put(KEY, KEY));
    CompletableFuture<Boolean> disk = new CompletableFuture<>();
    hanging.addTimeObserver(
        new TimeObserver() {
          @Override
          public void logFsynced(long nanos) {
            disk.join();
          }
        });
    CompletableFuture<?> held = hanging.kv().deleteAsync(KEY);
    try {
      await().atMost(BOUND).until(() -> !hanging.ready().isYes());
      assertThat(hanging.groups().first().isExcused()).isCompletedWithValue(true);
      routeOf(losing).next(Integer.MAX_VALUE, FaultyRoute.Fault.UNDER_WAY);
      var _ = losing.kv().deleteAsync(KEY);
      await()
          .atMost(BOUND)
          .until(() -> losing.ready().reason().startsWith("the replica does not get writes"));
      assertStops(losing, "does not get writes into the log");
    } finally {
      disk.complete(true);
    }
    assertThat(held).succeedsWithin(BOUND);
    await().atMost(BOUND).until(() -> hanging.ready().isYes());
  }
}
