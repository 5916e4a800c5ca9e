// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.remote;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.KvException;
import io.kvorum.api.ReadTimestampCompactedException;
import io.kvorum.api.StoreCorruptException;
import io.kvorum.api.UnavailableException;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.raft.internal.tool.Parts;
import io.kvorum.rules.ShortTimeout;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Three members, of which n1 leads, and what each of them says to a question. */
@Timeout(30)
final class FailoverTest {

  private static final Duration PATIENCE = Duration.ofSeconds(20);

  private static final ByteString NUMBER = Problem.none().number(7).message();

  private final Scheduler scheduler = new Scheduler("n4");
  private final Map<String, ByteString> says = new ConcurrentHashMap<>(); // nothing: no answer
  private final Failover members = ThreeMembers.that(this::answer, scheduler);

  @AfterEach
  void close() {
    scheduler.close();
  }

  private CompletableFuture<ByteString> answer(String member, ByteString question) {
    ByteString answer = says.get(member);
    return answer == null ? new CompletableFuture<>() : CompletableFuture.completedFuture(answer);
  }

  private long ask(Duration timeout) {
    return members.ask(
        Question.TIME.begin().number(0), Deadline.after(timeout), Parts.Reader::number);
  }

  @Test
  void anotherMemberIsAskedWhenOneCannotAnswer() {
    for (RuntimeException trouble :
        List.of(
            new UnavailableException("behind", null),
            new StoreCorruptException("a damaged block", null),
            new KvException("nobody expected this"))) {
      says.put("n1", Problem.answer(trouble, 0));
      says.put("n2", Problem.answer(trouble, 0));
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
    says.put("n1", Problem.answer(new ReadTimestampCompactedException(1, 2), 1));
    says.put("n2", NUMBER);
    says.put("n3", NUMBER);
    assertThatThrownBy(() -> ask(PATIENCE))
        .isInstanceOf(ReadTimestampCompactedException.class)
        .hasMessage("read timestamp 1 was compacted; the oldest that can be read is 2");
  }

  @Test
  void theDeadlineNamesTheLastTrouble() {
    for (String member : List.of("n1", "n2", "n3")) {
      says.put(member, Problem.answer(new StoreCorruptException("a damaged block", null), 0));
    }
    assertThat(ShortTimeout.failure(this::ask, "a damaged block"))
        .isInstanceOf(UnavailableException.class)
        .hasMessageContaining("a damaged block")
        .hasCauseInstanceOf(StoreCorruptException.class);
  }

  @Test
  void aGroupThatIsSilentEndsTheQuestionAtItsDeadline() {
    assertThat(ShortTimeout.failure(this::ask, "no answer"))
        .isInstanceOf(UnavailableException.class)
        .hasMessageContaining("no answer");
  }
}
