// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.memory;

/** Shows the simulation what users of the store cannot see. */
public final class OpenHandles {

  private OpenHandles() {}

  /** The number of cursors, snapshots and batches that are not closed. */
  public static int of(InMemoryMvccStore store) {
    return store.openHandles();
  }
}
