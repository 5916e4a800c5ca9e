// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.contract;

import io.kvorum.api.StoreOptions;
import io.kvorum.raft.KvNode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;

/** On a real node. The seeds of the simulation try followers, clients and sharded stores. */
final class RefusalsTest {

  @TempDir static Path folder;
  private static KvNode node;

  @BeforeAll
  static void start() {
    node = KvNode.open(folder.resolve("node"));
  }

  @AfterAll
  static void stop() {
    node.close();
  }

  @TestFactory
  Stream<DynamicTest> ofTheStore() {
    return Refusals.promises().stream()
        .map(promise ->
            DynamicTest.dynamicTest(
                promise.words(), () -> promise.check(List.of(node.kv()), promise.words() + "/")));
  }

  @Test
  void aNodeAndItsBuilderRefuseNull() {
    EveryMethod everyMethod =
        new EveryMethod("n1", folder, StoreOptions.defaults(), Duration.ofSeconds(1), 1, 1L, true);
    everyMethod.refusesNull(KvNode.class, node);
    everyMethod.refusesNull(KvNode.Builder.class, KvNode.builder());
  }
}
