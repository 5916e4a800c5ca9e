// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.StoreOptions;
import io.kvorum.raft.internal.node.resources.GroupSettings;
import io.kvorum.raft.internal.node.resources.NodeMemory;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class NodeMemoryTest {

  private static final long MIB = 1L << 20;
  private static final String FIVE =
      "n1=127.0.0.1:1,n2=127.0.0.1:2,n3=127.0.0.1:3,n4=127.0.0.1:4,n5=127.0.0.1:5";

  @TempDir Path dir;

  private GroupSettings settings(long budget) {
    NodeBuilder builder = new NodeBuilder();
    builder
        .dataDir(dir.resolve("data"))
        .peer("n1")
        .group(FIVE)
        .storeOptions(StoreOptions.defaults().withMemoryBudget(budget));
    return builder.settings();
  }

  @ParameterizedTest
  @ValueSource(longs = {320 * MIB, 512 * MIB, 512 * MIB + 7, 1024 * MIB, 1L << 40})
  void partsSumToTheBudget(long budget) {
    NodeMemory memory = NodeMemory.of(settings(budget));
    assertThat(
            memory.inFlight()
                + memory.logBuffer()
                + memory.appendBuffers()
                + memory.segmentCache()
                + memory.local()
                + memory.store())
        .isEqualTo(budget);
    assertThat(memory.inFlight()).isEqualTo(64 * MIB);
    assertThat(memory.segmentCache()).isBetween(8 * MIB, 32 * MIB);
    assertThat(memory.store()).isGreaterThanOrEqualTo(56 * MIB);
  }

  @Test
  void aBudgetTooSmallForTheLimitsIsRefusedBeforeAnythingIsMade() {
    GroupSettings settings = settings(200 * MIB);
    assertThatThrownBy(() -> new KvNode(settings))
        .isInstanceOf(InvalidArgumentException.class)
        .hasMessageContaining("memoryBudget is 209715200, but at least ")
        .hasMessageContaining("maxInFlight 67108864 bytes")
        .hasMessageContaining("maxValueBytes 16777216 and 5 members");
    assertThat(dir).isEmptyDirectory();
  }

  @ParameterizedTest
  @ValueSource(longs = {Long.MAX_VALUE, Long.MAX_VALUE - 100 * MIB, Long.MAX_VALUE / 32 * 31})
  void aLimitThatNoBudgetCanHoldIsRefusedAsSuch(long bytes) {
    assertThatThrownBy(KvNode.builder().dataDir(dir).maxInFlight(1, bytes)::start)
        .isInstanceOf(InvalidArgumentException.class)
        .hasMessage(
            "maxInFlight is %d bytes, which no memoryBudget can hold; lower maxInFlight", bytes);
  }

  @Test
  void theBudgetThatARefusalNamesIsTheLeastThatWorks() {
    String refusal = catchThrowable(() -> NodeMemory.of(settings(120 * MIB))).getMessage();
    long named = Long.parseLong(String.valueOf(refusal).replaceAll(".* at least (\\d+) .*", "$1"));

    assertThat(NodeMemory.of(settings(named)).store()).isPositive();
    assertThatThrownBy(() -> NodeMemory.of(settings(named - 1)))
        .isInstanceOf(InvalidArgumentException.class);
  }
}
