// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.clock;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.internal.time.SkippedTime;
import io.kvorum.raft.internal.net.protocol.NodeProto.StatusProto;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.runtime.ManualClock;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

final class ClockQuestionsTest {

  private static final long HOUR = 3_600_000;

  /** n2 knows its clock, n3 is of a version that does not know the question, n4 is away. */
  private final Map<String, CompletableFuture<PeerAnswer>> answers =
      Map.of(
          "n2", CompletableFuture.completedFuture(new PeerAnswer.Clock(HOUR, 2)),
          "n3",
              CompletableFuture.completedFuture(
                  new PeerAnswer.Refused(StatusProto.Type.INVALID_ARGUMENT, "?")),
          "n4", CompletableFuture.failedFuture(new IOException("away")));

  @Test
  void asksAgainOnlyThoseThatHaveNotAnswered() {
    List<String> asked = new ArrayList<>();
    ManualClock time = new ManualClock();
    GroupClock clock = new GroupClock("n1", () -> HOUR, time::nanos, new SkippedTime());
    ClockQuestions questions =
        new ClockQuestions(
            clock,
            answers::keySet,
            (replica, question) -> {
              asked.add(replica);
              return Objects.requireNonNull(answers.get(replica));
            },
            time);
    questions.turn(true);
    assertThat(asked).containsExactlyInAnyOrder("n2", "n3", "n4");
    questions.turn(true);
    questions.turn(true);
    assertThat(asked.subList(3, asked.size())).containsExactly("n4", "n4");
    assertThat(clock.millis()).isEqualTo(HOUR);
  }
}
