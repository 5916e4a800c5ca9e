// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.read;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.internal.group.raft.Voters;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.runtime.ManualClock;
import io.kvorum.raft.internal.runtime.OpenCalls;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class ProbesTest {

  private static final long LONG_NANOS = TimeUnit.MINUTES.toNanos(1);
  private static final PeerAnswer TERM = new PeerAnswer.Term(4, 700);

  private final ManualClock clock = new ManualClock();
  private final Scheduler scheduler = clock.scheduler();
  private final Map<String, CompletableFuture<PeerAnswer>> asked = new ConcurrentHashMap<>();
  private final Queue<String> order = new ConcurrentLinkedQueue<>();
  private final Round round = new Round(4, "a", new Voters(Set.of("a", "b", "c"), Set.of()));

  @AfterEach
  void close() {
    scheduler.close();
  }

  private void begin(Set<String> preferred, long roundNanos) {
    new Probes(
            round,
            preferred,
            (peer, probe) -> {
              order.add(peer);
              return asked.computeIfAbsent(peer, p -> new CompletableFuture<>());
            },
            scheduler,
            roundNanos)
        .begin(new OpenCalls<>(scheduler));
  }

  private CompletableFuture<PeerAnswer> answerOf(String peer) {
    return requireNonNull(asked.get(peer));
  }

  @Test
  void whoAnsweredBeforeIsEnough() {
    for (String preferred : Set.of("b", "c")) {
      asked.clear();
      Round own = new Round(4, "a", new Voters(Set.of("a", "b", "c"), Set.of()));
      Probes probes =
          new Probes(
              own,
              Set.of("a", preferred),
              (peer, probe) ->
                  asked.computeIfAbsent(peer, p -> CompletableFuture.completedFuture(TERM)),
              scheduler,
              LONG_NANOS);
      probes.begin(new OpenCalls<>(scheduler));
      assertThat(own.verdict())
          .isCompletedWithValue(new Round.Confirmation(4, 700, Set.of("a", preferred)));
      clock.advance(Duration.ofMillis(50)); // past the patience
      assertThat(asked).containsOnlyKeys(preferred);
    }
  }

  @Test
  void theOthersAreAskedWhenItIsSlow() {
    begin(Set.of("b"), LONG_NANOS);
    assertThat(order).containsExactly("b");
    clock.advance(Duration.ofMillis(5));
    assertThat(order).containsExactly("b", "c");
    answerOf("c").complete(TERM);
    assertThat(round.verdict())
        .succeedsWithin(Duration.ofNanos(LONG_NANOS))
        .isEqualTo(new Round.Confirmation(4, 700, Set.of("a", "c")));
  }

  @Test
  void theOthersAreAskedAtOnceWhenItFails() {
    scheduler.close(); // so that only the failure has the others asked
    begin(Set.of("c"), LONG_NANOS);
    answerOf("c").completeExceptionally(new IOException("gone"));
    assertThat(asked).containsOnlyKeys("b", "c");
    answerOf("b").complete(TERM);
    assertThat(round.verdict()).isCompleted();
  }

  @Test
  void aRoundThatNobodyAnswersFails() {
    begin(Set.of(), TimeUnit.MILLISECONDS.toNanos(20));
    clock.advance(Duration.ofMillis(24));
    assertThat(round.verdict()).isNotDone();
    clock.advance(Duration.ofMillis(1));
    assertThat(round.verdict()).isCompletedExceptionally();
    assertThat(asked).containsOnlyKeys("b", "c");
  }
}
