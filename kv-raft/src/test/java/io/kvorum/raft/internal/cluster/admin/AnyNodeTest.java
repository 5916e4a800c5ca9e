// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.UnavailableException;
import io.kvorum.raft.internal.net.protocol.NodeProto.ResultProto;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.rpc.Peers;
import io.kvorum.raft.internal.runtime.Ticker;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

final class AnyNodeTest {

  private final Peers links =
      (peer, request) ->
          peer.equals("paused")
              ? new CompletableFuture<>()
              : CompletableFuture.completedFuture(
                  new PeerAnswer.Result(ResultProto.newBuilder().addProblems(peer).build()));

  @Test
  void aPausedNodeDoesNotTakeAllTheTime() {
    AnyNode nodes = new AnyNode(List.of("paused", "n2", "n3"), List::of);

    assertThat(
            nodes
                .diagnose(links, Ticker.SYSTEM.deadline(Duration.ofSeconds(8)))
                .diagnosis()
                .problems())
        .containsExactly("n2");
  }

  @Test
  void theLastNodeIsNamedAtTheDeadline() {
    AnyNode nodes = new AnyNode(List.of("paused"), List::of);

    assertThatThrownBy(() -> nodes.diagnose(links, Ticker.SYSTEM.deadline(Duration.ofMillis(500))))
        .isInstanceOf(UnavailableException.class)
        .hasMessageContaining("paused");
  }
}
