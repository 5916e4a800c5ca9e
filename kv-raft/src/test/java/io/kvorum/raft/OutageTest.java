// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import static io.kvorum.raft.ThreeNodes.PATIENCE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.OutcomeUnknownException;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.RequestId;
import io.kvorum.api.RequestOutcome;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.internal.time.SkippedTime;
import io.kvorum.api.lock.Lease;
import io.kvorum.fsm.interpret.FeatureLevel;
import io.kvorum.fsm.interpret.LogTime;
import io.kvorum.raft.FaultyRoute.Fault;
import io.kvorum.rules.ShortTimeout;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** An outcome in doubt outlives an outage of any time to live, but not an hour of service. */
@Timeout(180)
@Tag("slow")
class OutageTest {

  private static final byte[] KEY = "k".getBytes(UTF_8);

  @TempDir Path dir;
  private final FaultyRoute route = new FaultyRoute();
  private final SkippedTime skipped = new SkippedTime();
  private ThreeNodes nodes;

  @BeforeEach
  void describe() throws IOException {
    nodes = new ThreeNodes(dir);
  }

  @AfterEach
  void stop() {
    nodes.close();
  }

  private KvNode start() {
    NodeBuilder builder = ((NodeBuilder) nodes.described(1)).route(route);
    builder.moveClockBy(skipped);
    KvNode node = nodes.start(builder.group(nodes.members(1)));
    await().atMost(PATIENCE).until(() -> node.featureLevel() == FeatureLevel.NEWEST);
    return node;
  }

  private KvorumClient client() {
    return KvorumClient.builder().seeds(nodes.address(1)).requestTimeout(PATIENCE).start();
  }

  @Test
  void outcomesAndLeasesOutliveAPauseAndARestartAfterAMonth() {
    KvNode node = start();
    try (KvorumClient client = client()) {
      RequestId ofClient = putInDoubt(client.kv());
      RequestId ofNode = putInDoubt(node.kv());
      RequestId unsent = new RequestId(ofClient.session(), ofClient.sequence() + 100);
      List<RequestOutcome> outcomes =
          List.of(node.kv().outcomeOf(ofClient), node.kv().outcomeOf(ofNode));
      assertThat(outcomes).allMatch(RequestOutcome.Committed.class::isInstance);

      skipped.skip(Duration.ofDays(3).toNanos());
      node.kv().put(KEY, KEY);
      assertThat(List.of(ofClient, ofNode)).map(client.kv()::outcomeOf).isEqualTo(outcomes);

      try (Lease lease = Lease.open(client.kv(), Duration.ofMinutes(5))) {
        var _ = lease.lead("billing", "ann", PATIENCE);
        node.close();
        skipped.skip(Duration.ofDays(30).toNanos());
        ReplicatedKv restarted = start().kv();
        long now = restarted.put(KEY, KEY).timestamp();
        assertThat(LogTime.millisOf(now) - System.currentTimeMillis())
            .isGreaterThan(Duration.ofDays(32).toMillis());
        assertThat(lease.leader("billing")).contains("ann");
      }
      assertThat(List.of(ofClient, ofNode)).map(client.kv()::outcomeOf).isEqualTo(outcomes);
      assertThat(client.kv().outcomeOf(unsent)).isEqualTo(new RequestOutcome.NeverApplied());
    }
  }

  @Test
  void theSessionOfADeadClientExpiresInAnIdleGroupAfterAnHour() {
    KvNode node = start();
    RequestId id;
    try (KvorumClient client = client()) {
      id = putInDoubt(client.kv());
    }
    for (int minutes = 8; minutes <= 64; minutes += 8) {
      assertThat(node.kv().outcomeOf(id)).isInstanceOf(RequestOutcome.Committed.class);
      skipped.skip(Duration.ofMinutes(8).toNanos());
      long now = System.currentTimeMillis() + Duration.ofMinutes(minutes - 1L).toMillis();
      await().atMost(PATIENCE).until(() -> LogTime.millisOf(node.store().lastCommitTs()) > now);
    }
    assertThat(node.kv().outcomeOf(id)).isEqualTo(new RequestOutcome.Forgotten());
  }

  private RequestId putInDoubt(ReplicatedKv kv) {
    kv.put(KEY, KEY); // opens the session
    Throwable thrown =
        ShortTimeout.failure(
            timeout -> {
              route.next(Integer.MAX_VALUE, Fault.ANSWER_LOST);
              kv.withTimeout(timeout).put(KEY, KEY);
            },
            e -> !(e instanceof UnavailableException) && route.left() < Integer.MAX_VALUE);
    route.next(0, Fault.NONE);
    assertThat(thrown).isInstanceOf(OutcomeUnknownException.class);
    return ((OutcomeUnknownException) thrown).requestId().orElseThrow();
  }
}
