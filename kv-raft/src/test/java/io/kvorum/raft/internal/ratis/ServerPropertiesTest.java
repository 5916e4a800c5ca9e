// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.ratis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.util.concurrent.TimeUnit;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.server.RaftServerConfigKeys.Rpc;
import org.apache.ratis.util.TimeDuration;
import org.junit.jupiter.api.Test;

class ServerPropertiesTest {

  private static TimeDuration millis(int count) {
    return TimeDuration.valueOf(count, TimeUnit.MILLISECONDS);
  }

  @Test
  void aFirstElectionThatDragsOnGetsTheUsualTimeouts() {
    RaftProperties first = new RaftProperties();
    Rpc.setTimeoutMin(first, millis(40));
    Rpc.setTimeoutMax(first, millis(80));
    Rpc.setFirstElectionTimeoutMin(first, millis(10));
    Rpc.setFirstElectionTimeoutMax(first, millis(20));
    ServerProperties properties = new ServerProperties(first, () -> false);

    await()
        .pollInSameThread()
        .until(() -> Rpc.firstElectionTimeoutMin(properties).equals(millis(40)));
    properties.adding(null); // a new group between the two reads
    assertThat(Rpc.firstElectionTimeoutMax(properties)).isEqualTo(millis(80));
  }
}
