// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.driver;

import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** The clock of a round, and its only way to wait. Tests simulate it. */
interface Time {

  /** The time of this machine. */
  Time REAL =
      new Time() {
        @Override
        public long nanos() {
          return System.nanoTime();
        }

        @Override
        public <T> @Nullable T poll(BlockingQueue<T> queue, long deadline)
            throws InterruptedException {
          return queue.poll(deadline - nanos(), TimeUnit.NANOSECONDS);
        }
      };

  /** The current time, counted from an arbitrary origin. */
  long nanos();

  /** Takes the head of the queue; null if the queue is still empty at the deadline. */
  <T> @Nullable T poll(BlockingQueue<T> queue, long deadline) throws InterruptedException;
}
