// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.remote;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.GroupMember;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.runtime.ManualClock;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** A client that was given a forwarded port, behind which the leader n1 listens. */
class ContactTest {

  private static final String PORT = "localhost:1";
  private static final GroupMember N1 =
      new GroupMember(
          "n1",
          "inside:1",
          GroupMember.Role.VOTER,
          true,
          true,
          OptionalLong.empty(),
          Optional.empty());

  private final LeaderCache cache =
      new LeaderCache(
          new UUID(0, 0),
          (node, request) ->
              CompletableFuture.completedFuture(
                  new PeerAnswer.Members(
                      new UUID(0, 0), "n1", 5, new TreeMap<>(Map.of("n1", N1)), "")),
          () -> Set.of(PORT),
          PORT,
          new ManualClock());

  @Test
  void itComesBackToThePortWhenTheLeaderIsOutOfReach() {
    assertThat(cache.leader()).contains(PORT);

    cache.doubt(PORT);
    assertThat(cache.leader()).contains("n1");

    cache.doubt("n1");
    assertThat(cache.leader()).contains(PORT);
  }
}
