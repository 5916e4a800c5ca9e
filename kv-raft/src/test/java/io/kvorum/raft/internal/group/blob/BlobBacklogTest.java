// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.blob;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.fsm.wire.Blob;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** When a replica holds the blobs of its group. */
final class BlobBacklogTest {

  private static final Duration GRACE = Duration.ofNanos(10);
  private static final Blob A = new Blob("a".repeat(64), 1);
  private static final Blob B = new Blob("b".repeat(64), 1);

  private long applied = 5;
  private long now;
  private Set<String> others = Set.of("n2");
  private final BlobBacklog backlog = new BlobBacklog("n1", () -> applied, () -> others, () -> now);

  @Test
  void aPassCountsForWhatWasAppliedWhenItBegan() {
    assertThat(pass(A, B)).hasSize(2);
    applied = 9;
    backlog.settle(A, true);
    assertThat(backlog.isDone(5, GRACE)).isFalse();
    backlog.settle(B, true);
    assertThat(backlog.isDone(5, GRACE)).isTrue();
    assertThat(backlog.isDone(6, GRACE)).isFalse();
  }

  @Test
  void newPartsMayBeMissingForTheGraceHoweverManyPassesFail() {
    assertThat(pass()).isEmpty();
    assertThat(pass(A)).containsExactly(A);
    now = 9;
    assertThat(pass(A)).containsExactly(A);
    assertThat(backlog.isDone(5, GRACE)).isTrue();
    now = 10;
    assertThat(backlog.isDone(5, GRACE)).isFalse();
  }

  @Test
  void aLostPartIsNotWaitedForUntilTheMembersChange() {
    assertThat(pass(A)).containsExactly(A);
    backlog.settle(A, false);
    applied = 6;
    assertThat(pass(A, B)).containsExactly(B, A);
    backlog.settle(B, true);
    assertThat(backlog.isDone(6, GRACE)).isTrue();
    assertThat(backlog.lost()).isOne();
    applied = 7;
    others = Set.of("n2", "n3");
    assertThat(pass(A)).containsExactly(A);
    assertThat(backlog.isDone(7, GRACE)).isFalse();
  }

  private List<Blob> pass(Blob... missing) {
    return backlog.begin(() -> Set.of(missing));
  }
}
