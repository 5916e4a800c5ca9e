// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import static io.kvorum.raft.ThreeNodes.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.raft.internal.ratis.RatisFaults;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** {@code ready()} and {@code live()} answer from memory. */
@Timeout(300)
@SuppressWarnings("try")
final class ProbesNeverWaitTest {

  private static final byte[] KEY = {'k'};

  @TempDir Path dir;

  @Test
  void theyDoNotAskTheDisk() {
    Thread prober = Thread.currentThread();
    AtomicInteger readings = new AtomicInteger();
    AtomicBoolean hasAsked = new AtomicBoolean();
    NodeBuilder builder = new NodeBuilder();
    builder.freeBytes(() -> {
      hasAsked.compareAndSet(false, Thread.currentThread().equals(prober));
      readings.incrementAndGet();
      return 1L << 40;
    });
    try (KvNode node = builder.dataDir(dir).start()) {
      node.awaitLeader(PATIENCE);
      hasAsked.set(false);
      readings.set(0);

      await()
          .atMost(PATIENCE)
          .pollInSameThread()
          .until(() -> node.ready().isYes() && node.live().isYes() && readings.get() > 5);

      assertThat(hasAsked).isFalse();
    }
  }

  @Test
  @Tag("slow")
  void aLockedLogEndsReadinessUntilItIsReleased() throws Exception {
    try (KvNode node = KvNode.open(dir)) {
      node.kv().put(KEY, KEY);
      try (AutoCloseable locked = RatisFaults.lockLog(node.groups().first().server())) {
        await()
            .atMost(PATIENCE)
            .until(
                () -> node.live().isYes() && node.ready().reason().contains("timers are blocked"));
      }

      await().atMost(PATIENCE).until(() -> node.ready().isYes());
      node.kv().put(KEY, KEY);
    }
  }
}
