// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.internal.ratis.CachedEntries;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A process that is at its limit of threads. */
@Timeout(120)
final class NoMoreThreadsTest {

  @Test
  void writesGoOnWhenTheLogBeginsASegment(@TempDir Path dir) {
    byte[] key = {'k'};
    AtomicInteger refused = new AtomicInteger();
    try (KvNode node = KvNode.open(dir)) {
      CachedEntries.evictOn(
          task -> {
            refused.incrementAndGet();
            throw new OutOfMemoryError("unable to create native thread");
          },
          node.groups().first().server());

      for (int i = 0; i < 200 && refused.get() == 0; i++) {
        node.kv().put(key, new byte[500_000]);
      }
      node.kv().put(key, key);

      assertThat(refused).hasPositiveValue();
      assertThat(node.kv().get(key)).isEqualTo(key);
    }
  }
}
