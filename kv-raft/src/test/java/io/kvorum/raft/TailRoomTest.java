// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.internal.group.log.BoundedTail;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class TailRoomTest {

  private static final long RESERVE = 1L << 30;

  @TempDir Path dir;

  /** Nothing is cut while writes are refused, so what is held must go before. */
  @Test
  void theLogIsHeldForNobodyBeforeWritesAreRefused() {
    AtomicLong free = new AtomicLong(2 * RESERVE);
    NodeBuilder builder = new NodeBuilder().freeBytes(free::get);
    builder.dataDir(dir).diskReserve(RESERVE);
    BoundedTail tail = builder.settings().tail(dir);
    assertThat(tail.hasRoom()).isTrue();
    free.set(RESERVE + RESERVE / 8);
    assertThat(tail.hasRoom()).isFalse();
  }
}
