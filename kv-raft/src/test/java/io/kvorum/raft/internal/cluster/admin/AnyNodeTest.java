// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.UnavailableException;
import io.kvorum.raft.internal.net.protocol.NodeProto.ResultProto;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.rpc.Peers;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.ManualClock;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
final class AnyNodeTest {

  private static final Duration TIMEOUT = Duration.ofSeconds(8);

  private final Peers links =
      (peer, request) ->
          peer.equals("paused")
              ? new CompletableFuture<>()
              : CompletableFuture.completedFuture(
                  new PeerAnswer.Result(ResultProto.newBuilder().addProblems(peer).build()));

  private final ManualClock clock = new ManualClock();

  @Test
  void aPausedNodeDoesNotTakeAllTheTime() throws Exception {
    Future<List<String>> problems = waitingDiagnosis("paused", "n2", "n3");

    clock.advance(TIMEOUT.dividedBy(4));
    assertThat(problems.get()).containsExactly("n2");
  }

  @Test
  void theLastNodeIsNamedAtTheDeadline() {
    Future<List<String>> problems = waitingDiagnosis("paused");

    clock.advance(TIMEOUT);
    assertThatThrownBy(problems::get)
        .cause()
        .isInstanceOf(UnavailableException.class)
        .hasMessageContaining("paused");
  }

  /** Returns once the call waits for its first node. */
  private Future<List<String>> waitingDiagnosis(String... addresses) {
    AnyNode nodes = new AnyNode(List.of(addresses), List::of);
    Deadline deadline = clock.deadline(TIMEOUT);
    FutureTask<List<String>> call =
        new FutureTask<>(() -> nodes.diagnose(links, deadline).diagnosis().problems());
    Thread caller = new Thread(call);
    caller.start();
    await().until(() -> caller.getState() == Thread.State.WAITING);
    return call;
  }
}
