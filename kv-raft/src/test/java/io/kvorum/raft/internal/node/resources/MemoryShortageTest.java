// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.resources;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.InstanceOfAssertFactories.STRING;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.kvorum.api.StoreOptions;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.internal.node.NodeLifecycle;
import io.kvorum.store.MemoryBudget;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.LoggerFactory;

final class MemoryShortageTest {

  @Test
  void theDefaultsDoNotFitHalfAGib() {
    assertThat(NodeMemory.shortage(512, 128, 320))
        .get(STRING)
        .contains("has 512 MiB", "need 784 MiB", "heap of 128 MiB", "memoryBudget of 320 MiB");
    assertThat(NodeMemory.shortage(783, 128, 320)).isPresent();
  }

  @ParameterizedTest
  @CsvSource({
    "784, 128, 320", // just enough
    "512, 112, 112", // the manual's settings
    "1024, 256, 320", // the defaults
    "8192, 2048, 1024",
    "2048, 717, 512" // the Kubernetes sample
  })
  void aContainerThatFollowsTheManualGetsNoWarning(long container, long heap, long budget) {
    assertThat(NodeMemory.shortage(container, heap, budget)).isEmpty();
  }

  @Test
  void aNodeSaysItOnceAndStarts(@TempDir Path dir) {
    long machine = MemoryBudget.machineBytes();
    Logger log = (Logger) LoggerFactory.getLogger(NodeLifecycle.class);
    ListAppender<ILoggingEvent> lines = new ListAppender<>();
    lines.start();
    log.addAppender(lines);
    try {
      StoreOptions all = StoreOptions.defaults().withMemoryBudget(machine);
      KvNode.builder().dataDir(dir).storeOptions(all).start().close();
    } finally {
      log.detachAppender(lines);
    }
    assertThat(lines.list)
        .extracting(ILoggingEvent::getFormattedMessage)
        .filteredOn(line -> line.contains("memoryBudget"))
        .singleElement(STRING)
        .contains("has " + (machine >> 20) + " MiB", "memoryBudget of " + (machine >> 20) + " MiB");
  }
}
