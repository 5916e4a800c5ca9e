// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.net.protocol;

import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * A request with its address.
 *
 * @param history the history of the sender's first group; null if the sender knows none
 * @param group the id of the Raft group; null for the first group of the node
 * @param recipient the node that the sender expects at the address; empty for any
 */
public record Addressed(
    @Nullable UUID history, @Nullable UUID group, String recipient, PeerRequest request) {

  /** A request for whichever node answers. */
  public Addressed(@Nullable UUID history, @Nullable UUID group, PeerRequest request) {
    this(history, group, "", request);
  }
}
