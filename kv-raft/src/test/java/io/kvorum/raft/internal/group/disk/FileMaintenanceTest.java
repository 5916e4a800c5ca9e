// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.disk;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class FileMaintenanceTest {

  private static final long MIB = 1 << 20;

  @Test
  void aBusyStoreIsCompactedTooButLaterThanAQuietOne() {
    assertThat(FileMaintenance.worthBytes(1_000 * MIB, false, false)).isEqualTo(500 * MIB);
    assertThat(FileMaintenance.worthBytes(1_000 * MIB, false, true)).isEqualTo(100 * MIB);
    assertThat(FileMaintenance.worthBytes(1_000 * MIB, true, false)).isEqualTo(4 * MIB);
    assertThat(FileMaintenance.worthBytes(0, false, false)).isEqualTo(64 * MIB);
    assertThat(FileMaintenance.worthBytes(0, false, true)).isEqualTo(16 * MIB);
  }
}
