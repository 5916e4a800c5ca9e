// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import io.kvorum.raft.internal.node.resources.GroupSettings;

/** The settings of a builder, for tests in other packages. */
public final class BuiltSettings {

  private BuiltSettings() {}

  /** As a start would check and complete them. */
  public static GroupSettings of(KvNode.Builder builder) {
    return ((NodeBuilder) builder).settings();
  }
}
