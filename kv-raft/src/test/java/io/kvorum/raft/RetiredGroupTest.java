// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import static io.kvorum.raft.ThreeNodes.PATIENCE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.Mutation;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReadTimestampCompactedException;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Routes;
import io.kvorum.api.StoreFailedException;
import io.kvorum.api.UnavailableException;
import io.kvorum.fsm.wire.Outcome;
import io.kvorum.fsm.wire.Reply;
import io.kvorum.fsm.wire.Request;
import io.kvorum.fsm.wire.TransactionId;
import io.kvorum.fsm.wire.TransactionRequest;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A group whose keys have all left. */
@Timeout(240)
@Tag("slow")
final class RetiredGroupTest {

  private static final byte[] A = "a".getBytes(UTF_8);
  private static final byte[] Z = "z".getBytes(UTF_8);
  private static final Routes ROUTES = Routes.all("a").from(Z, "b");

  @TempDir Path folder;

  @Test
  void oneWithoutAMajorityIsRetiredAndDeletedOnEveryNode() throws IOException {
    try (ThreeNodes nodes = new ThreeNodes(folder);
        KvorumClient client =
            KvorumClient.builder().seeds(nodes.address(1)).requestTimeout(PATIENCE).start()) {
      KvNode n1 = nodes.start(1, 3);
      KvNode n2 = nodes.start(2, 3);
      KvNode n3 = nodes.start(3, 3);
      String ofB = "n2=" + nodes.address(2) + ",n3=" + nodes.address(3);
      var _ = n2.groups().add("b", ofB);
      var _ = n3.groups().add("b", ofB).awaitLeader(PATIENCE);
      var _ = n1.groups().add("a", nodes.members(1)).awaitLeader(PATIENCE);
      KvGroups groups = n1.groups();
      assertThatThrownBy(() -> groups.retire("b", PATIENCE))
          .isInstanceOf(InvalidArgumentException.class)
          .hasMessageContaining("no routes");
      groups.route(ROUTES);
      ReplicatedKv idle = client.sharded();
      long written = idle.put(Z, Z).timestamp();
      assertThatThrownBy(() -> groups.retire("b", PATIENCE))
          .isInstanceOf(InvalidArgumentException.class)
          .hasMessageContaining("still has a range");
      groups.move(KeyRange.all(), "a", PATIENCE);
      n3.close();

      groups.retire("b", PATIENCE);

      groups.retire("b", PATIENCE);
      groups.route(ROUTES); // as at each start
      await().atMost(PATIENCE).until(() -> n2.groups().all().isEmpty());
      ReplicatedKv impatient = idle.withTimeout(Duration.ofSeconds(1)); // it may not have heard yet
      await()
          .atMost(PATIENCE)
          .ignoreException(UnavailableException.class)
          .until(() -> Arrays.equals(impatient.get(Z), Z));
      assertThatThrownBy(() -> groups.sharded().get(Z, ReadOptions.at(written)))
          .isInstanceOf(ReadTimestampCompactedException.class);
      assertThatThrownBy(() -> n2.groups().add("b", ofB)).hasMessageContaining("was retired");
      var _ = n1.backup(folder.resolve("backups")); // it needs every group

      KvNode back = nodes.start(3, 3);
      await()
          .atMost(PATIENCE)
          .until(() ->
              back.groups().all().isEmpty()
                  && !Files.exists(nodes.dir(3).resolve("groups/b/store")));
    }
  }

  @Test
  void aTransactionThatItDecidesEndsFirst() throws IOException {
    try (ThreeNodes nodes = new ThreeNodes(folder)) {
      KvNode node = nodes.found();
      KvGroups groups = node.groups();
      KvGroup a = groups.add("a", nodes.members(1));
      KvGroup b = groups.add("b", nodes.members(1));
      await().atMost(PATIENCE).until(() -> node.ready().isYes());
      groups.route(ROUTES);
      groups.move(KeyRange.all(), "a", PATIENCE);
      long number = b.replica().server().group().getMostSignificantBits();
      boolean isLost =
          b.replica().state().lifecycle().fail(new StoreFailedException("its disk is lost", null));
      assertThat(isLost).isTrue();
      TransactionId undecided = prepare(a, number);

      assertThatThrownBy(() -> groups.retire("b", Duration.ofSeconds(1)))
          .isInstanceOf(UnavailableException.class);
      assertThat(groups.all()).containsKey("b");
      var _ =
          a.replica()
              .urgently(new Request.Abort(undecided), Scheduler.SYSTEM.deadline(PATIENCE))
              .join();
      groups.retire("b", PATIENCE);

      var _ = prepare(a, number); // by a node with old routes, which is then lost
      groups.sharded().put(A, Z);
      assertThat(groups.sharded().get(A)).isEqualTo(Z);
    }
  }

  private static TransactionId prepare(KvGroup group, long coordinator) {
    TransactionId id = TransactionId.decidedBy(coordinator);
    long now = group.kv().readTimestamp();
    TransactionRequest write =
        new TransactionRequest(now, List.of(Mutation.put(A, A)), List.of(), List.of());
    Reply reply =
        group
            .replica()
            .writes()
            .carryOut(new Request.Prepare(id, write, 0), Scheduler.SYSTEM.deadline(PATIENCE))
            .reply()
            .join();
    assertThat(reply.outcomes().get(0)).isInstanceOf(Outcome.Prepared.class);
    return id;
  }
}
