// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks.db;

import io.kvorum.api.SyncMode;

/**
 * The durability of each write family. {@code directIsSynced} is true in every store a user can
 * open; the crash tests clear it in their control, which must then lose an acknowledged write.
 */
public record Durability(SyncMode fsmSyncMode, boolean directIsSynced) {

  public static Durability of(SyncMode fsmSyncMode) {
    return new Durability(fsmSyncMode, true);
  }
}
