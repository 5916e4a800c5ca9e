// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.internal.call.Blocking;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/** Makes the first runs of two bodies overlap. Later runs pass at once. */
final class Overlap {

  private final CountDownLatch both = new CountDownLatch(2);

  void await() {
    both.countDown();
    assertThat(Blocking.despiteInterrupts(() -> both.await(1, TimeUnit.MINUTES)))
        .as("the other body has come")
        .isTrue();
  }
}
