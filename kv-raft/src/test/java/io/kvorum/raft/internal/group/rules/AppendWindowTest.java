// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.rules;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.internal.runtime.Pacing;
import org.junit.jupiter.api.Test;

class AppendWindowTest {

  private static final long TRIP = 50_000_000;

  private final AppendWindow window = new AppendWindow();
  private long index;
  private long now;

  private void learn(long tripNanos) {
    for (int i = 0; i < 10; i++) {
      window.sent(++index, index, 100, now);
      now += tripNanos;
      window.matched(index, now);
    }
  }

  private int fill(long bytes) {
    int sent = 0;
    for (; !window.isFull() && sent <= Pacing.MOST; sent++) {
      window.sent(++index, index, bytes, now);
    }
    return sent;
  }

  @Test
  void aShortLineHasTwoAppendsUnderWay() {
    learn(TRIP / 100);
    assertThat(fill(100)).isEqualTo(2);

    window.matched(index - 1, now + TRIP / 100);
    assertThat(fill(100)).isOne();
  }

  @Test
  void aLongLineHasMoreOfThemWhileTheyAreSmall() {
    learn(TRIP);
    assertThat(fill(100)).isEqualTo(Pacing.MOST);

    window.clear();
    assertThat(fill(300_000)).isEqualTo(4);
    window.clear();
    assertThat(fill(16 << 20)).isEqualTo(2);
  }
}
