// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import static io.kvorum.raft.ThreeNodes.PATIENCE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.Cancellation;
import io.kvorum.api.GroupExistsException;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.Mutation;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Routes;
import io.kvorum.fsm.wire.Outcome;
import io.kvorum.fsm.wire.Request;
import io.kvorum.fsm.wire.TransactionId;
import io.kvorum.fsm.wire.TransactionRequest;
import io.kvorum.raft.backup.BackupFolder;
import io.kvorum.raft.internal.backup.BackupKeeper;
import io.kvorum.raft.internal.backup.ClusterGroups;
import io.kvorum.raft.internal.backup.SingleBackup;
import io.kvorum.raft.internal.backup.format.RestorePoint;
import io.kvorum.raft.internal.cluster.services.ReplicaAdmin;
import io.kvorum.raft.internal.node.replica.Replica;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.store.DurableFiles;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Further groups after a recovery: of one of them, or of the whole node. */
@Timeout(240)
@Tag("slow")
class GroupRecoveryTest {

  private static final Routes ROUTES = Routes.all("a").from(bytes("m"), "b");
  private static final byte[] IN_A = bytes("a");
  private static final byte[] IN_B = bytes("z");

  @TempDir Path folder;

  @Test
  void aGroupThatHasLostItsMajorityServesTheShardedStoreAgain() throws IOException {
    try (ThreeNodes nodes = new ThreeNodes(folder)) {
      KvNode n1 = nodes.start(1, 3);
      KvNode n2 = nodes.start(2, 3);
      KvNode n3 = nodes.start(3, 3); // goes on all the time, without a replica of b
      for (KvNode node : List.of(n1, n2)) {
        var _ = node.groups().add("b", nodes.members(2));
      }
      var _ = n3.groups().add("a", "n3=" + nodes.address(3)).awaitLeader(PATIENCE);
      var _ = n1.groups().get("b").awaitLeader(PATIENCE);
      n1.groups().route(ROUTES);
      ReplicatedKv kv = n3.groups().sharded();
      writeBoth(kv, "before");
      assertThat(n1.groups().sharded().get(IN_B)).isEqualTo(bytes("before"));
      await().atMost(PATIENCE).until(() -> n1.ready().isYes());
      n2.close();
      n1.close();
      DurableFiles.deleteTree(nodes.dir(2).resolve("groups/b"));

      assertThatThrownBy(() -> Recovery.open(nodes.dir(2), "b"))
          .isInstanceOf(InvalidArgumentException.class)
          .hasMessageContaining("holds no replica of group b");
      try (Recovery recovery = Recovery.open(nodes.dir(1), "b")) {
        assertThat(recovery.members()).containsOnlyKeys("n1", "n2");
        assertThatThrownBy(() -> recovery.begin("other", nodes.address(1)))
            .isInstanceOf(InvalidArgumentException.class);
        recovery.begin();
      }

      KvNode again = nodes.start(1, 3);
      assertThat(kv.get(IN_B)).isEqualTo(bytes("before"));
      writeBoth(kv, "after");
      KvGroup joined = nodes.start(2, 3).groups().join("b");
      await().atMost(PATIENCE).until(() -> joined.ready().isYes());
      again.close();
      // The call that a service repeats at each start.
      KvGroup restarted = nodes.start(1, 3).groups().add("b", nodes.members(2));
      assertThat(restarted.kv().get(IN_B)).isEqualTo(bytes("after"));
      assertThat(restarted.members()).containsOnlyKeys("n1", "n2");
    }
  }

  @Test
  void aGroupIsRestoredIntoItsStoreAndItsOldReplicasAreSetAside() throws IOException {
    try (ThreeNodes nodes = new ThreeNodes(folder)) {
      KvNode n1 = nodes.start(1, 3);
      KvNode n2 = nodes.start(2, 3);
      KvNode n3 = nodes.start(3, 3);
      var _ = n1.groups().add("b", nodes.members(2));
      var _ = n2.groups().add("b", nodes.members(2)).awaitLeader(PATIENCE);
      var _ = n3.groups().add("a", "n3=" + nodes.address(3)).awaitLeader(PATIENCE);
      KvGroups groups = n3.groups();
      groups.route(ROUTES);
      ReplicatedKv kv = groups.sharded();
      Path backups = folder.resolve("backups");
      writeBoth(kv, "kept");
      var _ = n3.backup(backups);
      assertThatThrownBy(() -> groups.restore("b", backups))
          .isInstanceOf(GroupExistsException.class);
      assertThatThrownBy(() -> groups.restore("c", backups)).hasMessageContaining("no routes");
      assertThatThrownBy(() -> groups.restore("b", folder.resolve("none")))
          .hasMessageContaining("no backup");
      assertThatThrownBy(() ->
              groups.sharding().forks().checkRanges("b", groups.get("a").replica().state().store()))
          .isInstanceOf(InvalidArgumentException.class)
          .hasMessageContaining("have moved since");
      kv.put(IN_B, bytes("lost"));
      n2.close();

      groups.restore("b", backups);

      assertThat(kv.get(IN_B)).isEqualTo(bytes("kept"));
      writeBoth(kv, "after");
      await().atMost(PATIENCE).until(() -> Files.exists(nodes.dir(1).resolve("groups/b/REMOVED")));
      assertThat(DurableFiles.list(nodes.dir(1).resolve("outdated"))).hasSize(1);
      assertThat(n1.groups().sharded().get(IN_B)).isEqualTo(bytes("after"));
      KvNode back = nodes.start(2, 3);
      await().atMost(PATIENCE).until(() -> Files.exists(nodes.dir(2).resolve("groups/b/REMOVED")));
      KvGroup joined = back.groups().join("b");
      await().atMost(PATIENCE).until(() -> joined.ready().isYes());
      assertThat(joined.kv().get(IN_B)).isEqualTo(bytes("after"));
    }
  }

  /** The restored log is shorter than the one that n1 has kept. */
  @Test
  void aBackupOnAnotherNodeFollowsARestoredGroup() throws IOException {
    try (ThreeNodes nodes = new ThreeNodes(folder)) {
      KvNode n1 = nodes.start(1, 3);
      KvGroups groups = n1.groups();
      KvNode n2 = nodes.start(2, 3);
      KvNode n3 = nodes.start(3, 3);
      var _ = n2.groups().add("b", "n2=" + nodes.address(2)).awaitLeader(PATIENCE);
      var _ = groups.add("a", nodes.members(1)).awaitLeader(PATIENCE);
      groups.route(ROUTES);
      ReplicatedKv kv = groups.sharded();
      Path older = folder.resolve("older");
      Path newer = folder.resolve("newer");
      kv.put(IN_B, bytes("kept"));
      var _ = n1.backup(older);
      for (int i = 0; i < 40; i++) {
        kv.put(IN_B, bytes("lost"));
      }
      try (BackupKeeper kept = (BackupKeeper) n1.keepClusterBackups(newer, Duration.ofDays(1))) {
        await().atMost(PATIENCE).until(kept::hasBegun);
        n2.close();

        n3.groups().restore("b", older);

        assertThat(kv.get(IN_B)).isEqualTo(bytes("kept"));
      } // notes a last moment only if b is kept again by now
      assertThat(BackupFolder.verify(newer).problems())
          .allMatch(text -> text.startsWith("group b is behind"));

      var _ = n1.backup(newer);

      assertThat(BackupFolder.verify(newer).problems()).isEmpty();
    }
  }

  /** A restore of the group, or an entry that is gone, has the same effect as the lost files. */
  @Test
  void aMomentIsNotNotedIfAGroupIsCopiedAnewBehindIt() throws IOException {
    try (ThreeNodes nodes = new ThreeNodes(folder)) {
      KvGroups groups = nodes.found().groups();
      for (String name : List.of("a", "b")) {
        var _ = groups.add(name, nodes.members(1)).awaitLeader(PATIENCE);
      }
      groups.route(ROUTES);
      Path backups = folder.resolve("backups");
      Runnable loseFilesOfB =
          () -> {
            groups.sharded().put(IN_B, bytes("later"));
            Path ofB = RestorePoint.of(backups, "b");
            assertThat(ofB.toFile().renameTo(folder.resolve("lost").toFile())).isTrue();
            await().atMost(PATIENCE).until(() -> Files.exists(ofB.resolve("END")));
            groups.sharded().put(IN_B, bytes("last"));
            long last = ReplicaAdmin.of(groups.get("b").hosted()).backups().applied().timestamp();
            await()
                .atMost(PATIENCE)
                .ignoreExceptions()
                .until(() ->
                    BackupFolder.verify(ofB).spans().stream()
                        .anyMatch(span -> span.last() >= last));
          };

      var _ =
          new SingleBackup(
                  "n1",
                  afterFirstMoment(groups.services().kept(), loseFilesOfB),
                  backups,
                  Cancellation.NEVER,
                  Scheduler.SYSTEM)
              .take(true);

      assertThat(BackupFolder.verify(backups).problems()).isEmpty();
    }
  }

  private static ClusterGroups afterFirstMoment(ClusterGroups groups, Runnable step) {
    AtomicBoolean isFirst = new AtomicBoolean(true);
    return (ClusterGroups)
        Proxy.newProxyInstance(
            ClusterGroups.class.getClassLoader(),
            new Class<?>[] {ClusterGroups.class},
            (proxy, method, arguments) -> {
              Object result = method.invoke(groups, arguments);
              if (result instanceof RestorePoint && isFirst.getAndSet(false)) {
                step.run();
              }
              return result;
            });
  }

  /** The routes come last: without them nothing ends the transaction before the recovery. */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aTransactionThatItsCoordinatorHasCommittedIsCompleted(boolean wholeNode) throws IOException {
    try (ThreeNodes nodes = new ThreeNodes(folder)) {
      KvNode node = nodes.found();
      Replica a = node.groups().add("a", nodes.members(1)).replica();
      Replica b = node.groups().add("b", nodes.members(1)).replica();
      await().atMost(PATIENCE).until(() -> node.ready().isYes());
      TransactionId id = TransactionId.decidedBy(a.server().group().getMostSignificantBits());
      prepare(b, id, IN_B);
      prepare(a, id, IN_A);
      assertThat(carryOut(a, new Request.Commit(id))).isInstanceOf(Outcome.Committed.class);
      node.close();

      try (Recovery recovery =
          wholeNode ? Recovery.open(nodes.dir(1)) : Recovery.open(nodes.dir(1), "b")) {
        if (wholeNode) {
          assertThat(recovery.groups()).containsOnlyKeys("a", "b");
          recovery.begin("second", nodes.address(1));
        } else {
          recovery.begin();
        }
      }

      KvGroups groups =
          nodes.start(nodes.described(1).cluster(wholeNode ? "second" : "kvorum")).groups();
      groups
          .all()
          .values()
          .forEach(group -> assertThat(group.awaitLeader(PATIENCE)).isEqualTo("n1"));
      groups.route(ROUTES);
      assertThat(groups.sharded().get(IN_A)).isEqualTo(IN_A);
      assertThat(groups.sharded().get(IN_B)).isEqualTo(IN_B);
      writeBoth(groups.sharded(), "after");
    }
  }

  private static void writeBoth(ReplicatedKv kv, String value) {
    kv.write(List.of(Mutation.put(IN_A, bytes(value)), Mutation.put(IN_B, bytes(value))));
  }

  private static void prepare(Replica group, TransactionId id, byte[] key) {
    long before = (System.currentTimeMillis() - 1000) << 16;
    TransactionRequest write =
        new TransactionRequest(before, List.of(Mutation.put(key, key)), List.of(), List.of());
    assertThat(carryOut(group, new Request.Prepare(id, write, 0)))
        .isInstanceOf(Outcome.Prepared.class);
  }

  private static Outcome carryOut(Replica group, Request request) {
    return group
        .writes()
        .carryOut(request, Scheduler.SYSTEM.deadline(PATIENCE))
        .reply()
        .join()
        .outcomes()
        .get(0);
  }

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }
}
