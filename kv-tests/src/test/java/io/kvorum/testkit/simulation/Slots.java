// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation;

/** Bounds the open actions of a workload. */
final class Slots {

  private int free;

  Slots(int count) {
    free = count;
  }

  /** Runs the action, or skips it if no slot is free. */
  void offer(Runnable action) {
    if (free > 0) {
      free--;
      try {
        action.run();
      } finally {
        free++;
      }
    }
  }
}
