// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks;

import io.kvorum.api.KeyRange;
import io.kvorum.api.internal.time.Timestamps;
import io.kvorum.store.codec.VersionBytes;
import java.util.List;
import org.jspecify.annotations.Nullable;

/*
 * Implementation notes. Keys share slots by their hashes, and a slot holds the last time at which
 * any of its keys has changed. Ranges need the keys themselves, so those of the last changes are
 * kept too. An expiry is a change without a write, of a value that may be older than the process.
 * So the garbage index, which lists all expiries by their time, is read a little ahead of the checks.
 *
 * The answer is "unchanged" or "unknown", and the store decides every unknown case. So replicas reach
 * the same verdict whatever each of them remembers.
 */

/**
 * Lets the check of a read key or range pass without a lookup. It knows nothing of tombstones that
 * a prefix delete still owes. Used by the thread that holds the write mutex.
 *
 * <p>Invariant: if a key's newest version was committed above {@link #since}, or expires above it
 * and no later than {@link #expiriesUpTo}, the key's slot holds that time or a later one, and
 * {@link #written} or {@link #expiring} was told so.
 */
final class LastChanges {

  /**
   * @param bytes of memory for the slots; the written keys take as much, and the expiring keys half
   *     of it, as far as the memory budget allows
   * @param aheadTs how far beyond a check the expiries are read
   * @param expiryBytes if the keys that expire in that span have more, no check in it is spared
   */
  record Limits(long bytes, long aheadTs, int expiryBytes) {
    static final Limits USUAL = new Limits(256 << 10, 100L << Timestamps.LOGICAL_BITS, 64 << 10);
  }

  /** See {@link io.kvorum.api.StoreReader#expiringKeys}. */
  interface Expiries {
    @Nullable List<byte[]> expiringKeys(long afterTs, long upToTs, int maxBytes);
  }

  private final Limits limits;
  private final Expiries expiries;
  private final long[] slots;
  private final ChangedKeys written;
  private final ChangedKeys expiring; // apart, because their times lie ahead
  private long since;
  private long expiriesUpTo;

  /**
   * @param lastCommitTs no stored version is above it
   */
  LastChanges(Limits limits, long budgetBytes, long lastCommitTs, Expiries expiries) {
    this.limits = limits;
    this.expiries = expiries;
    long bytes = Math.min(limits.bytes(), budgetBytes);
    this.slots = new long[Math.toIntExact(bytes / Long.BYTES)];
    this.written = new ChangedKeys(bytes);
    this.expiring = new ChangedKeys(bytes / 2);
    this.since = lastCommitTs;
    this.expiriesUpTo = lastCommitTs;
  }

  /**
   * Whether the key's stored version certainly is no {@link VersionBytes#isChangeWithin change}.
   *
   * @param ts at or above the watermark, or else at or above {@code until}
   */
  boolean isUnchanged(HashedKey key, long ts, long until) {
    return knows(ts, until) && slots[slot(key)] <= ts;
  }

  /**
   * The same for all keys of a range.
   *
   * @param lastCommitTs no expiry is read for a check that looks far beyond it
   */
  boolean isUnchanged(KeyRange range, long ts, long until, long lastCommitTs) {
    return until - lastCommitTs <= limits.aheadTs()
        && knows(ts, until)
        && written.hasNoneIn(range, ts)
        && expiring.hasNoneIn(range, ts);
  }

  private boolean knows(long ts, long until) {
    if (slots.length == 0 || ts < since) {
      return false;
    }
    if (until > Math.max(ts, expiriesUpTo)) {
      readExpiries(ts, until);
    }
    return ts >= since;
  }

  private void readExpiries(long ts, long until) {
    if (ts > expiriesUpTo) { // no check has asked for the time between
      since = ts;
      expiriesUpTo = ts;
    }
    long upTo = until + Math.min(limits.aheadTs(), Long.MAX_VALUE - until);
    List<byte[]> keys = expiries.expiringKeys(expiriesUpTo, upTo, limits.expiryBytes());
    if (keys == null) {
      since = upTo;
    } else {
      keys.forEach(key -> changes(expiring, new HashedKey(key), upTo));
    }
    expiriesUpTo = upTo;
  }

  /** To be called once the database holds a key's new newest version. Keeps the key. */
  void wrote(HashedKey key, byte[] version) {
    if (slots.length > 0) {
      changes(written, key, VersionBytes.commitTs(version));
      long expireAt = VersionBytes.expireAt(version);
      if (expireAt != 0 && expireAt <= expiriesUpTo) {
        changes(expiring, key, expireAt);
      }
    }
  }

  private void changes(ChangedKeys kind, HashedKey key, long ts) {
    kind.add(key.bytes(), ts);
    int slot = slot(key);
    slots[slot] = Math.max(slots[slot], ts);
  }

  private int slot(HashedKey key) {
    return (int) Math.unsignedMultiplyHigh(key.hash(), slots.length);
  }
}
