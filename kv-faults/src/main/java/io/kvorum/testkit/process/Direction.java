// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.process;

import java.util.concurrent.TimeUnit;

/** The state of the network from one host to another. Thread-safe. */
final class Direction {

  // guarded by this
  private boolean cut;
  private long delayMillis;
  private long epoch;

  synchronized void cut() {
    cut = true;
  }

  synchronized void delay(long millis) {
    delayMillis = millis;
  }

  /** Loses all further bytes of the connections that exist now. */
  synchronized void silence() {
    epoch++;
  }

  /**
   * A connection is silent once this number differs from its value when the connection was made.
   */
  synchronized long epoch() {
    return epoch;
  }

  synchronized void heal() {
    cut = false;
    delayMillis = 0;
    notifyAll();
  }

  /** Returns when bytes that are sent now would arrive. */
  void travel() throws InterruptedException {
    long millis;
    synchronized (this) {
      while (cut) {
        wait();
      }
      millis = delayMillis;
    }
    TimeUnit.MILLISECONDS.sleep(millis);
  }
}
