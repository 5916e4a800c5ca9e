// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.KeyRange;
import io.kvorum.api.Mutation;
import io.kvorum.api.Routes;
import io.kvorum.fsm.interpret.StateReads;
import io.kvorum.fsm.wire.Outcome;
import io.kvorum.fsm.wire.Request;
import io.kvorum.fsm.wire.TransactionId;
import io.kvorum.fsm.wire.TransactionRequest;
import io.kvorum.raft.internal.cluster.shard.routes.PieceUnderWay;
import io.kvorum.raft.internal.node.replica.Replica;
import io.kvorum.raft.internal.node.resources.GroupSettings;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Nobody answers for a group that decides a transaction. */
@Timeout(120)
@Tag("slow")
class LostCoordinatorTest {

  private static final Duration BOUND = Duration.ofSeconds(30);
  private static final byte[] FIRST = "a/1".getBytes(UTF_8);
  private static final byte[] SECOND = "a/2".getBytes(UTF_8);
  private static final Routes ROUTES =
      Routes.all("a").from("b".getBytes(UTF_8), "b").from("c".getBytes(UTF_8), "lost");

  @Test
  void theLocksOfOtherTransactionsEnd(@TempDir Path dir) {
    try (KvNode node = KvNode.open(dir)) {
      Replica a = add(node, "a");
      Replica b = add(node, "b");
      assertThat(carryOut(node.groups().first(), PieceUnderWay.defined(ROUTES)))
          .isInstanceOf(Outcome.Committed.class);
      prepare(a, FIRST, GroupSettings.groupId("kvorum", "lost").getMostSignificantBits());
      prepare(a, SECOND, b.server().group().getMostSignificantBits());

      Awaitility.await().atMost(BOUND).until(() -> !isLocked(a, SECOND));
      assertThat(isLocked(a, FIRST)).as("it may be decided").isTrue();
    }
  }

  private static boolean isLocked(Replica group, byte[] key) {
    return !StateReads.writersIn(group.state().store(), KeyRange.only(key)).isEmpty();
  }

  /* As the participant of a coordinator that never hears of the transaction. */
  private static void prepare(Replica group, byte[] key, long coordinator) {
    long before = (System.currentTimeMillis() - 1000) << 16;
    TransactionRequest write =
        new TransactionRequest(before, List.of(Mutation.put(key, key)), List.of(), List.of());
    Request prepare = new Request.Prepare(TransactionId.decidedBy(coordinator), write, 0);
    assertThat(carryOut(group, prepare)).isInstanceOf(Outcome.Prepared.class);
  }

  private static Replica add(KvNode node, String group) {
    String members = node.id() + "=" + node.members().values().iterator().next().address();
    var _ = node.groups().add(group, members).awaitLeader(BOUND);
    return node.groups().get(group).replica();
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
