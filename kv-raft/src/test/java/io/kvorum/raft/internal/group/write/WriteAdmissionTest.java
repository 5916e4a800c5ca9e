// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.write;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.OverloadedException;
import io.kvorum.raft.observe.NodeStatistics;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class WriteAdmissionTest {

  private final WriteBudget node = new WriteBudget(64, 3_200);
  private final WriteAdmission stuck = new WriteAdmission(node.inFlight);
  private final WriteAdmission healthy = new WriteAdmission(node.inFlight);

  @Test
  void theGroupsShareTheBytesAndEachKeepsALittle() {
    Runnable leave = stuck.enter(3_200);
    healthy.enter(60);

    assertThatThrownBy(() -> healthy.enter(41)).isInstanceOf(OverloadedException.class);
    healthy.enter(40);

    leave.run();
    healthy.enter(3_100);
    assertThat(healthy.now()).isEqualTo(new NodeStatistics.InFlight(3, 64, 3_200, 3_200));
  }

  @Test
  void theGroupsShareTheRequestsAndEachKeepsAFew() {
    IntStream.range(0, 64).forEach(i -> stuck.enter(1));
    assertThatThrownBy(() -> stuck.enter(1)).isInstanceOf(OverloadedException.class);

    healthy.enter(1);
    healthy.enter(1);
    assertThatThrownBy(() -> healthy.enter(1)).isInstanceOf(OverloadedException.class);
  }

  @Test
  void aGroupTakesOneRequestOfAnySize() {
    stuck.enter(5_000);
    healthy.enter(5_000);

    assertThatThrownBy(() -> healthy.enter(1)).hasMessageContaining("2 writes of 10000 bytes");
  }
}
