// SPDX-License-Identifier: Apache-2.0
package io.kvorum.guide;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.Codec;
import io.kvorum.api.KvMap;
import io.kvorum.api.OutcomeUnknownException;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.raft.KvNode;
import io.kvorum.testkit.KvorumTest;
import io.kvorum.testkit.LocalCluster;
import io.kvorum.testkit.StableLeader;
import io.kvorum.testkit.simulation.Simulated;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The recipes of the page about writes. */
@Timeout(300)
class WritesGuideTest {

  @TempDir Path folder;

  @Test
  @KvorumTest
  void racingWritesAreAtomic(ReplicatedKv kv) {
    WritesGuide guide = new WritesGuide(kv);
    KvMap<String, Long> prices = kv.map("prices/", Codec.utf8(), Codec.int64());
    assertThat(
            Race.of(
                12,
                i -> {
                  guide.reprice(i, i);
                  return Set.copyOf(prices.getAll(List.of("tea", "coffee")).values()).size();
                }))
        .containsOnly(1);
    assertThat(Race.of(12, i -> guide.register("ann", i + "@example.org"))).containsOnlyOnce(true);
    assertThat(kv.counter("registered").get()).isOne();
  }

  @Test
  @KvorumTest
  void aCallbackThatThrowsFailsItsFuture(ReplicatedKv kv) {
    WritesGuide guide = new WritesGuide(kv);
    Consumer<String> mail =
        to -> {
          throw new IllegalStateException(to);
        };
    guide.greet("ann", mail, Runnable::run).join();
    assertThat(guide.save("ann", "ann@example.org")).isTrue();
    assertThatThrownBy(guide.greet("ann", mail, Runnable::run)::join)
        .hasRootCauseMessage("ann@example.org");
  }

  @Test
  @Tag("slow")
  @Simulated
  void theAnswerForAWriteAtALostLeaderAgreesWithTheData() {
    try (LocalCluster cluster = LocalCluster.start(folder, 3, StableLeader::settings)) {
      KvNode leader = cluster.awaitLeader();
      WritesGuide guide = new WritesGuide(leader.kv());
      assertThat(guide.save("ann", "old")).isTrue();
      List<String> others = cluster.ids().stream().filter(id -> !id.equals(leader.id())).toList();
      others.forEach(cluster::stop);
      OutcomeUnknownException doubt = null;
      try {
        assertThat(guide.save("ann", "new")).as("if the leader has stepped down before").isFalse();
      } catch (OutcomeUnknownException e) {
        doubt = e;
      }
      others.forEach(cluster::start);
      cluster.stop(leader.id());
      assertThat(guide.save("ann", "at a closed node")).isFalse();

      ReplicatedKv kv = cluster.awaitKv();
      KvMap<String, String> emails = kv.map("emails/", Codec.utf8(), Codec.utf8());
      boolean isWritten = doubt != null && new WritesGuide(kv).wasCommitted(doubt);
      assertThat(emails.get("ann")).isEqualTo(isWritten ? "new" : "old");
    }
  }
}
