// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.KvNode;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Fails with a version of Ratis whose log is built otherwise. */
class RatisInternalsTest {

  @TempDir Path folder;

  @Test
  void closingFindsTheWriterOfTheLog() {
    try (KvNode node = KvNode.open(folder)) {
      node.kv().put(new byte[] {'k'}, new byte[0]);
    }
    assertThat(RatisInternals.MISSED).isEmpty();
  }
}
