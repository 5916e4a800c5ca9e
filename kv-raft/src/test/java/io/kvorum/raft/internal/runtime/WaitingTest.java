// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.OutcomeUnknownException;
import io.kvorum.api.RequestId;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class WaitingTest {

  private final CompletableFuture<String> write = new CompletableFuture<>();
  private final OutcomeUnknownException unknown =
      new OutcomeUnknownException("given up", new RequestId(1, 1), null);

  @AfterEach
  void theFlagStaysSet() {
    assertThat(Thread.interrupted()).isTrue();
  }

  private String interruptedWait(Runnable whenGivenUp) {
    Thread.currentThread().interrupt();
    return Waiting.until(
        Ticker.SYSTEM.deadline(Duration.ofHours(1)),
        write,
        (why, cause) -> {
          whenGivenUp.run();
          return unknown;
        });
  }

  @Test
  void aWriteThatIsAnsweredWhileItsCallerGivesUpReturnsTheAnswer() {
    assertThat(interruptedWait(() -> write.complete("committed"))).isEqualTo("committed");
  }

  @Test
  void aWriteThatIsGivenUpFirstStaysInDoubt() {
    assertThatThrownBy(() -> interruptedWait(() -> write.completeExceptionally(unknown)))
        .isSameAs(unknown);
  }
}
