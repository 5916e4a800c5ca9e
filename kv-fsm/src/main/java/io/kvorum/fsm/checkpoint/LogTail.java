// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.checkpoint;

/** Decides how much of the log stays although a checkpoint holds it already. */
@FunctionalInterface
public interface LogTail {

  /** No tail stays. */
  LogTail NONE = checkpoint -> checkpoint;

  /**
   * The last entry that may be purged; below 0, none. The tail spares a replica that was away only
   * briefly the whole copy. Called from any thread; may read the log's directory.
   *
   * @param checkpoint index of the newest checkpoint; never exceeded
   */
  long purgeTo(long checkpoint);

  /**
   * Whether the disk has room for a longer tail, as needed by a replica that is sent a copy. Called
   * often, from any thread.
   */
  default boolean hasRoom() {
    return true;
  }
}
