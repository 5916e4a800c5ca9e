// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.maintenance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.ReadTimestampCompactedException;
import io.kvorum.raft.internal.net.protocol.NodeProto.HoldProto;
import io.kvorum.raft.internal.runtime.ManualClock;
import io.kvorum.raft.observe.NodeStatistics;
import java.time.Duration;
import org.junit.jupiter.api.Test;

final class SnapshotHoldsTest {

  private static final long WATERMARK = 10;

  /* One hold stands for all snapshots of a process, and the others still need it. */
  @Test
  void aRenewalForACollectedStateLeavesTheEarlierOneStanding() {
    SnapshotHolds holds =
        new SnapshotHolds(
            Duration.ofMinutes(1), () -> WATERMARK, () -> false, new ManualClock().scheduler());
    HoldProto.Builder renewal = HoldProto.newBuilder().setId(1).setOpenMillis(1);
    holds.note(renewal.setTimestamp(WATERMARK).build());

    assertThatThrownBy(() -> holds.note(renewal.setTimestamp(WATERMARK - 1).build()))
        .isInstanceOf(ReadTimestampCompactedException.class);
    assertThat(holds.oldest().map(NodeStatistics.Snapshot::timestamp)).contains(WATERMARK);

    holds.note(renewal.setEnds(true).build());
    assertThat(holds.oldest()).isEmpty();
  }
}
