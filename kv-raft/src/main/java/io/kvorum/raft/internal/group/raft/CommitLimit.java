// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.raft;

/**
 * Holds a leader's commits back for the holders of read leases (rule H1 of {@code group.read}). The
 * leader counts no match index above the limit, so every way in which it commits obeys. Any thread;
 * no method blocks.
 */
public interface CommitLimit {
  /** Holds nothing back. */
  CommitLimit NONE = new Fixed(Long.MAX_VALUE);

  /** Holds everything back. */
  CommitLimit ALL = new Fixed(-1);

  /** A limit that no answer moves. */
  record Fixed(long index) implements CommitLimit {
    @Override
    public boolean confirmed(long term, String follower, long match) {
      return false;
    }

    @Override
    public long highest(long term) {
      return index;
    }
  }

  /**
   * A follower has answered the leader of this term. To be called before the answer counts.
   *
   * @param index up to which the follower holds the log; negative if the answer does not tell
   * @return whether that has raised the limit, so that the other followers may count for more
   */
  boolean confirmed(long term, String follower, long index);

  /** The highest match index that the leader of this term may count now. */
  long highest(long term);
}
