// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal;

/** A {@link io.kvorum.api.ReplicatedKv} that can tell its end from an outage. */
public interface StoreLifeCycle {

  /** Whether its node, group or client is closed, and no later call can succeed. Never blocks. */
  boolean isClosedForGood();
}
