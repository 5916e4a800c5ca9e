// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.ratis;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import org.apache.ratis.util.AwaitForSignal;
import org.junit.jupiter.api.Test;

class KeptSignalTest {

  @Test
  void signalsBeforeTheWaitEndOneWait() throws InterruptedException {
    AwaitForSignal signal = new KeptSignal("n2");
    signal.signal();
    signal.signal();
    assertThat(signal.await(1, MILLISECONDS)).isTrue();
    assertThat(signal.await(1, MILLISECONDS)).isFalse();
  }

  /** The control. If it fails after an upgrade of Ratis, the class can go. */
  @Test
  void ratisForgetsThem() throws InterruptedException {
    AwaitForSignal signal = new AwaitForSignal("n2");
    signal.signal();
    assertThat(signal.await(1, MILLISECONDS)).isFalse();
  }
}
