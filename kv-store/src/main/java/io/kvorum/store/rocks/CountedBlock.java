// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks;

import io.kvorum.api.internal.range.KeySource;
import io.kvorum.store.codec.VersionBytes;
import java.util.Arrays;
import java.util.Comparator;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * What is known of the keys {@code from <= key < to}. Changed under the lock of {@link
 * RangeCounts}, read by all.
 */
final class CountedBlock {
  private static final int KEPT_CHANGES = 32;

  /** A block with all its changes and its place in a map, without its bounds. */
  private static final int BYTES = 216 + KEPT_CHANGES * Long.BYTES;

  final byte[] from;
  final byte[] to;
  private volatile State state;
  private volatile long lastWriteTs;
  private boolean wasUsed; // a hint, so a race does no harm

  CountedBlock(byte[] from, byte[] to, State state, long lastWriteTs) {
    this.from = from;
    this.to = to;
    this.state = state;
    this.lastWriteTs = lastWriteTs;
  }

  State read() {
    wasUsed = true;
    return state;
  }

  /** The keys that are live after all changes, or have expired since they were counted. */
  long keys() {
    return state.newest();
  }

  /** No version of a key is above it. */
  long lastWriteTs() {
    return lastWriteTs;
  }

  /** Whether it was read since the last call. */
  boolean takeUse() {
    boolean used = wasUsed;
    wasUsed = false;
    return used;
  }

  /** Takes in a write that changes neither the count nor an expiry. */
  void written(long ts) {
    lastWriteTs = Math.max(lastWriteTs, ts);
  }

  void change(byte @Nullable [] replaced, byte[] version) {
    written(VersionBytes.commitTs(version));
    state = state.after(replaced, version, lastWriteTs);
  }

  /** One block for this one and the one that begins at its end. */
  CountedBlock joinedWith(CountedBlock upper) {
    long lastWrite = Math.max(lastWriteTs, upper.lastWriteTs);
    return new CountedBlock(from, upper.to, state.plus(upper.state), lastWrite);
  }

  long bytes() {
    return (long) BYTES + from.length + to.length;
  }

  /**
   * The counts of a block at the timestamps {@code since <= ts < firstExpiry}.
   *
   * @param newest the count after all changes
   * @param expiring how many of these keys have an expiry
   * @param changes the timestamps at which a key came; negated, at which one went
   */
  record State(long newest, long since, long firstExpiry, long expiring, long[] changes) {

    /** Negative if it is not known. */
    long countAt(long ts) {
      if (ts < since || ts >= firstExpiry) {
        return -1;
      }
      long count = newest;
      for (long change : changes) {
        count -= Math.abs(change) > ts ? Long.signum(change) : 0;
      }
      return count;
    }

    /*
     * A key that has expired is never taken off, so its block stays unknown until it is walked. The
     * changes of a batch come key by key, so later ones may have come before this one.
     */
    private State after(byte @Nullable [] replaced, byte[] version, long lastWriteTs) {
      long ts = VersionBytes.commitTs(version);
      boolean isLive = VersionBytes.isLiveAt(version, ts);
      boolean wasLive = replaced != null && VersionBytes.isLiveAt(replaced, ts);
      boolean expires = isLive && VersionBytes.expireAt(version) != 0;
      boolean wasExpiring = replaced != null && wasLive && VersionBytes.expireAt(replaced) != 0;
      long left = expiring + (expires ? 1 : 0) - (wasExpiring ? 1 : 0);
      long count = newest + (isLive ? 1 : 0) - (wasLive ? 1 : 0);
      if (wasExpiring && left == 0) { // an older reader must still be told of the expiry
        return new State(count, Math.max(since, lastWriteTs), KeySource.NEVER, 0, new long[0]);
      }
      long until = expires ? Math.min(firstExpiry, VersionBytes.expireAt(version)) : firstExpiry;
      if (isLive == wasLive) {
        return new State(count, since, until, left, changes);
      }
      long[] more = Arrays.copyOf(changes, changes.length + 1);
      more[changes.length] = isLive ? ts : -ts;
      return new State(count, since, until, left, more).withLastChanges();
    }

    private State plus(State other) {
      long[] both =
          LongStream.concat(Arrays.stream(changes), Arrays.stream(other.changes))
              .boxed()
              .sorted(Comparator.comparingLong(Math::abs))
              .mapToLong(Long::longValue)
              .toArray();
      return new State(
              newest + other.newest,
              Math.max(since, other.since),
              Math.min(firstExpiry, other.firstExpiry),
              expiring + other.expiring,
              both)
          .withLastChanges();
    }

    private State withLastChanges() {
      int forgotten = changes.length - KEPT_CHANGES;
      if (forgotten <= 0) {
        return this;
      }
      return new State(
          newest,
          Math.max(since, Math.abs(changes[forgotten - 1])),
          firstExpiry,
          expiring,
          Arrays.copyOfRange(changes, forgotten, changes.length));
    }
  }
}
