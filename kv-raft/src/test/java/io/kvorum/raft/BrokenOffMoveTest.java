// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.KeyRange;
import io.kvorum.api.Mutation;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Routes;
import io.kvorum.fsm.interpret.Holdings;
import io.kvorum.fsm.interpret.StateReads;
import io.kvorum.fsm.wire.Outcome;
import io.kvorum.fsm.wire.Request;
import io.kvorum.fsm.wire.Request.HandOver.Step;
import io.kvorum.raft.internal.cluster.shard.routes.PieceUnderWay;
import io.kvorum.raft.internal.node.replica.Replica;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The node that moves keys is lost after each step. Whoever comes next brings the move to its end,
 * and what the lost one has left in a message does no harm.
 */
@Timeout(120)
@Tag("slow")
class BrokenOffMoveTest {

  private static final Duration BOUND = Duration.ofSeconds(20);
  private static final KeyRange UPPER = KeyRange.from(bytes("m"));
  private static final long LOST = 2; // the version of the catalog with which its attempt began

  @TempDir Path dir;

  private KvNode node;
  private ReplicatedKv kv;
  private Replica from;
  private Replica to;

  @BeforeEach
  void start() {
    node = KvNode.open(dir);
    String members = node.id() + "=" + node.members().values().iterator().next().address();
    for (String group : List.of("a", "b")) {
      var _ = node.groups().add(group, members).awaitLeader(BOUND);
    }
    node.groups().route(Routes.all("a").from(bytes("x"), "b"));
    kv = node.groups().sharded();
    from = node.groups().get("a").replica();
    to = node.groups().get("b").replica();
    kv.put(bytes("n"), bytes("1"));
    kv.put(bytes("o"), bytes("1"));
  }

  @AfterEach
  void stop() {
    node.close();
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2, 3, 4, 5, 6})
  void theMoveComesToItsEnd(int steps) {
    KeyRange keys = KeyRange.of(bytes("m"), bytes("x"));
    List<Runnable> all =
        List.of(
            () -> done(to, step(Step.RECEIVE, keys)),
            () -> done(to, received("n", "1")),
            () -> done(from, step(Step.CLOSE, keys)),
            () -> done(from, step(Step.GIVE, keys)),
            () -> done(to, received("o", "1")),
            () -> done(to, step(Step.TAKE, keys)));
    // The catalog last, so that the node does not go to work before the steps are done.
    all.subList(0, steps).forEach(Runnable::run);
    Replica first = node.groups().first();
    done(first, PieceUnderWay.of(first, keys, 0, 1));

    Awaitility.await()
        .atMost(BOUND)
        .until(() -> node.groups().routes().orElseThrow().groupOf(bytes("n")).equals("b"));
    assertThat(kv.get(bytes("n"))).isEqualTo(bytes("1"));
    assertThat(kv.get(bytes("o"))).isEqualTo(bytes("1"));
    kv.write(List.of(Mutation.put(bytes("a"), bytes("2")), Mutation.put(bytes("n"), bytes("2"))));
    assertThat(carryOut(to, received("n", "late"))).isInstanceOf(Outcome.NotHeld.class);
    for (Step step : List.of(Step.RECEIVE, Step.TAKE)) {
      assertThat(carryOut(to, step(step, keys))).isInstanceOf(Outcome.Conflict.class);
    }
    for (Step step : List.of(Step.REOPEN, Step.CLOSE, Step.GIVE)) {
      assertThat(carryOut(from, step(step, keys))).isInstanceOf(Outcome.Conflict.class);
    }
    assertThat(kv.get(bytes("n"))).isEqualTo(bytes("2"));
    Awaitility.await("nothing is left").atMost(BOUND).until(() -> held(from).parts().size() == 1);
  }

  @Test
  void keysMoveThoughWhoDefinedTheRoutesWasLost(@TempDir Path other) {
    try (KvNode second = withTwoGroups(other)) {
      done(second.groups().first(), PieceUnderWay.defined(Routes.all("a").from(bytes("x"), "b")));
      second.groups().sharded().put(bytes("n"), bytes("1"));
      second.groups().move(UPPER, "b", BOUND);
      assertThat(second.groups().sharded().get(bytes("n"))).isEqualTo(bytes("1"));
    }
  }

  /** Version 0.2 accepted such routes. */
  @Test
  void aMoveKeepsAKeyThatTheRoutesHide(@TempDir Path other) {
    try (KvNode second = withTwoGroups(other)) {
      ReplicatedKv alone = second.groups().get("b").kv();
      alone.put(bytes("n"), bytes("hidden"));
      done(second.groups().first(), PieceUnderWay.defined(Routes.all("a").from(bytes("x"), "b")));
      Awaitility.await()
          .atMost(BOUND)
          .untilAsserted(() ->
              assertThatThrownBy(() -> second.groups().move(UPPER, "b", Duration.ofSeconds(1)))
                  .hasMessageContaining("group b has the key \"n\""));
      assertThat(alone.get(bytes("n"))).isEqualTo(bytes("hidden"));
    }
  }

  private static KvNode withTwoGroups(Path directory) {
    KvNode node = KvNode.open(directory);
    String members =
        node.id() + "=" + Objects.requireNonNull(node.members().get(node.id())).address();
    for (String group : List.of("a", "b")) {
      var _ = node.groups().add(group, members).awaitLeader(BOUND);
    }
    return node;
  }

  private static Holdings held(Replica group) {
    return StateReads.held(group.state().store()).holdings().orElseThrow();
  }

  private static Request step(Step step, KeyRange keys) {
    return new Request.HandOver(step, List.of(keys), LOST, 0);
  }

  private static Request received(String key, String value) {
    return new Request.Received(LOST, List.of(Mutation.put(bytes(key), bytes(value))));
  }

  private static void done(Replica group, Request request) {
    assertThat(carryOut(group, request)).isInstanceOf(Outcome.Committed.class);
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

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }
}
