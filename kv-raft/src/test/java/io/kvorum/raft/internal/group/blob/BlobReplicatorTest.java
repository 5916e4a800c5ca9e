// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.blob;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.OverloadedException;
import io.kvorum.api.UnavailableException;
import io.kvorum.raft.internal.group.blob.BlobReplicator.Held;
import io.kvorum.raft.internal.group.raft.Voters;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.ManualClock;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A blob counts when a majority of the voters holds it, and not before. */
@Timeout(60)
final class BlobReplicatorTest {

  private static final Duration SOON = Duration.ofMillis(300);

  @TempDir Path folder;
  @AutoClose private TestNodes nodes;
  private BlobReplicator spread;
  private volatile Voters voters = new Voters(Set.of("a", "b", "c"), Set.of());

  @BeforeEach
  void open() {
    nodes = new TestNodes(folder, "a", "b", "c", "d");
    spread = new BlobReplicator("a", nodes.node("a"), () -> voters, nodes::ask, TreeMap::new);
  }

  @Test
  void allVotersGetAPartAndNobodyElse() {
    Held held = store(1, Duration.ofSeconds(20));
    for (String id : Set.of("a", "b", "c")) {
      await().until(() -> nodes.node(id).store().read(held.blob()) != null);
    }
    assertThat(nodes.node("d").store().has(held.blob())).isFalse();
    assertThat(spread.counts(held)).isTrue();
  }

  @Test
  void oneVoterOfThreeMayBeGoneAndTwoMayNot() {
    nodes.gone.add("b");
    assertThat(store(1, Duration.ofSeconds(20)).holders()).containsExactlyInAnyOrder("a", "c");
    nodes.gone.add("c");
    assertThatThrownBy(() -> store(2, Duration.ofSeconds(20)))
        .isInstanceOf(UnavailableException.class)
        .hasMessageContaining("stored only on [a] and not on a majority")
        .hasMessageContaining("b=connection refused");
  }

  /** A learner that writes holds the blob, and is none of the two. */
  @Test
  void aLearnerDoesNotCount() {
    voters = new Voters(Set.of("b", "c", "d"), Set.of());
    nodes.gone.addAll(Set.of("c", "d"));
    assertThatThrownBy(() -> store(1, Duration.ofSeconds(20)))
        .isInstanceOf(UnavailableException.class);
    nodes.gone.remove("d");
    assertThat(store(1, Duration.ofSeconds(20)).holders()).containsExactlyInAnyOrder("a", "b", "d");
  }

  @Test
  void whatTheVotersOfBeforeHoldIsStoredAgain() {
    nodes.gone.add("c");
    Held held = store(1, Duration.ofSeconds(20));
    voters = new Voters(Set.of("a", "c", "d"), Set.of("a", "b", "c"));
    assertThat(spread.counts(held)).isFalse();
    spread.store(held, Scheduler.SYSTEM.deadline(Duration.ofSeconds(20)));
    assertThat(spread.counts(held)).isTrue();
    assertThat(held.holders()).containsExactlyInAnyOrder("a", "b", "d");
  }

  /** It gets two blobs, which stay in memory; the others get all. */
  @Test
  void aSilentVoterHoldsNobodyUp() {
    nodes.silent.put("b", 0);
    for (int i = 0; i < 10; i++) {
      assertThat(store(i, Duration.ofSeconds(20)).holders()).containsExactlyInAnyOrder("a", "c");
    }
    assertThat(nodes.silent).containsEntry("b", 2);
  }

  @Test
  void aWriteThatFindsNoRoomIsRefusedAndTheRoomIsFreeAgainAfterwards() {
    BlobBudget budget = nodes.node("a").budget();
    BlobBudget.Share[] shares = new BlobBudget.Share[TestNodes.BUDGET];
    for (int i = 0; i < shares.length; i++) {
      shares[i] = budget.take(Scheduler.SYSTEM.deadline(SOON));
    }
    assertThatThrownBy(() -> store(1, SOON)).isInstanceOf(OverloadedException.class);
    shares[0].use();
    shares[0].release();
    assertThatThrownBy(() -> store(1, SOON)).isInstanceOf(OverloadedException.class);
    shares[0].release();
    for (int i = 0; i < 2 * TestNodes.BUDGET; i++) {
      assertThat(spread.counts(store(i, Duration.ofSeconds(20)))).isTrue();
    }
  }

  private Held store(int seed, Duration timeout) {
    Deadline deadline = new ManualClock().scheduler().deadline(timeout);
    BlobBudget.Share share = nodes.node("a").budget().take(deadline);
    try {
      return spread.store(TestNodes.content(seed), share, deadline);
    } finally {
      share.release();
    }
  }
}
