// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.KeyRange;
import io.kvorum.api.Mutation;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.RequestId;
import io.kvorum.api.RequestOutcome;
import io.kvorum.api.Routes;
import io.kvorum.api.StoreOptions;
import io.kvorum.fsm.wire.Outcome;
import io.kvorum.fsm.wire.Request;
import io.kvorum.fsm.wire.TransactionId;
import io.kvorum.fsm.wire.TransactionRequest;
import io.kvorum.raft.internal.client.group.GroupClient;
import io.kvorum.raft.internal.cluster.shard.Sharding;
import io.kvorum.raft.internal.cluster.shard.routes.PieceUnderWay;
import io.kvorum.raft.internal.node.NodeExtension;
import io.kvorum.raft.internal.node.NodeLifecycle;
import io.kvorum.raft.internal.node.replica.LocalGroup;
import io.kvorum.raft.internal.node.replica.Replica;
import io.kvorum.raft.internal.runtime.CallThreads;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.store.rocks.RocksMvccStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A group has joined the store, and a node does not know that yet. */
@Timeout(120)
@Tag("slow")
class OldCatalogTest {

  private static final Duration BOUND = Duration.ofSeconds(20);
  private static final byte[] A = "a".getBytes(UTF_8);
  private static final byte[] Z = "z".getBytes(UTF_8);
  private static final byte[] NEW = "new".getBytes(UTF_8);

  /** Whoever has seen one part of a transaction there sees the other one here. */
  @Test
  void whatTheNewGroupHasDecidedIsRead(@TempDir Path dir, @TempDir Path other) {
    try (KvNode node = KvNode.open(dir);
        Scheduler scheduler = Scheduler.SYSTEM.open("late")) {
      Replica participant = add(node, "a");
      Replica coordinator = add(node, "d");
      node.groups().route(Routes.all("a"));
      Sharding late = lateNode(node, other, scheduler);
      try {
        assertThat(late.kv().get(A)).isNull();
        node.groups().move(KeyRange.from(Z), "d", BOUND);
        decide(coordinator, participant);

        assertThat(node.groups().sharded().get(Z)).isEqualTo(NEW);
        assertThat(late.kv().get(A)).isEqualTo(NEW);
      } finally {
        late.close();
      }
    }
  }

  /** Each read follows one that has taught the client the group's ranges. */
  @Test
  void aClientsTransactionInOneGroupMissesNeitherAMoveNorADecision(@TempDir Path dir)
      throws IOException {
    try (ThreeNodes nodes = new ThreeNodes(dir)) {
      KvNode node = nodes.start(nodes.described(1).group(nodes.members(1)));
      Replica participant = node.groups().add("a", nodes.members(1)).replica();
      Replica coordinator = node.groups().add("d", nodes.members(1)).replica();
      node.groups().all().values().forEach(group -> group.awaitLeader(BOUND));
      node.groups().route(Routes.all("a"));
      try (KvorumClient client = KvorumClient.builder().seeds(nodes.address(1)).start()) {
        ReplicatedKv kv = client.sharded();
        assertThat(readInTransaction(kv, Z)).isNull();
        node.groups().move(KeyRange.from(Z), "d", BOUND);
        byte[] moved = "zz".getBytes(UTF_8);
        node.groups().sharded().put(moved, NEW);
        assertThat(readInTransaction(kv, moved)).isEqualTo(NEW);

        assertThat(readInTransaction(kv, A)).isNull();
        decide(coordinator, participant);
        assertThat(readInTransaction(kv, A)).isEqualTo(NEW);
      }
    }
  }

  private static byte @Nullable [] readInTransaction(ReplicatedKv kv, byte[] key) {
    return kv.transact(tx -> Optional.ofNullable(tx.get(key))).orElse(null);
  }

  @Test
  void theOutcomeOfAWriteInTheNewGroupIsTold(@TempDir Path dir, @TempDir Path other) {
    try (KvNode node = KvNode.open(dir);
        Scheduler scheduler = Scheduler.SYSTEM.open("late")) {
      var _ = add(node, "a");
      node.groups().route(Routes.all("a"));
      Sharding late = lateNode(node, other, scheduler);
      try {
        assertThat(late.kv().get(A)).isNull();
        GroupClient added = new LocalGroup(add(node, "d"));
        node.groups().move(KeyRange.from(Z), "d", BOUND);
        long session = commit(added, new Request.OpenSession(60_000));
        long written =
            commit(
                added,
                new Request.Once(session, 1, 0, new Request.Write(List.of(Mutation.put(Z, NEW)))));

        RequestId id = new RequestId(session, 1 | (2L << 48)); // in the second group
        assertThat(late.kv().outcomeOf(id))
            .isInstanceOfSatisfying(
                RequestOutcome.Committed.class,
                told -> assertThat(told.commit().timestamp()).isEqualTo(written));
        assertThat(late.kv().outcomeOfAsync(id).join()).isEqualTo(late.kv().outcomeOf(id));
      } finally {
        late.close();
      }
    }
  }

  @Test
  void aStartedNodeHearsOfANewCatalogWithoutLooking(@TempDir Path dir, @TempDir Path other) {
    Scheduler stopped = Scheduler.SYSTEM.open("late");
    stopped.close();
    try (KvNode node = KvNode.open(dir)) {
      var _ = add(node, "a");
      Sharding late = lateNode(node, other, stopped);
      try {
        late.start();
        assertThat(other.resolve("routes")).doesNotExist();
        node.groups().route(Routes.all("a"));
        late.catalogChanged(); // the replica tells only the sharding of its own node
        Awaitility.await().atMost(BOUND).until(() -> Files.exists(other.resolve("routes")));
      } finally {
        late.close();
      }
    }
  }

  @Test
  void aReplicaTellsItsNodeOfANewCatalog(@TempDir Path dir) {
    AtomicBoolean told = new AtomicBoolean();
    NodeExtension listener =
        new NodeExtension() {
          @Override
          public void catalogChanged() {
            told.set(true);
          }
        };
    try (NodeLifecycle<NodeExtension> running =
        NodeLifecycle.start(
            BuiltSettings.of(KvNode.builder().dataDir(dir)), (host, replicas) -> listener)) {
      assertThat(
              carryOut(running.node().replicas().first(), PieceUnderWay.defined(Routes.all("a"))))
          .isInstanceOf(Outcome.Committed.class);
      Awaitility.await().atMost(BOUND).untilTrue(told);
    }
  }

  private static long commit(GroupClient group, Request request) {
    Outcome outcome =
        group.urgently(request, Scheduler.SYSTEM.deadline(BOUND)).join().outcomes().get(0);
    return ((Outcome.Committed) outcome).commitTs();
  }

  private static Replica add(KvNode node, String group) {
    String members = node.id() + "=" + node.members().values().iterator().next().address();
    var _ = node.groups().add(group, members).awaitLeader(BOUND);
    return node.groups().get(group).replica();
  }

  /* Until it is started, it looks into the catalog only when it has to. */
  private static Sharding lateNode(KvNode node, Path dir, Scheduler scheduler) {
    return new Sharding(
        node.groups().first(),
        dir,
        folder -> RocksMvccStore.open(folder, StoreOptions.defaults()),
        name -> Optional.of(node.groups().get(name).replica().router().group()),
        name -> {
          throw new AssertionError("each group is here");
        },
        name -> number(node.groups().get(name).replica()),
        scheduler,
        new CallThreads("late", scheduler),
        BOUND);
  }

  /* Its node is lost before the participant hears of the decision. */
  private static void decide(Replica coordinator, Replica participant) {
    TransactionId id = TransactionId.decidedBy(number(coordinator));
    prepare(coordinator, new Request.Prepare(id, write(Z), 10_000, List.of(number(participant))));
    prepare(participant, new Request.Prepare(id, write(A), 0));
    assertThat(carryOut(coordinator, new Request.Commit(id))).isInstanceOf(Outcome.Committed.class);
  }

  private static void prepare(Replica group, Request.Prepare part) {
    assertThat(carryOut(group, part)).isInstanceOf(Outcome.Prepared.class);
  }

  private static TransactionRequest write(byte[] key) {
    long before = (System.currentTimeMillis() - 1000) << 16;
    return new TransactionRequest(before, List.of(Mutation.put(key, NEW)), List.of(), List.of());
  }

  private static long number(Replica group) {
    return group.server().group().getMostSignificantBits();
  }

  private static Outcome carryOut(Replica group, Request request) {
    return group
        .writes()
        .carryOut(request, Scheduler.SYSTEM.deadline(BOUND))
        .reply()
        .join()
        .outcomes()
        .get(0);
  }
}
