// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.Commit;
import io.kvorum.api.OutcomeUnknownException;
import io.kvorum.api.RequestId;
import io.kvorum.api.RequestOutcome;
import io.kvorum.api.UnavailableException;
import io.kvorum.raft.FaultyRoute.Fault;
import io.kvorum.rules.ShortTimeout;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Answers lost between a follower and its leader, on three replicas. What nobody waits for is never
 * applied here, so these tests also show that whoever waits says so.
 */
@Timeout(120)
@Tag("slow")
class LeaderChangeTest {

  private static final byte[] KEY = "k".getBytes(UTF_8);
  private static final byte[] VALUE = "v".getBytes(UTF_8);
  private static final Duration PATIENCE = Duration.ofSeconds(30);

  @TempDir Path dir;
  private final Map<String, KvNode> nodes = new TreeMap<>();
  private final Map<String, FaultyRoute> routes = new TreeMap<>();
  private String group = "";

  @BeforeEach
  void start() throws IOException {

    for (int i = 1; i <= 3; i++) {
      group += (i == 1 ? "" : ",") + "n" + i + "=127.0.0.1:" + ReservedPort.next();
    }
    for (String id : List.of("n1", "n2", "n3")) {
      start(id);
    }
    var _ = node("n1").kv().withTimeout(PATIENCE).put("first".getBytes(UTF_8), VALUE);
  }

  private void start(String id) {
    FaultyRoute route = new FaultyRoute();
    NodeBuilder builder = new NodeBuilder().route(route);
    KvNode node =
        builder
            .dataDir(dir.resolve(id))
            .peer(id)
            .group(group)
            .requestTimeout(PATIENCE)
            .electionTimeout(Duration.ofSeconds(2), Duration.ofSeconds(4)) // only a test deposes
            .start();
    nodes.put(id, node);
    routes.put(id, route);
  }

  @AfterEach
  void close() {
    nodes.values().forEach(KvNode::close);
  }

  private KvNode node(String id) {
    return Objects.requireNonNull(nodes.get(id));
  }

  private FaultyRoute route(KvNode node) {
    return Objects.requireNonNull(routes.get(node.id()));
  }

  private KvNode leader() {
    return Awaitility.await()
        .until(
            () -> nodes.values().stream().filter(KvNode::isLeader).findFirst().orElse(null),
            found -> found != null);
  }

  private KvNode follower(KvNode leader) {
    return Awaitility.await()
        .until(
            () ->
                nodes.values().stream()
                    .filter(node -> !node.isLeader() && node.leader().isPresent())
                    .filter(node -> node.leader().get().equals(leader.id()))
                    .findFirst()
                    .orElse(null),
            found -> found != null);
  }

  private void onceEverywhere(Commit commit) {
    for (KvNode node : nodes.values()) {
      assertThat(node.awaitApplied(commit.position().index(), PATIENCE)).isNotNull();
      assertThat(node.kv().get(KEY)).isEqualTo(VALUE);
      assertThat(Versions.of(node.store(), KEY)).containsExactly(commit.timestamp());
    }
  }

  @Test
  void aFollowerThatLosesTheLeadersAnswersWritesOnce() {
    KvNode follower = follower(leader());
    FaultyRoute route = route(follower);
    route.next(3, Fault.ANSWER_LOST);
    onceEverywhere(follower.kv().put(KEY, VALUE));
    assertThat(route.left()).isZero();
  }

  @Test
  void aFollowerWhoseAnswerHangsAsksTheNewLeaderAndGetsTheFirstOutcome() {
    KvNode leader = leader();
    KvNode follower = follower(leader);
    FaultyRoute route = route(follower);
    route.next(1, Fault.ANSWER_HANGS);
    CompletableFuture<Commit> write = follower.kv().putAsync(KEY, VALUE);
    Awaitility.await().until(() -> follower.kv().get(KEY) != null);
    assertThat(write).isNotDone();
    String next =
        nodes.keySet().stream()
            .filter(id -> !id.equals(leader.id()) && !id.equals(follower.id()))
            .findFirst()
            .orElseThrow();
    follower.transferLeadership(next, PATIENCE);
    onceEverywhere(write.join());
  }

  @Test
  void aLeaderThatRestartsBeforeItAnswersDoesNotMakeTheWriteTwice() {
    KvNode leader = leader();
    KvNode follower = follower(leader);
    route(follower).next(1, Fault.ANSWER_HANGS);
    CompletableFuture<Commit> write = follower.kv().putAsync(KEY, VALUE);
    Awaitility.await().until(() -> follower.kv().get(KEY) != null);
    leader.close();
    start(leader.id());
    onceEverywhere(write.join());
  }

  @Test
  void outcomesAreToldByEveryReplicaWithoutTheOneThatWrote() {
    KvNode leader = leader();
    KvNode follower = follower(leader);
    route(follower).next(Integer.MAX_VALUE, Fault.ANSWER_LOST);
    Throwable thrown =
        ShortTimeout.failure(
            timeout -> follower.kv().withTimeout(timeout).put(KEY, VALUE),
            e -> !(e instanceof UnavailableException));
    assertThat(thrown).isInstanceOf(OutcomeUnknownException.class);
    RequestId id = ((OutcomeUnknownException) thrown).requestId().orElseThrow();
    Awaitility.await().until(() -> leader.kv().get(KEY) != null);
    nodes.remove(follower.id());
    follower.close();
    List<RequestOutcome> answers = new ArrayList<>();
    for (KvNode node : nodes.values()) {
      answers.add(node.kv().outcomeOf(id));
    }
    assertThat(answers).hasSize(2).allMatch(RequestOutcome.Committed.class::isInstance);
    assertThat(answers.get(0)).isEqualTo(answers.get(1));
  }
}
