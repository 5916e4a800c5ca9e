// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.member;

import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Connects the checks of a node's groups. The folders of additional groups lie in the directory of
 * the first, so they are an older copy if that directory is. Thread-safe.
 */
public final class NodeChecks {

  // guarded by this
  private final Set<String> opened = new HashSet<>();
  private @Nullable EligibilityCheck first;

  /** Adds the check of a group, before it starts. The check of the first group comes first. */
  public synchronized void add(String group, EligibilityCheck check) {
    boolean isAsAtTheStart = opened.add(group);
    if (first == null) {
      first = check;
    } else if (isAsAtTheStart) {
      check.dependOn(first);
    }
  }
}
