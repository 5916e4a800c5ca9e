// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal;

import io.kvorum.api.ReplicatedKv;

/** A {@link ReplicatedKv} that can tell its end from an outage. */
public interface StoreLifeCycle {

  /** Whether its node, group or client is closed, and no later call can succeed. Never blocks. */
  boolean isClosedForGood();

  /** As {@link #isClosedForGood}; false for a store that cannot tell. */
  static boolean hasEnded(ReplicatedKv kv) {
    return kv instanceof StoreLifeCycle store && store.isClosedForGood();
  }
}
