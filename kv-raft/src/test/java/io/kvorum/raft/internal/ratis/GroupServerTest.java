// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import org.apache.ratis.proto.RaftProtos.FollowerInfoProto;
import org.apache.ratis.proto.RaftProtos.RoleInfoProto;
import org.apache.ratis.proto.RaftProtos.ServerRpcProto;
import org.junit.jupiter.api.Test;

class GroupServerTest {

  @Test
  void aReplicaPromisesTheLeaderWhatIsLeftOfItsPatience() {
    assertThat(GroupServer.supportMillis(silentFor(100), 600)).isEqualTo(499);
    assertThat(GroupServer.supportMillis(silentFor(700), 600)).isZero();
  }

  /* As long as Ratis changes a follower into a candidate it says 0 ms. */
  @Test
  void aReplicaThatMayBeStandingForElectionPromisesNothing() {
    assertThat(GroupServer.supportMillis(silentFor(0), 600)).isZero();
    assertThat(GroupServer.supportMillis(RoleInfoProto.getDefaultInstance(), 600)).isZero();
  }

  private static RoleInfoProto silentFor(long millis) {
    return RoleInfoProto.newBuilder()
        .setFollowerInfo(
            FollowerInfoProto.newBuilder()
                .setLeaderInfo(ServerRpcProto.newBuilder().setLastRpcElapsedTimeMs(millis)))
        .build();
  }
}
