// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KvException;
import io.kvorum.api.Routes;
import io.kvorum.fsm.wire.Request;
import io.kvorum.fsm.wire.Request.HandOver.Step;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.PlantedCommands;
import io.kvorum.rules.ShortTimeout;
import io.kvorum.testkit.LocalCluster;
import io.kvorum.testkit.StableLeader;
import io.kvorum.testkit.simulation.Simulated;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Keys are on the way to a group that is lost in the middle, with the node that moves them or
 * without. The groups are a on n1, b on n3, and c on n2; b is the one that gets the keys.
 */
@Timeout(180)
@Tag("slow")
@Simulated
final class LostTargetTest {

  private static final Duration PATIENCE = Duration.ofSeconds(60);
  private static final KeyRange MOVED = KeyRange.of(bytes("m"), bytes("q"));
  private static final KeyRange OTHERS = KeyRange.of(bytes("d"), bytes("f"));

  @TempDir Path dir;

  private final CountDownLatch reached = new CountDownLatch(1);
  private final CountDownLatch lost = new CountDownLatch(1);
  private volatile @Nullable Step last;
  private volatile boolean isMoverLost;
  private volatile long ended = -1;
  private volatile boolean isTakenUnnoted;
  private @Nullable LocalCluster started;

  /* Holds up a step of the move until the group is lost. If its mover is lost too, that is the end. */
  private Request holdUp(Request request) {
    if (request instanceof Request.HandOver step && step.move() == ended) {
      return new Request.HandOver(Step.FORGET, step.ranges(), 0, 0); // which is refused
    } else if (request instanceof Request.HandOver step && step.step() == last) {
      ended = isMoverLost ? step.move() : ended;
      last = null;
      reached.countDown();
      try {
        assertThat(lost.await(30, TimeUnit.SECONDS)).isTrue();
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }
    return request;
  }

  /** Begins to move the keys, and stops the group that is to get them when a step is at hand. */
  private LocalCluster loseAt(Step step, String mover) throws InterruptedException {
    LocalCluster cluster = start(this::holdUp);
    add(cluster, "a", "n1");
    add(cluster, "b", "n3");
    add(cluster, "c", "n2");
    cluster.awaitLeader().transferLeadership(mover, PATIENCE);
    KvNode n2 = cluster.node("n2");
    n2.groups().route(Routes.all("a").from(bytes("x"), "b").from(bytes("y"), "c"));
    n2.groups().sharded().put(bytes("e"), bytes("1"));
    n2.groups().sharded().put(bytes("n"), bytes("1"));
    isMoverLost = mover.equals("n3");
    last = step;
    beginMove(n2, "b");
    assertThat(reached.await(30, TimeUnit.SECONDS)).isTrue();
    cluster.stop("n3");
    // Until the mover sees its connection end, it may send a step whose outcome stays unknown.
    if (!isMoverLost) {
      await()
          .atMost(PATIENCE)
          .until(() -> !Objects.requireNonNull(n2.members().get("n3")).reachable());
    }
    lost.countDown();
    return cluster;
  }

  /* Holds up the note that a group has taken the keys, until the one that had them is lost. */
  private Request holdUpNote(Request request) {
    if (request instanceof Request.HandOver step && step.step() == Step.TAKE) {
      isTakenUnnoted = true;
    } else if (request instanceof Request.Routes && isTakenUnnoted) {
      isTakenUnnoted = false;
      last = Step.FORGET;
      return holdUp(new Request.HandOver(Step.FORGET, List.of(), 0, 0));
    }
    return request;
  }

  /* The leader of the first group schedules the move, so it must stay the one that a test chose. */
  private LocalCluster start(UnaryOperator<Request> planted) {
    started =
        LocalCluster.start(
            dir,
            3,
            node -> {
              StableLeader.settings(node);
              PlantedCommands.into(node, () -> planted);
            });
    return started;
  }

  private static void add(LocalCluster cluster, String group, String home) {
    String member = home + "=" + cluster.address(home);
    var _ = cluster.node(home).groups().add(group, member).awaitLeader(PATIENCE);
  }

  private void beginMove(KvNode node, String group) {
    ShortTimeout.untilEnough(timeout -> {
      tryToMove(node, MOVED, group, timeout);
      return reached.getCount() == 0 || !node.groups().underWay().isEmpty();
    });
  }

  private static void tryToMove(KvNode node, KeyRange keys, String group, Duration timeout) {
    try {
      node.groups().move(keys, group, timeout);
    } catch (KvException e) {
      // It goes on.
    }
  }

  @AfterEach
  void stop() {
    if (started != null) {
      started.close();
    }
  }

  @ParameterizedTest
  @CsvSource({"CLOSE, n2", "GIVE, n2", "CLOSE, n3"})
  void theKeysCanBeWrittenAndOthersMove(Step step, String mover) throws InterruptedException {
    LocalCluster cluster = loseAt(step, mover);
    KvNode node = cluster.node("n2");
    await().atMost(PATIENCE).until(() -> isWritten(node, "n", "2"));
    node.groups().move(OTHERS, "c", PATIENCE);
    assertThat(node.groups().sharded().get(bytes("e"))).isEqualTo(bytes("1"));
    assertThat(node.groups().underWay())
        .contains("keys are moving to b", "the last attempt failed");

    var _ = cluster.start("n3");
    node.groups().move(MOVED, "b", PATIENCE);
    assertThat(node.groups().sharded().get(bytes("n"))).isEqualTo(bytes("2"));
  }

  /** Nobody can know whether the lost group has taken what was given to it. */
  @Test
  void whatMayHaveBeenTakenWaitsAlone() throws InterruptedException {
    LocalCluster cluster = loseAt(Step.GIVE, "n3");
    KvNode node = cluster.node("n2");
    node.groups().move(OTHERS, "c", PATIENCE);
    assertThat(node.groups().sharded().get(bytes("e"))).isEqualTo(bytes("1"));
    tryToMove(node, MOVED, "a", Duration.ofSeconds(2)); // called off
    assertThat(node.groups().underWay()).contains("keys are moving to");

    var _ = cluster.start("n3");
    node.groups().move(MOVED, "a", PATIENCE);
    assertThat(node.groups().sharded().get(bytes("n"))).isEqualTo(bytes("1"));
    assertThat(isWritten(node, "n", "2")).isTrue();
    assertThat(node.groups().routes().orElseThrow().groupOf(bytes("n"))).isEqualTo("a");
  }

  @Test
  void whatWasTakenIsFoundWithoutTheGroupThatHadIt() throws InterruptedException {
    LocalCluster cluster = start(this::holdUpNote);
    add(cluster, "a", "n1");
    add(cluster, "b", "n3");
    cluster.awaitLeader().transferLeadership("n3", PATIENCE);
    KvNode node = cluster.node("n2");
    node.groups().route(Routes.all("a").from(bytes("m"), "b"));
    node.groups().sharded().put(bytes("n"), bytes("1"));
    beginMove(node, "a");
    assertThat(reached.await(30, TimeUnit.SECONDS)).isTrue();
    cluster.stop("n3");
    lost.countDown();
    await().atMost(PATIENCE).until(() -> isWritten(node, "n", "2"));
    assertThat(node.groups().routes().orElseThrow().groupOf(bytes("n"))).isEqualTo("a");
  }

  @Test
  void aMoveCanBeCalledOff() throws InterruptedException {
    LocalCluster cluster = loseAt(Step.CLOSE, "n3");
    KvNode node = cluster.node("n2");
    node.groups().move(MOVED, "a", PATIENCE);
    assertThat(isWritten(node, "n", "2")).isTrue();
    await().atMost(PATIENCE).until(() -> node.groups().underWay().isEmpty());

    var _ = cluster.start("n3");
    node.groups().move(OTHERS, "b", PATIENCE);
    assertThat(node.groups().routes().orElseThrow().groupOf(bytes("n"))).isEqualTo("a");
    assertThat(node.groups().sharded().get(bytes("n"))).isEqualTo(bytes("2"));
  }

  private static boolean isWritten(KvNode node, String key, String value) {
    try {
      node.groups().sharded().put(bytes(key), bytes(value));
      return true;
    } catch (KvException e) {
      return false;
    }
  }

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }
}
