// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.KeyRange;
import io.kvorum.api.Mutation;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Routes;
import io.kvorum.fsm.interpret.StateReads;
import io.kvorum.fsm.wire.Outcome;
import io.kvorum.fsm.wire.Request;
import io.kvorum.fsm.wire.TransactionId;
import io.kvorum.fsm.wire.TransactionRequest;
import io.kvorum.raft.internal.node.replica.Replica;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A node that commits a transaction over two groups is gone after each of its steps. The keys are
 * free again soon, and either both have their new value or none has.
 */
@Timeout(120)
@Tag("slow")
class LeftBehindTest {

  private static final Duration BOUND = Duration.ofSeconds(60);
  private static final byte[] A = "a".getBytes(UTF_8);
  private static final byte[] M = "m".getBytes(UTF_8);
  private static final byte[] NEW = "new".getBytes(UTF_8);

  @TempDir Path dir;

  private KvNode node;
  private ReplicatedKv kv;
  private Replica coordinator;
  private Replica participant;
  private TransactionId id;

  @BeforeEach
  void start() {
    node = KvNode.open(dir);
    String members = node.id() + "=" + node.members().values().iterator().next().address();
    for (String group : List.of("a", "m")) {
      var _ = node.groups().add(group, members).awaitLeader(BOUND);
    }
    node.groups().route(Routes.all("a").from(M, "m"));
    kv = node.groups().sharded();
    coordinator = node.groups().get("a").replica();
    participant = node.groups().get("m").replica();
    id = TransactionId.decidedBy(number(coordinator));
  }

  @AfterEach
  void stop() {
    node.close();
  }

  @Test
  void afterTheParticipantHasPrepared() {
    prepareParticipant();
    assertEnds(null);
  }

  @Test
  void afterTheCoordinatorHasPrepared() {
    prepareCoordinator();
    assertEnds(null);
  }

  @Test
  void afterBothHavePrepared() {
    prepareCoordinator();
    prepareParticipant();
    assertEnds(null);
  }

  @Test
  void afterTheDecision() {
    prepareCoordinator();
    prepareParticipant();
    assertThat(carryOut(coordinator, new Request.Commit(id))).isInstanceOf(Outcome.Committed.class);
    assertThat(kv.get(M)).as("who has seen one part sees the other").isEqualTo(NEW);
    assertEnds(NEW);
  }

  @Test
  void beforeTheCoordinatorMayForget() {
    prepareCoordinator();
    prepareParticipant();
    assertThat(carryOut(coordinator, new Request.Commit(id))).isInstanceOf(Outcome.Committed.class);
    assertThat(carryOut(participant, new Request.Commit(id))).isInstanceOf(Outcome.Committed.class);
    assertEnds(NEW);
  }

  /** Groups that were restored into a recovered cluster name each other by their former numbers. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void underAFormerNameOfTheCluster(boolean wasDecided) {
    id = TransactionId.decidedBy(~number(coordinator));
    assertThat(
            carryOut(
                coordinator,
                new Request.Prepare(id, write(A), 10_000, List.of(~number(participant)))))
        .isInstanceOf(Outcome.Prepared.class);
    if (wasDecided) {
      assertThat(carryOut(coordinator, new Request.Commit(id)))
          .isInstanceOf(Outcome.Committed.class);
    }
    prepareParticipant();

    assertEnds(wasDecided ? NEW : null);
    assertThat(kv.scan(KeyRange.all(), 9)).hasSize(2);
  }

  private void prepareCoordinator() {
    assertThat(
            carryOut(
                coordinator,
                new Request.Prepare(id, write(A), 10_000, List.of(number(participant)))))
        .isInstanceOf(Outcome.Prepared.class);
  }

  private void prepareParticipant() {
    assertThat(carryOut(participant, new Request.Prepare(id, write(M), 0)))
        .isInstanceOf(Outcome.Prepared.class);
  }

  private void assertEnds(byte @Nullable [] value) {
    Awaitility.await()
        .atMost(BOUND)
        .until(() -> prepared(coordinator) + prepared(participant) + unsettled(coordinator) == 0);
    assertThat(kv.get(A)).isEqualTo(value);
    assertThat(kv.get(M)).isEqualTo(value);
    var _ = kv.withTimeout(BOUND).write(List.of(put(A), put(M)));
    assertThat(carryOut(participant, new Request.Prepare(id, write(M), 0)))
        .as("a prepare that was under way")
        .isNotInstanceOf(Outcome.Prepared.class);
  }

  private static int prepared(Replica group) {
    return StateReads.twoPhases(group.state().store()).prepared();
  }

  private static int unsettled(Replica group) {
    return StateReads.unsettled(group.state().store(), 9).size();
  }

  private static long number(Replica group) {
    return group.server().group().getMostSignificantBits();
  }

  private static TransactionRequest write(byte[] key) {
    return new TransactionRequest(
        (System.currentTimeMillis() - 1000) << 16, List.of(put(key)), List.of(), List.of());
  }

  private static Mutation put(byte[] key) {
    return Mutation.put(key, NEW);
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
