// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal;

import io.kvorum.api.ReplicatedKv;
import java.time.Duration;

/** A {@link ReplicatedKv} that can tell its end from an outage, and how long its calls wait. */
public interface StoreLifeCycle {

  /** Whether its node, group or client is closed, and no later call can succeed. Never blocks. */
  boolean isClosedForGood();

  /** The timeout of this store's calls. */
  Duration callTimeout();

  /** An object that all stores and views of one node or client share, and no others. */
  Object owner();

  /** As {@link #owner}; the store itself if it cannot tell. */
  static Object ownerOf(ReplicatedKv kv) {
    return kv instanceof StoreLifeCycle store ? store.owner() : kv;
  }

  /** As {@link #callTimeout}; the default of a node for a store that cannot tell. */
  static Duration timeoutOf(ReplicatedKv kv) {
    return kv instanceof StoreLifeCycle store ? store.callTimeout() : Duration.ofSeconds(10);
  }

  /** As {@link #isClosedForGood}; false for a store that cannot tell. */
  static boolean hasEnded(ReplicatedKv kv) {
    return kv instanceof StoreLifeCycle store && store.isClosedForGood();
  }
}
