// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import static io.kvorum.raft.ThreeGroups.BOUND;
import static io.kvorum.raft.ThreeGroups.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.Mutation;
import io.kvorum.api.OutcomeUnknownException;
import io.kvorum.api.RequestOutcome;
import io.kvorum.fsm.interpret.StateReads;
import io.kvorum.fsm.wire.Request;
import io.kvorum.raft.FaultyRoute.Fault;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The caller of a write over two groups leaves while the decision is in doubt. */
@Timeout(120)
@Tag("slow")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@SuppressWarnings("NullAway.Init")
class CallerGoneTest {

  private final List<FaultyRoute> routes = new CopyOnWriteArrayList<>();
  private ThreeGroups groups;

  @BeforeAll
  void start(@TempDir Path dir) {
    groups = ThreeGroups.withFaults(dir, routes);
  }

  @AfterAll
  void stop() {
    groups.close();
  }

  @Test
  void aDecisionWhoseAnswerIsLostReachesTheParticipant() {
    assertThat(leaveInDoubt("a", "c", Fault.ANSWER_HANGS))
        .isInstanceOf(RequestOutcome.Committed.class);
    assertThat(groups.kv.getAll(List.of(bytes("aa"), bytes("ca")))).hasSize(2);
  }

  @Test
  void aDecisionThatIsStillUnderWayIsKeptOut() {
    assertThat(leaveInDoubt("b", "c", Fault.UNDER_WAY))
        .isInstanceOf(RequestOutcome.NeverApplied.class);
    assertThat(groups.kv.getAll(List.of(bytes("bb"), bytes("cb")))).isEmpty();
  }

  /* The entry that hangs keeps its place among those under way, so each test has its own coordinator. */
  private RequestOutcome leaveInDoubt(String decides, String participant, Fault fault) {
    FaultyRoute coordinator = routes.get(1 + ThreeGroups.NAMES.indexOf(decides));
    Thread caller = Thread.currentThread();
    var _ = groups.kv.put(bytes(decides), bytes("recent")); // so the coordinator decides at once
    coordinator.seen.clear();
    coordinator.next(1, fault);
    coordinator.beforeWrite = decision -> caller.interrupt();
    OutcomeUnknownException doubt =
        catchThrowableOfType(
            OutcomeUnknownException.class,
            () ->
                groups.kv.write(
                    List.of(
                        Mutation.put(bytes(decides + decides), bytes("new")),
                        Mutation.put(bytes(participant + decides), bytes("new")))));
    assertThat(Thread.interrupted()).isTrue();
    coordinator.beforeWrite = decision -> {};

    await()
        .atMost(BOUND)
        .until(() ->
            StateReads.twoPhases(groups.replica(participant).state().store()).prepared() == 0);
    assertThat(coordinator.seen)
        .as("the recovery sends no abort after a commit")
        .anyMatch(Request.Abort.class::isInstance);
    coordinator.arrive().forEach(CompletableFuture::join);
    return groups.kv.outcomeOf(doubt.requestId().orElseThrow());
  }
}
