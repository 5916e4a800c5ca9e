// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.remote;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.KvException;
import io.kvorum.api.ReadTimestampCompactedException;
import io.kvorum.api.StoreCorruptException;
import io.kvorum.api.UnavailableException;
import io.kvorum.raft.internal.net.protocol.NodeProto.CallProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.ResultProto;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.Protos;
import io.kvorum.raft.internal.runtime.ManualClock;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.raft.internal.runtime.Waiting;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Three members, of which n1 leads, and what each of them says to a question. */
@Timeout(30)
final class FailoverTest {

  private static final Duration PATIENCE = Duration.ofSeconds(20);

  private static final PeerAnswer NUMBER =
      new PeerAnswer.Result(ResultProto.newBuilder().setTimestamp(7).build());

  private final ManualClock clock = new ManualClock();
  private final Scheduler scheduler = clock.scheduler();
  private final Map<String, PeerAnswer> says = new ConcurrentHashMap<>(); // nothing: no answer
  private final Failover members = ThreeMembers.that(this::answer, scheduler);

  private CompletableFuture<PeerAnswer> answer(String member, CallProto call) {
    PeerAnswer answer = says.get(member);
    return answer == null ? new CompletableFuture<>() : CompletableFuture.completedFuture(answer);
  }

  /* The call must have ended when its timeout has passed. */
  private long ask(Duration timeout) {
    CompletableFuture<Failover.Answered> asked =
        members.read(CallProto.Builder::setTime, Protos.applied(0), scheduler.deadline(timeout));
    clock.advance(timeout);
    assertThat(asked).isDone();
    return Waiting.until(Scheduler.SYSTEM.passed(), asked, KvException::new)
        .result()
        .getTimestamp();
  }

  @Test
  void anotherMemberIsAskedWhenOneCannotAnswer() {
    for (RuntimeException trouble :
        List.of(
            new UnavailableException("behind", null),
            new StoreCorruptException("a damaged block", null),
            new KvException("nobody expected this"))) {
      says.put("n1", PeerAnswer.Refused.of(trouble));
      says.put("n2", PeerAnswer.Refused.of(trouble));
      says.put("n3", NUMBER);
      assertThat(ask(PATIENCE)).as(trouble.toString()).isEqualTo(7);
    }
  }

  @Test
  void anotherMemberIsAskedWhenOneIsSilent() {
    says.put("n3", NUMBER);
    assertThat(ask(PATIENCE)).isEqualTo(7);
  }

  @Test
  void whatIsSaidOfTheQuestionIsTheLastWord() {
    says.put("n1", PeerAnswer.Refused.of(new ReadTimestampCompactedException(1, 2)));
    says.put("n2", NUMBER);
    says.put("n3", NUMBER);
    assertThatThrownBy(() -> ask(PATIENCE))
        .isInstanceOf(ReadTimestampCompactedException.class)
        .hasMessage("read timestamp 1 was compacted; the oldest that can be read is 2");
  }

  @Test
  void theDeadlineNamesTheLastTrouble() {
    for (String member : List.of("n1", "n2", "n3")) {
      says.put(member, PeerAnswer.Refused.of(new StoreCorruptException("a damaged block", null)));
    }
    assertThatThrownBy(() -> ask(PATIENCE))
        .isInstanceOf(UnavailableException.class)
        .hasMessageContaining("a damaged block")
        .hasCauseInstanceOf(StoreCorruptException.class);
  }

  @Test
  void aGroupThatIsSilentEndsTheQuestionAtItsDeadline() {
    assertThatThrownBy(() -> ask(PATIENCE))
        .isInstanceOf(UnavailableException.class)
        .hasMessageContaining("no answer");
  }
}
