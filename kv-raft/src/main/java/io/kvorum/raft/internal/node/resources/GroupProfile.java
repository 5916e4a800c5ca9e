// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.resources;

import io.kvorum.api.StoreOptions;
import org.jspecify.annotations.Nullable;

/**
 * The settings in which the groups of a node differ, beside their directories and members.
 *
 * @param name null for the first group, which messages reach without naming it
 * @param entryValueBytes the longest value that one log entry can carry; a longer write is staged
 * @param segmentBytes the length of a file of the log; the entries of the newest stay on the heap
 * @param preallocatedBytes the step by which a file of the log grows
 * @param hasLocalStore whether the node-local store is in its directory
 * @param wayBack tells the owner how a replica that was removed comes back
 */
public record GroupProfile(
    @Nullable String name,
    int entryValueBytes,
    int segmentBytes,
    int preallocatedBytes,
    boolean hasLocalStore,
    String wayBack) {

  /** The buffer of a log holds a whole entry, in direct memory, also while the group is idle. */
  public static final int SMALL_ENTRY_VALUE_BYTES = 1024 * 1024;

  private static final int SMALL_SEGMENT_BYTES = 1024 * 1024;
  private static final int SMALL_STEP_BYTES = 256 * 1024;

  /** The profile of the first group, which every node has. */
  public static GroupProfile first(StoreOptions options) {
    return new GroupProfile(
        null,
        Math.max(options.maxValueBytes(), StoreOptions.DEFAULT_MAX_VALUE_BYTES),
        NodeSettings.SEGMENT_BYTES,
        NodeSettings.SEGMENT_BYTES,
        true,
        "move its data directory away and start it with seeds(\"host:port\"), the address of a member");
  }

  /**
   * The profile of an additional group. Most additional groups are idle, and should take little
   * memory and disk.
   */
  static GroupProfile additional(String name) {
    return new GroupProfile(
        name,
        SMALL_ENTRY_VALUE_BYTES,
        SMALL_SEGMENT_BYTES,
        SMALL_STEP_BYTES,
        false,
        "delete it here with groups().remove(name, true), and call groups().join(name)");
  }
}
