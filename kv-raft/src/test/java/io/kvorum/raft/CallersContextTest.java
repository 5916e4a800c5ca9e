// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CallersContextTest {

  private static final InheritableThreadLocal<String> TENANT = new InheritableThreadLocal<>();

  @Test
  void anAsynchronousBodySeesNoCallersTenant(@TempDir Path dir) {
    Set<String> seen = ConcurrentHashMap.newKeySet();
    TENANT.set("of the starter");
    try (KvNode node = KvNode.open(dir)) {
      for (int i = 0; i < 20; i++) {
        TENANT.set("of caller " + i);
        node.kv().transactAsync(tx -> seen.add(String.valueOf(TENANT.get()))).join();
      }
    } finally {
      TENANT.remove();
    }

    assertThat(seen).containsExactly("null");
  }
}
