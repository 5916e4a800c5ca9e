// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.powerloss;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One atomic change of directory entries.
 *
 * @param at index of the event
 * @param entries the one or two entries that the change sets
 */
record NameChange(int at, List<Entry> entries) {

  /**
   * A name in a directory and the node that it refers to from now on; null if the name is removed.
   */
  record Entry(Node directory, String name, @Nullable Node node) {}
}
