// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.Commit;
import io.kvorum.api.KvException;
import io.kvorum.api.LogPosition;
import io.kvorum.api.OutcomeUnknownException;
import io.kvorum.api.RequestId;
import io.kvorum.api.UnavailableException;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** A call that goes on after the write that decides it, and whose caller gives up. */
final class SubmittedTest {

  private final KvException unknown =
      new OutcomeUnknownException("given up", new RequestId(1, 1), null);

  private final CompletableFuture<Commit> rest = new CompletableFuture<>();
  private final CompletableFuture<Boolean> inDoubt = new CompletableFuture<>();

  private CompletableFuture<Commit> givenUpWith(KvException end) {
    GroupWrites.Submitted call =
        new GroupWrites.Submitted(
                Scheduler.SYSTEM.deadline(Duration.ofHours(1)), (why, cause) -> end, rest)
            .keepingOutcome(inDoubt);
    assertThat(call.giveUp().because("interrupted", null)).isSameAs(end);
    return call.commit();
  }

  @Test
  void inDoubtItEndsAtOnceAndKeepsItsOutcome() {
    assertThat(givenUpWith(unknown)).isCompletedExceptionally();
    assertThat(inDoubt).isCompletedWithValue(true);
    assertThat(rest).isNotDone();
  }

  @Test
  void onceItHasEndedItsCommitStands() {
    Commit commit = new Commit(7, new LogPosition(1, 2));
    rest.complete(commit);

    assertThat(givenUpWith(unknown)).isCompletedWithValue(commit);
    assertThat(inDoubt).isCompletedWithValue(false);
  }

  @Test
  void afterARefusalItKeepsNoOutcome() {
    KvException refusal = new UnavailableException("nothing was written", null);
    var _ = givenUpWith(refusal);
    rest.completeExceptionally(refusal);

    assertThat(inDoubt).isCompletedWithValue(false);
  }
}
