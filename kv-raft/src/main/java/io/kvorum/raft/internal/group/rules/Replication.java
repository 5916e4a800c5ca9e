// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.rules;

import java.io.IOException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Decides what a leader sends to one follower, and what it learns from the answers. One thread at a
 * time, unless a method says otherwise. Times are in nanoseconds.
 *
 * <p>Invariants:
 *
 * <ol>
 *   <li>A message tells no commit index beyond the last entry that it names.
 *   <li>Each entry is sent until the follower has confirmed it. After a refusal or a broken stream
 *       one append is under way, until one is confirmed.
 *   <li>A replica that joins or leaves gets only entries that a majority of the voters hold. It
 *       cannot stand, and its vote may be needed. With the longest log it would refuse that vote.
 *   <li>A follower that has long been silent gets only heartbeats. One on an empty directory
 *       refuses entries until the others have answered its greeting, which entries would hold up.
 *   <li>A heartbeat commits an entry of an earlier term only if the follower has confirmed it.
 *       Ratis counts the fsyncs of truncated entries until the truncation is done.
 * </ol>
 */
public final class Replication {

  /** In the place of an index or a term. */
  public static final long NONE = -1;

  /** The leader's log, what it has noted of the follower, and the way there. */
  public interface Link {

    long term();

    long lastIndex();

    long commitIndex();

    /** The term of an entry, or of a checkpoint's last one; {@link #NONE} if it is not known. */
    long termAt(long index);

    /** See {@link CommitRule#heldByMajority}; of the newest voters. */
    long heldByMajority();

    /** Whether the newest configuration has the follower as a voter or a learner. */
    boolean isMember();

    /** Whether the follower has not answered for so many of the longest election timeouts. */
    boolean isSilent(long electionTimeouts);

    /** The highest commit index that the follower has told. */
    long followerCommit();

    /** The last entry that counts for commits. It stays when the follower loses its log. */
    long matchIndex();

    /** Raises the match index, unless it is higher. */
    void matched(long index);

    long nextIndex();

    void setNextIndex(long index);

    /** All messages so far have lower call ids. */
    long nextCallId();

    /** Whether no append may be sent now. If so, {@link #send} is called again later. */
    boolean areAppendsPaused(long now);

    /** Likewise for heartbeats. */
    boolean areHeartbeatsPaused(long now);

    /** These entries or a prefix of them; null if the log does not reach the follower. */
    @Nullable Batch read(long first, long last) throws IOException;

    /** Sends a heartbeat that names an entry. False if this replica does not lead any more. */
    boolean sendHeartbeat(long named, long committed, long now);

    /** Has {@link #send} called again, after this time at the latest. */
    void wakeIn(long nanos, long now);
  }

  /** The entries of one append. */
  public interface Batch {

    long lastIndex();

    /**
     * Sends the entries, and moves the next index behind them.
     *
     * @param isProbe whether the follower may not know this leader yet
     * @return the bytes of the message; {@link #NONE} if this replica does not lead any more
     */
    long send(long committed, boolean isProbe, long now);
  }

  private static final int AWAY_TIMEOUTS = 3;
  private static final long MAJORITY_POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

  private final Link link;
  private final AppendWindow window = new AppendWindow();
  private final CommitNotice notice = new CommitNotice();

  /** The commit index that a read at the follower waits for. */
  private final AtomicLong owed = new AtomicLong(NONE);

  private final AtomicBoolean awaitsNextEntries = new AtomicBoolean();

  /** The last entry that the follower has confirmed. It falls when the follower loses its log. */
  private volatile long held = NONE;

  private boolean isProbing = true;
  private boolean isBehind;
  private long believedFrom; // answers to earlier calls are out of date
  private long told = NONE; // the commit index, by a heartbeat

  public Replication(Link link) {
    this.link = link;
  }

  /** The last entry that the follower has confirmed since its last refusal. Any thread. */
  public long held() {
    return held;
  }

  /** Whether the follower gets only heartbeats. Any thread. */
  public boolean isAway() {
    return link.isSilent(AWAY_TIMEOUTS);
  }

  /** Whether the follower was set back, and has not been sent the last entry since. */
  public boolean isBehind() {
    return isBehind;
  }

  /**
   * A read at the follower waits for the commit index. Any thread.
   *
   * @return whether {@link #send} has work to do for that
   */
  public boolean oweCommitIndex() {
    long committed = link.commitIndex();
    if (link.followerCommit() >= committed) {
      return false;
    }
    owed.accumulateAndGet(committed, Math::max);
    return true;
  }

  /** The follower is to hear at once when the next entries that it gets commit. Any thread. */
  public void oweNextCommit() {
    awaitsNextEntries.set(true);
  }

  // ---- answers -------------------------------------------------------------------------------

  /**
   * The follower has fsynced an append that ends at this index.
   *
   * @return false if the answer is out of date
   */
  public boolean confirmed(long callId, long index, long now) {
    if (callId < believedFrom) {
      return false;
    }
    believedFrom = callId;
    isProbing = false;
    held = index;
    window.matched(index, now);
    return true;
  }

  /** The follower holds the entry that a heartbeat has named, but perhaps not on its disk. */
  public void confirmedHeartbeat(long callId, long followerCommit) {
    // A refusal may have told an older commit index.
    if (callId >= believedFrom && isProbing && window.isEmpty()) {
      holdsItsCommits(followerCommit);
    }
  }

  /**
   * The follower lacks the entry before a message, or has committed its first one. It may lack
   * entries that it has confirmed, if it has lost its directory.
   */
  public void refused(long callId, long wantedIndex, long followerCommit) {
    if (callId >= believedFrom) {
      goOnAt(Math.min(wantedIndex, link.lastIndex() + 1));
      held = NONE;
      holdsItsCommits(followerCommit);
    }
  }

  /** No answer will come for the appends under way. */
  public void lost() {
    goOnAt(window.firstIndex(link.nextIndex()));
  }

  /** The follower has installed the checkpoint that ends at this index. */
  public void installed(long index) {
    held = index;
    goOnAt(index + 1);
  }

  /* What a follower has committed is in every leader's log. */
  private void holdsItsCommits(long followerCommit) {
    long last = Math.max(held, Math.min(followerCommit, link.nextIndex() - 1));
    held = last;
    link.matched(last);
  }

  private void goOnAt(long next) {
    link.setNextIndex(next);
    window.clear();
    isProbing = true;
    isBehind = true;
    believedFrom = link.nextCallId();
  }

  // ---- sending -------------------------------------------------------------------------------

  /** Sends the entries and the commit index that are due. To be called after each event. */
  public void send(long now) throws IOException {
    if (!isAway()) {
      sendEntries(now);
      isBehind = isBehind && (isProbing || link.nextIndex() <= link.lastIndex());
      tellCommitIndex(now);
    }
  }

  private void sendEntries(long now) throws IOException {
    while (isProbing ? window.isEmpty() : !window.isFull()) {
      long next = link.nextIndex();
      long last = link.lastIndex(); // first: a change of members behind it is not sent yet
      if (next > last || link.areAppendsPaused(now)) {
        return;
      } else if (!link.isMember()) {
        last = Math.min(last, link.heldByMajority());
      }
      if (next > last) {
        link.wakeIn(MAJORITY_POLL_NANOS, now); // the answers of the others are no event here
        return;
      } else if (!sendEntries(next, last, now)) {
        return;
      }
    }
  }

  /* False if nothing was sent. */
  private boolean sendEntries(long next, long last, long now) throws IOException {
    Batch batch = link.read(next, last);
    if (batch == null) {
      return false;
    }
    long committed = Math.min(link.commitIndex(), batch.lastIndex());
    long bytes = batch.send(committed, isProbing, now);
    if (bytes == NONE) {
      return false;
    }
    window.sent(next, batch.lastIndex(), bytes, now);
    notice.sent(committed, true, now);
    if (awaitsNextEntries.getAndSet(false)) {
      notice.await(batch.lastIndex());
    }
    return true;
  }

  private void tellCommitIndex(long now) {
    long wanted = owed.get();
    long wait = CommitNotice.NEVER;
    if ((wanted > Math.max(told, link.followerCommit()) && wanted <= held)
        || notice.hurries(Math.min(held, link.commitIndex()))) {
      wait = 0;
    } else if (window.isEmpty() && held == link.lastIndex()) {
      wait = notice.waitNanos(link.commitIndex(), now);
    }
    if (wait == 0 && !link.areHeartbeatsPaused(now)) {
      sendHeartbeat(now);
    } else if (wait > 0 && wait != CommitNotice.NEVER) {
      link.wakeIn(wait, now);
    }
  }

  /** Sends a heartbeat. It may overtake the appends under way, so it names an entry before them. */
  public void sendHeartbeat(long now) {
    long named = window.isEmpty() ? link.nextIndex() - 1 : held;
    long term = link.termAt(named);
    long committed = term == NONE ? NONE : Math.min(link.commitIndex(), named);
    if (term < link.term()) {
      committed = Math.min(committed, link.matchIndex());
    }
    if (link.sendHeartbeat(named, committed, now)) {
      told = Math.max(told, committed);
      notice.sent(committed, false, now);
    }
  }
}
