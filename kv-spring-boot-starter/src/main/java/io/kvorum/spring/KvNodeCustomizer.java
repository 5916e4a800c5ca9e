// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import io.kvorum.raft.KvNode;

/**
 * A bean of this type changes the settings of the node before the node starts, after the properties
 * were applied.
 */
@FunctionalInterface
public interface KvNodeCustomizer {

  /** Called once for each start. */
  void customize(KvNode.Builder builder);
}
