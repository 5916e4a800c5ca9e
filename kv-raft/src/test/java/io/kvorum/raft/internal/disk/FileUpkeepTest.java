// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.disk;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class FileUpkeepTest {

  private static final long MIB = 1 << 20;

  @Test
  void aBusyStoreIsCompactedTooButLaterThanAQuietOne() {
    assertThat(FileUpkeep.worthBytes(1_000 * MIB, false, false)).isEqualTo(500 * MIB);
    assertThat(FileUpkeep.worthBytes(1_000 * MIB, false, true)).isEqualTo(100 * MIB);
    assertThat(FileUpkeep.worthBytes(1_000 * MIB, true, false)).isEqualTo(4 * MIB);
    assertThat(FileUpkeep.worthBytes(0, false, false)).isEqualTo(64 * MIB);
    assertThat(FileUpkeep.worthBytes(0, false, true)).isEqualTo(16 * MIB);
  }
}
