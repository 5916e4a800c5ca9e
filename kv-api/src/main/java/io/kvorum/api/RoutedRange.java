// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import io.kvorum.api.internal.call.Preconditions;
import java.util.Optional;

/**
 * A range of keys and the group that holds it, in a sharded store.
 *
 * <pre>{@code
 * for (RoutedRange range : node.groups().ranges()) {
 *   if (range.keys().contains(key)) {
 *     return range.group() + ", led by " + range.leader().orElse("no node");
 *   }
 * }
 * }</pre>
 *
 * @param leader the node that leads the group; empty while none is known
 */
public record RoutedRange(KeyRange keys, String group, Optional<String> leader) {

  public RoutedRange {
    Preconditions.notNull(keys, "keys");
    Preconditions.notNull(group, "group");
    Preconditions.notNull(leader, "leader");
  }
}
