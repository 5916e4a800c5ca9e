// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.txn;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.Commit;
import io.kvorum.api.ConflictKind;
import io.kvorum.api.KeyLockedException;
import io.kvorum.api.LogPosition;
import io.kvorum.api.OutcomeUnknownException;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.WriteConflictException;
import io.kvorum.api.internal.call.Backoff;
import io.kvorum.raft.internal.client.group.GroupWrites;
import io.kvorum.raft.internal.client.group.LockRetries;
import io.kvorum.raft.internal.group.health.Counts;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.ManualClock;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** The retries of writes and transactions, on a manual clock. */
class RetriesTest {

  private static final byte[] KEY = {1};
  private static final Commit COMMIT = new Commit(7, new LogPosition(1, 2));

  private final ManualClock clock = new ManualClock();
  private final Scheduler scheduler = clock.scheduler();
  private final Deadline deadline = scheduler.deadline(Duration.ofSeconds(10));
  private final AtomicInteger attempts = new AtomicInteger();
  private CompletableFuture<Commit> outcome =
      CompletableFuture.failedFuture(new KeyLockedException(KEY));

  private GroupWrites.Submitted write() {
    return new LockRetries(
            until -> {
              attempts.incrementAndGet();
              return new GroupWrites.Submitted(until, OutcomeUnknownException::new, outcome);
            },
            deadline,
            scheduler,
            new Counts())
        .submit();
  }

  @Test
  void aWriteIsSentAgainUntilItsKeyIsFree() {
    CompletableFuture<Commit> commit = write().commit();
    clock.advance(Duration.ofSeconds(5));
    assertThat(commit).isNotDone();
    assertThat(attempts.get()).isBetween(100, 210);

    outcome = CompletableFuture.completedFuture(COMMIT);
    clock.advance(Duration.ofMillis(50));

    assertThat(commit).isCompletedWithValue(COMMIT);
  }

  @Test
  void aKeyThatStaysLockedEndsTheWriteByItsDeadline() {
    CompletableFuture<Commit> commit = write().commit();

    clock.advance(Duration.ofSeconds(10));

    assertThat(commit).isDone();
    assertThatThrownBy(commit::join).hasCauseInstanceOf(KeyLockedException.class);
  }

  @Test
  void aWriteWhoseNodeClosesBetweenTwoAttemptsEndsAsRefused() {
    CompletableFuture<Commit> commit = write().commit();

    scheduler.close();
    clock.advance(Duration.ofSeconds(13));

    assertThatThrownBy(() -> commit.getNow(COMMIT)).hasCauseInstanceOf(UnavailableException.class);
  }

  @Test
  void aWriteThatWasGivenUpBetweenTwoAttemptsIsNeverSentAgain() {
    GroupWrites.Submitted write = write();

    assertThat(write.giveUp().because("interrupted", null))
        .isInstanceOf(UnavailableException.class);
    clock.advance(Duration.ofSeconds(10));

    assertThat(attempts).hasValue(1);
  }

  @Test
  void aTransactionRunsAgainUntilItsDeadlineAndThenTellsTheConflict() {
    ConflictRetries retries = new ConflictRetries(deadline, new Counts(), scheduler);
    WriteConflictException conflict = new WriteConflictException(ConflictKind.READ, KEY);

    assertThatThrownBy(
            () -> {
              while (attempts.incrementAndGet() < 1_000) {
                clock.advance(
                    Duration.ofNanos(retries.pauseAfter(conflict, Backoff.ofMillis(1, 64))));
              }
            })
        .isSameAs(conflict);

    assertThat(deadline.remainingMillis()).isBetween(1L, 64L);
    clock.advance(Duration.ofMillis(64));
    assertThat(retries.atDeadline(new UnavailableException("too late", null))).isSameAs(conflict);
  }
}
