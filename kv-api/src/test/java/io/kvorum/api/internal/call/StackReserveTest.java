// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal.call;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

@SuppressWarnings("InfiniteRecursion")
final class StackReserveTest {

  private int depth;
  private int refusedAt;

  @Test
  void theCheckFailsLongBeforeTheStackEndsAlsoWhenItIsCompiled() throws InterruptedException {
    for (int round = 0; round < 20; round++) {
      depth = 0;
      refusedAt = 0;
      Thread thread = new Thread(null, this::descend, "deep", 256 * 1024);
      thread.start();
      thread.join();
      // No frame of these methods has 256 bytes.
      assertThat(refusedAt).isPositive().isLessThan(depth - StackReserve.BYTES / 256);
      for (int i = 0; i < 100_000; i++) {
        StackReserve.check();
      }
    }
  }

  private void descend() {
    try {
      StackReserve.check();
      depth++;
      descend();
    } catch (StackOverflowError e) {
      refusedAt = depth;
      fill();
    }
  }

  private void fill() {
    try {
      depth++;
      fill();
    } catch (StackOverflowError e) {
      // the end of the stack
    }
  }
}
