// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.write;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.KvException;
import io.kvorum.api.LogPosition;
import io.kvorum.api.OverloadedException;
import io.kvorum.api.UnavailableException;
import io.kvorum.fsm.wire.Reply;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

final class DelayedWriteTest {

  private final CompletableFuture<Void> condition = new CompletableFuture<>();
  private final CompletableFuture<Reply> reply = new CompletableFuture<>();
  private int submitted;

  private final DelayedWrite write = new DelayedWrite(condition, this::submit);

  private PendingWrite submit() {
    submitted++;
    return new PendingWrite() {
      @Override
      public CompletableFuture<Reply> reply() {
        return reply;
      }

      @Override
      public KvException giveUp(String why, @Nullable Throwable cause) {
        return new KvException("in doubt");
      }
    };
  }

  @Test
  void isSubmittedWhenTheConditionIsTrue() {
    assertThat(submitted).isZero();
    condition.complete(null);
    assertThat(submitted).isOne();
    assertThat(write.giveUp("late", null)).hasMessage("in doubt");
    Reply answer = new Reply(new LogPosition(1, 1), false, List.of());
    reply.complete(answer);
    assertThat(write.reply()).isCompletedWithValue(answer);
  }

  @Test
  void isNeverSubmittedOnceItWasGivenUp() {
    assertThat(write.giveUp("late", null)).isInstanceOf(UnavailableException.class);
    condition.complete(null);
    assertThat(submitted).isZero();
    assertThatThrownBy(write.reply()::join).hasCauseInstanceOf(UnavailableException.class);
  }

  @Test
  void endsWithTheRefusalOfTheConditionOrOfTheSubmission() {
    condition.completeExceptionally(new OverloadedException("full", Duration.ZERO));
    assertThatThrownBy(write.reply()::join).hasCauseInstanceOf(OverloadedException.class);
    DelayedWrite refused =
        new DelayedWrite(
            CompletableFuture.completedFuture(null),
            () -> {
              throw new OverloadedException("full", Duration.ZERO);
            });
    assertThatThrownBy(refused.reply()::join).hasCauseInstanceOf(OverloadedException.class);
  }
}
