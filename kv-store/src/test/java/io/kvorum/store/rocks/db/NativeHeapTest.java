// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks.db;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** When the process is trimmed. */
final class NativeHeapTest {
  private final List<Runnable> trims = new ArrayList<>();
  private long resident;
  private boolean canTrim = true;
  private final NativeHeap heap = new NativeHeap(() -> resident, () -> canTrim, trims::add);

  @Test
  void aProcessThatDoesNotGrowIsLeftAlone() {
    look(1_000, 1_100, 1_000, 1_090, -1, 1_100);
    assertThat(trims).isEmpty();
  }

  @Test
  void growthCountsFromTheLowestSize() {
    look(1_000, 500, 601);
    assertThat(trims).hasSize(1);
  }

  @Test
  void oneTrimRunsAtATimeAndWhatItCannotFreeCausesNoOther() {
    look(1_000, 1_200, 1_400);
    assertThat(trims).hasSize(1);

    trims.remove(0).run();
    look(1_400, 1_500);
    assertThat(trims).isEmpty();
    look(1_501);
    assertThat(trims).hasSize(1);
  }

  @Test
  void aJvmThatCannotTrimIsAskedOnce() {
    canTrim = false;
    look(1_000, 1_200);
    trims.remove(0).run();
    look(2_000, 3_000);
    assertThat(trims).isEmpty();
  }

  @Test
  void aSystemThatTellsNoSizeIsNotTrimmed() {
    look(-1, -1);
    assertThat(trims).isEmpty();
  }

  @Test
  void aTrimThatGetsNoThreadFailsNoReadAndIsTriedAgain() {
    NativeHeap atLimit =
        new NativeHeap(
            () -> resident += 200,
            () -> true,
            trim -> {
              trims.add(trim);
              throw new OutOfMemoryError("unable to create native thread");
            });
    assertThatNoException()
        .isThrownBy(() -> IntStream.range(0, 3).forEach(look -> atLimit.trimIfGrownBy(100)));
    assertThat(trims).hasSize(2);
  }

  private void look(long... sizes) {
    for (long size : sizes) {
      resident = size;
      heap.trimIfGrownBy(100);
    }
  }
}
