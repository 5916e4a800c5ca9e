// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster.shard.moves;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.internal.cluster.shard.moves.RangeSizes.Slice;
import java.nio.ByteBuffer;
import java.util.List;
import org.junit.jupiter.api.Test;

final class RangeSizesTest {

  @Test
  void manyKeysMakeFewSlicesOfAboutOneSize() {
    List<Slice> slices = slices(100_000, 4);

    assertThat(slices).hasSizeBetween(RangeSizes.MAX_SLICES / 4, RangeSizes.MAX_SLICES);
    assertThat(slices.stream().mapToLong(Slice::bytes).sum()).isEqualTo(1_000_000);
    assertThat(slices).allMatch(slice -> slice.bytes() < 2_000);
    long before = 0;
    for (Slice slice : slices) {
      assertThat(10L * ByteBuffer.wrap(slice.start()).getInt()).isEqualTo(before);
      before += slice.bytes();
    }
  }

  @Test
  void longKeysMakeFewerSlices() {
    assertThat(slices(1_000, 10_000).stream().mapToInt(slice -> slice.start().length).sum())
        .isLessThanOrEqualTo(RangeSizes.MAX_KEY_BYTES);
    assertThat(slices(1_000, 4)).hasSize(1_000);
  }

  private static List<Slice> slices(int keys, int length) {
    RangeSizes sizes = new RangeSizes();
    for (int i = 0; i < keys; i++) {
      sizes.add(ByteBuffer.allocate(length).putInt(i).array(), 10);
    }
    return sizes.slices();
  }
}
