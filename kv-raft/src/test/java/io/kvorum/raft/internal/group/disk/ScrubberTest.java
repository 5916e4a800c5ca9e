// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.disk;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.internal.runtime.Scheduler;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.Test;

final class ScrubberTest {

  private final Scrubber scrubber = new Scrubber(Scheduler.SYSTEM);
  private final List<String> read = new ArrayList<>();

  @Test
  void aRoundReadsEachFileOnceAtOneRateForAllOwners() {
    scrubber.add(() -> List.of(file("a"), file("b")));
    scrubber.add(() -> List.of(file("c")));

    assertThat(Duration.ofNanos(scrubber.step())).hasSeconds(8);
    assertThat(Duration.ofNanos(scrubber.step())).hasSeconds(8);
    assertThat(Duration.ofNanos(scrubber.step())).hasSeconds(20 * 24);
    assertThat(read).containsExactlyInAnyOrder("a", "b", "c");
  }

  @Test
  void aGroupThatHasStoppedHoldsUpNoOther() {
    scrubber.add(() -> {
      throw new IllegalStateException("closed");
    });
    scrubber.add(() -> List.of(file("a")));

    for (int i = 0; i < 4; i++) {
      assertThat(scrubber.step()).isPositive();
    }
    assertThat(read).containsExactly("a", "a");
  }

  private LongSupplier file(String name) {
    return () -> {
      read.add(name);
      return 64L << 20;
    };
  }
}
