// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.ReplicatedKv;
import io.kvorum.raft.KvNode;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.RepetitionInfo;
import org.junit.jupiter.api.TestInstance;

/** Which methods share a group, and when it ends. */
@KvorumTest
class GroupExtensionTest {

  private static final List<Path> FOLDERS = new ArrayList<>();

  @AfterAll
  static void nothingIsLeft() {
    assertThat(FOLDERS).isNotEmpty().allSatisfy(folder -> assertThat(folder).doesNotExist());
  }

  private static void note(LocalCluster cluster) {
    assertThat(cluster.directory("n1")).exists();
    FOLDERS.add(cluster.directory("n1").getParent());
  }

  @Nested
  class ForEachTest {

    private final KvNode node;

    ForEachTest(KvNode node) {
      this.node = node;
    }

    @RepeatedTest(2)
    void theStoreIsEmpty(ReplicatedKv kv, LocalCluster cluster) {
      assertThat(kv.counter("tests").increment()).isEqualTo(1);
      note(cluster);
    }

    @AfterEach
    void andStillOpenAfterIt(KvNode same) {
      assertThat(same).isSameAs(node);
      assertThat(node.kv().counter("tests").get()).isEqualTo(1);
    }
  }

  @Nested
  @TestInstance(TestInstance.Lifecycle.PER_CLASS)
  class ForAClass {

    @BeforeAll
    void ask(LocalCluster cluster) {
      note(cluster);
    }

    @RepeatedTest(2)
    void theStoreIsShared(ReplicatedKv kv, RepetitionInfo repetition) {
      assertThat(kv.counter("tests").increment()).isEqualTo(repetition.getCurrentRepetition());
    }
  }
}
