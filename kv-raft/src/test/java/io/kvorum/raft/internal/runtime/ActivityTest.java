// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import org.junit.jupiter.api.Test;

class ActivityTest {

  @Test
  void aNodeIsBusyForAMomentAfterEachCall() {
    Activity activity = new Activity();
    assertThat(activity.isBusy()).isFalse();
    for (int i = 0; i < 2; i++) {
      activity.seen();
      assertThat(activity.isBusy()).isTrue();
      await().until(() -> !activity.isBusy());
    }
  }
}
