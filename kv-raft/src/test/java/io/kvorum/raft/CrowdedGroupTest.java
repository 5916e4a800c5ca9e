// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.Mutation;
import io.kvorum.api.OverloadedException;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Routes;
import io.kvorum.fsm.interpret.InterpreterLimits;
import io.kvorum.fsm.wire.Outcome;
import io.kvorum.fsm.wire.Request;
import io.kvorum.fsm.wire.TransactionId;
import io.kvorum.fsm.wire.TransactionRequest;
import io.kvorum.raft.internal.node.replica.Replica;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * A group has as many transactions over several groups as it can take. That passes, so whoever
 * writes is told to try later.
 */
@Timeout(120)
@Tag("slow")
class CrowdedGroupTest {

  private static final Duration BOUND = Duration.ofSeconds(30);
  private static final int AT_ONCE = 64;
  private static final byte[] A = "a".getBytes(UTF_8);
  private static final byte[] Z = "z".getBytes(UTF_8);

  @TempDir Path dir;

  private KvNode node;
  private Replica crowded;

  @BeforeEach
  void start() {
    node = KvNode.open(dir);
    String members = node.id() + "=" + node.members().values().iterator().next().address();
    for (String group : List.of("a", "away", "z")) {
      var _ = node.groups().add(group, members).awaitLeader(BOUND);
    }
    node.groups().route(Routes.all("a").from("m".getBytes(UTF_8), "away").from(Z, "z"));
    crowded = node.groups().get("a").replica();
  }

  @AfterEach
  void stop() {
    node.close();
  }

  @Test
  void whileManyArePrepared() {
    fill(id -> carryOut(new Request.Prepare(id, write(id), 60_000)), Outcome.Prepared.class);
    assertOverloaded();
  }

  @Test
  void whileManyWaitForAGroupThatIsAway() {
    // It must be in the routes: the transactions of an unknown group are settled after 2 s.
    Replica away = node.groups().get("away").replica();
    long number = away.server().group().getMostSignificantBits();
    away.close();
    fill(
        id ->
            carryOut(new Request.Prepare(id, write(id), 60_000, List.of(number)))
                .thenCompose(prepared -> carryOut(new Request.Commit(id))),
        Outcome.Committed.class);

    await().during(Duration.ofSeconds(4)).atMost(BOUND).untilAsserted(this::assertOverloaded);
  }

  private interface Step {
    CompletableFuture<Outcome> of(TransactionId id);
  }

  private void fill(Step step, Class<? extends Outcome> end) {
    for (int i = 0; i < InterpreterLimits.PREPARED_TRANSACTIONS; i += AT_ONCE) {
      List<CompletableFuture<Outcome>> ends = new ArrayList<>();
      for (int j = 0; j < AT_ONCE; j++) {
        long number = crowded.server().group().getMostSignificantBits();
        ends.add(step.of(TransactionId.decidedBy(number)));
      }
      ends.forEach(one -> assertThat(one.join()).isInstanceOf(end));
    }
  }

  private void assertOverloaded() {
    ReplicatedKv kv = node.groups().sharded();
    assertThatThrownBy(() -> kv.write(List.of(Mutation.put(A, A), Mutation.put(Z, Z))))
        .isInstanceOf(OverloadedException.class)
        .hasMessageContaining("1024")
        .hasMessageContaining("group a");
    assertThat(kv.put(A, A).timestamp()).as("one group alone goes on").isPositive();
    assertThat(kv.get(Z)).as("nothing was written").isNull();
  }

  private static TransactionRequest write(TransactionId id) {
    long before = (System.currentTimeMillis() - 1000) << 16;
    byte[] key = ("a/" + id).getBytes(UTF_8);
    return new TransactionRequest(before, List.of(Mutation.put(key, A)), List.of(), List.of());
  }

  private CompletableFuture<Outcome> carryOut(Request request) {
    return crowded
        .writes()
        .carryOut(request, Scheduler.SYSTEM.deadline(BOUND))
        .reply()
        .thenApply(reply -> reply.outcomes().get(0));
  }
}
