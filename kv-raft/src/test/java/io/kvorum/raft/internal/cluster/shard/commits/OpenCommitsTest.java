// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster.shard.commits;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.UnavailableException;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class OpenCommitsTest {

  private final OpenCommits commits = new OpenCommits();

  @Test
  void aCloseWaitsForACommitAndForTheStepsThatOutlastIt() {
    CompletableFuture<Boolean> decided = new CompletableFuture<>();
    CompletableFuture<Boolean> told = new CompletableFuture<>();
    var _ = commits.begin(() -> decided.thenRun(() -> commits.add(told)));

    CompletableFuture<?> finished = commits.close();
    decided.complete(true);
    assertThat(finished).isNotDone();

    told.completeExceptionally(new UnavailableException("the group is away", null));
    assertThat(finished).isCompleted();
  }

  @Test
  void noCommitBeginsAfterTheClose() {
    assertThat(commits.close()).isCompleted();

    assertThatThrownBy(() -> commits.begin(() -> CompletableFuture.completedFuture(1)).join())
        .hasCauseInstanceOf(UnavailableException.class);
  }
}
