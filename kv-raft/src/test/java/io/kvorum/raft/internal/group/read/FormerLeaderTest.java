// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.read;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.internal.group.raft.RaftGroup;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.rpc.ScriptedNetwork;
import io.kvorum.raft.internal.runtime.ManualClock;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** A read at the follower c, whose leader a has fallen silent. No time passes. */
class FormerLeaderTest {

  private final ManualClock clock = new ManualClock();
  private final Scheduler scheduler = clock.scheduler();
  private final CompletableFuture<PeerAnswer> answerOfA = new CompletableFuture<>();
  private Optional<String> leader = Optional.of("a");
  private final ReadIndexes reads =
      new ReadIndexes(
          follower(),
          new ScriptedNetwork(
                  clock,
                  (peer, question) ->
                      peer.equals("a")
                          ? answerOfA
                          : CompletableFuture.completedFuture(new PeerAnswer.Index(9, 1)))
              .links("c", List.of("a", "b")),
          scheduler,
          asker -> OptionalLong.empty());
  private final CompletableFuture<ReadIndex> index =
      reads.find(scheduler.deadline(Duration.ofSeconds(10)), true, false);

  @Test
  void theQuestionGoesToTheNewLeaderAtOnce() {
    hearOf(Optional.of("b"));

    assertThat(index).isCompletedWithValue(new ReadIndex(1, 9));
  }

  @Test
  void theQuestionStaysWhileNoOtherLeaderIsKnown() {
    hearOf(Optional.empty());
    answerOfA.complete(new PeerAnswer.Index(7, 1));

    assertThat(index).isCompletedWithValue(new ReadIndex(1, 7));
  }

  private void hearOf(Optional<String> next) {
    assertThat(index).isNotDone();
    leader = next;
    scheduler.leaderSignal().announce();
    reads.followLeader();
    clock.advance(Duration.ZERO);
  }

  private RaftGroup follower() {
    return (RaftGroup)
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {RaftGroup.class},
            (proxy, method, arguments) ->
                switch (method.getName()) {
                  case "self" -> "c";
                  case "leader" -> leader;
                  case "isElected" -> false;
                  case "electionMinMillis", "electionMaxMillis" -> 1_000;
                  default -> throw new UnsupportedOperationException(method.getName());
                });
  }
}
