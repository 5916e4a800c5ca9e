// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.parts;

import io.kvorum.fsm.wire.Part;
import io.kvorum.raft.call.Deadline;
import java.util.function.Consumer;

/** A group whose store on this node refers to parts. All methods may wait, and may fail. */
public interface PartUser {

  /**
   * Waits until the store holds all that the group had committed when this was called.
   *
   * @return a timestamp at or above that of every large value whose writing had begun by then
   */
  long catchUp(Deadline deadline);

  /**
   * Shows every part that the store refers to.
   *
   * @return the timestamp with which the oldest large value began that is still being written;
   *     {@link Long#MAX_VALUE} if there is none
   */
  long visit(Consumer<Part> visitor);

  /**
   * Gets a part from another replica of the group, and stores it on this node.
   *
   * @return false if it is lost
   */
  boolean fetch(Part part, Deadline deadline);

  /** Where the progress of fetching is noted. */
  PartBacklog backlog();
}
