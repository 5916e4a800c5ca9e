// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.UnavailableException;
import io.kvorum.raft.KvNode;
import io.kvorum.testkit.LocalCluster;
import io.kvorum.testkit.StableLeader;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** Three replicas of which one is away: what the others can do, and what they say of it. */
@Timeout(400)
@Tag("slow")
class ReplicaAwayTest {

  private static final byte[] KEY = "k".getBytes(UTF_8);
  private static final byte[] VALUE = "v".getBytes(UTF_8);

  /* Some elections on a busy machine, and less than the 10 s for which Ratis bars who stepped down. */
  private static final Duration SOON = Duration.ofSeconds(6);

  /* The log tells of who is missing once in this time. */
  private static final Duration GAP = Duration.ofSeconds(5);

  private static final Duration PATIENCE = Duration.ofSeconds(40);

  @TempDir Path folder;

  /* n1 leads, and n3 is away. */
  private LocalCluster withoutN3(Consumer<KvNode.Builder> settings) {
    LocalCluster cluster = LocalCluster.start(folder, 3, settings);
    cluster.awaitLeader().transferLeadership("n1", Duration.ofSeconds(30));
    put(cluster.node("n1").kv());
    cluster.awaitConverged();
    cluster.stop("n3");
    return cluster;
  }

  private static void put(ReplicatedKv kv) {
    var _ = kv.put(KEY, VALUE);
  }

  @Test
  void leadershipDoesNotMoveToItAndWritesGoOn() {
    try (LocalCluster cluster = withoutN3(builder -> {})) {
      KvNode n1 = cluster.node("n1");
      CompletableFuture<Void> transfer =
          CompletableFuture.runAsync(() -> n1.transferLeadership("n3", Duration.ofMinutes(1)));
      while (!transfer.isDone()) {
        put(n1.kv().withTimeout(SOON));
      }
      assertThatThrownBy(transfer::join)
          .hasCauseInstanceOf(UnavailableException.class)
          .hasMessageContaining(
              "n3 (connection refused) cannot be reached; leadership stays with n");
    }
  }

  /* Entries that n2 has not got make n1 the only one that can lead. */
  private void blink(Duration away) throws InterruptedException {
    try (LocalCluster cluster = withoutN3(builder -> {})) {
      KvNode n1 = cluster.node("n1");
      cluster.stop("n2");
      assertThatThrownBy(() -> put(n1.kv().withTimeout(Duration.ofMillis(50))));
      await().atMost(PATIENCE).until(() -> n1.leader().isEmpty());
      Thread.sleep(away.toMillis());
      var _ = cluster.start("n2");
      put(n1.kv().withTimeout(SOON));
    }
  }

  @Test
  void aLeaderThatLostItsMajorityStandsAgainSoon() throws Exception {
    blink(Duration.ZERO);
  }

  @Test
  @Tag("nightly")
  void aReplicaIsAskedForItsVoteHoweverLongItWasAway() throws Exception {
    blink(Duration.ofSeconds(45));
  }

  @Test
  void theLogSaysOnceWhoIsMissingAndWhenItIsOver() throws Exception {
    ListAppender<ILoggingEvent> ours = new ListAppender<>();
    Logger logger =
        (Logger) LoggerFactory.getLogger("io.kvorum.raft.internal.replica.FailureDetector");
    ours.start();
    logger.addAppender(ours);
    // Each new leader would say it once more.
    try (LocalCluster cluster = withoutN3(StableLeader::settings)) {
      await().atMost(PATIENCE).until(() -> saidOfN3(ours) == 1);
      cluster.stop("n2");
      String missing =
          "n1: no majority: n2 (connection refused) and n3 (connection refused) cannot be reached";
      await().atMost(PATIENCE).until(() -> said(ours).contains(missing));
      assertThatThrownBy(() -> cluster.node("n1").kv().withTimeout(Duration.ofSeconds(1)).get(KEY))
          .isInstanceOf(UnavailableException.class)
          .hasMessageStartingWith(missing.substring("n1: ".length()));
      Thread.sleep(GAP.toMillis()); // from now on it may say more
      cluster.start("n2");
      await().atMost(PATIENCE).until(() -> saidOfN3(ours) == 2); // by whichever leads
      assertThat(said(ours)).noneMatch(line -> line.contains("all is well"));
      cluster.start("n3");
      await()
          .atMost(PATIENCE)
          .until(() -> said(ours).stream().anyMatch(line -> line.contains("all is well")));
      assertThat(said(ours)).hasSizeLessThan(8);
    } finally {
      logger.detachAppender(ours);
    }
  }

  private static long saidOfN3(ListAppender<ILoggingEvent> lines) {
    return said(lines).stream()
        .filter(line -> line.matches("n\\d: n3 \\(connection refused\\) cannot be reached"))
        .count();
  }

  private static List<String> said(ListAppender<ILoggingEvent> lines) {
    synchronized (lines) { // as its doAppend
      return lines.list.stream().map(ILoggingEvent::getFormattedMessage).toList();
    }
  }
}
