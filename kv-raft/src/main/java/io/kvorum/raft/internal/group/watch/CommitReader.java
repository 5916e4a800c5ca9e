// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.watch;

import io.kvorum.api.CommitEvent;
import org.jspecify.annotations.Nullable;

/** Walks over commits, in the order of their timestamps. One thread at a time. */
public interface CommitReader {

  /** All commits up to this timestamp were handed out, or are not of the range. */
  long position();

  /**
   * The next event; null when the records read by this call hold no event: then there may be more,
   * unless {@link #isAtEnd()}. Reads a bounded part.
   *
   * @param wanted how many events the caller will ask for soon, 1 or more
   * @throws io.kvorum.api.ReadTimestampCompactedException if commits that it needs may be gone
   */
  @Nullable CommitEvent next(long wanted);

  /** Whether all readable commits were handed out. */
  boolean isAtEnd();

  /** Forgets the records that were read and not handed out; they are read again on demand. */
  void release();

  /** Ends the walk, and what it waits for. */
  default void close() {
    release();
  }

  /** The timestamp up to which compacted commits were skipped; 0 if none were. */
  default long skippedTs() {
    return 0;
  }
}
