// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.blob;

import io.kvorum.fsm.wire.Blob;
import io.kvorum.raft.internal.runtime.Deadline;
import java.util.function.Consumer;

/** A group whose store on this node refers to blobs. All methods may wait, and may fail. */
public interface BlobUser {

  /**
   * Waits until the store holds all entries that the group had committed when this was called.
   *
   * @return a timestamp at or above that of every large value whose writing had begun by then
   */
  long catchUp(Deadline deadline);

  /**
   * Visits every blob that the store refers to.
   *
   * @return the timestamp at which the oldest unfinished upload began; {@link Long#MAX_VALUE} if
   *     there is none
   */
  long visit(Consumer<Blob> visitor);

  /**
   * Gets a blob from another replica of the group, and stores it on this node.
   *
   * @return false if it is lost
   */
  boolean fetch(Blob blob, Deadline deadline);

  /** Where the progress of fetching is noted. */
  BlobBacklog backlog();
}
