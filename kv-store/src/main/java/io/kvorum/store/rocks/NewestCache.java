// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks;

import java.util.Arrays;
import java.util.concurrent.locks.StampedLock;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/*
 * Implementation notes. A map of arrays would cost the garbage collector as much as it saves: every
 * write would put a young array into an old map. So there are two arrays that live as long as the
 * cache. In the ring stand the entries, one behind the other, and the oldest are written over. A
 * version takes the place of the previous version if it fits: an entry has some room to spare,
 * since the links of two versions rarely have the same length.
 *
 *   entry := keyLength(2) versionLength(2) room(2) key version spare
 *
 * A position counts all bytes that were ever written to the ring, so it tells an entry that has
 * been written over from an entry that has not. The table holds the position, plus one, of each
 * entry in one of the slots that the hash of its key allows. Other bits of the hash stand beside
 * it: the cost here is misses of the processor's cache, and this way an entry of another key is
 * hardly ever looked at.
 *
 * A lookup takes no lock, and discards its result if anything has changed meanwhile. A reader that
 * adds a record never waits for the lock.
 */

/**
 * A cache of the database's records for the keys that were touched last, within a fixed memory: the
 * newest versions of user keys, or state records. Used by the thread that holds the write mutex;
 * any thread may {@link #get} and {@link #load}.
 *
 * <p>Invariant: between two writes, the cached record of a key equals the database's record. So a
 * write that changes or removes a key in the database updates the cache before it returns.
 */
final class NewestCache {

  /** Longer entries are not held: they would displace many entries for the sake of one look-up. */
  static final int MAX_ENTRY = 4096;

  /** Cached for a user key that has no version. A real version is never empty. */
  static final byte[] NO_VERSION = {};

  private static final int HEADER = 3 * Short.BYTES;
  private static final int SPARE = 16;

  /** The bytes that an entry takes beside its key and version. */
  static final int OVERHEAD = HEADER + SPARE;

  private static final int WAYS = 8; // as many as a line of the processor's cache has
  private static final int RING_BYTES_A_SLOT = 64;

  private static final int POSITION_BITS = 48;
  private static final long POSITION = (1L << POSITION_BITS) - 1;

  private final int capacity;
  private final int groups; // a power of two
  private final StampedLock changes = new StampedLock();

  // Empty until allocated.
  private volatile byte[] ring = {}; // set after the table
  private long[] table = {}; // bits of the hash and a position plus one, or 0

  private long end;
  private boolean refusesLoads;

  /**
   * @param bytes of memory; with less than the longest entry, nothing is held
   */
  NewestCache(long bytes) {
    this(bytes, 0);
  }

  /** Creates a cache as if this many bytes had been written before. */
  NewestCache(long bytes, long written) {
    long ringBytes = bytes * RING_BYTES_A_SLOT / (RING_BYTES_A_SLOT + Long.BYTES);
    this.capacity = ringBytes < MAX_ENTRY ? 0 : (int) Math.min(ringBytes, 1 << 30);
    this.groups = Integer.highestOneBit(Math.max(1, capacity / RING_BYTES_A_SLOT / WAYS));
    this.end = written;
  }

  /**
   * Takes the memory, unless the cache has it already. To be called before the first write: a
   * writer that fails for want of memory then has written nothing.
   */
  void allocate() {
    if (ring.length < capacity) {
      table = new long[groups * WAYS];
      ring = new byte[capacity];
    }
  }

  /** Gives the memory back. No thread may use the cache meanwhile. */
  void release() {
    ring = new byte[0];
    table = new long[0];
  }

  private byte @Nullable [] copy(HashedKey key, int mostBytes) {
    int slot = find(key);
    if (slot < 0) {
      return null;
    }
    int at = offset(position(slot));
    int start = at + HEADER + key.bytes().length;
    return Arrays.copyOfRange(ring, start, start + Math.min(mostBytes, shortAt(at + Short.BYTES)));
  }

  /** A copy of the key's record; null if it is not held, or the cache is just being changed. */
  byte @Nullable [] get(HashedKey key) {
    return get(key, MAX_ENTRY);
  }

  /** As {@link #get}, but only so many leading bytes. */
  byte @Nullable [] get(HashedKey key, int mostBytes) {
    long stamp = changes.tryOptimisticRead();
    try {
      byte[] version = copy(key, mostBytes);
      return changes.validate(stamp) ? version : null;
    } catch (IndexOutOfBoundsException e) {
      if (changes.validate(stamp)) {
        throw e;
      }
      return null; // a position or a length was written over
    }
  }

  /** Reads a record from the database, and keeps it unless a write may have replaced it since. */
  byte[] load(HashedKey key, Supplier<byte[]> fromDatabase) {
    long before = changes.tryOptimisticRead();
    byte[] version = fromDatabase.get();
    long stamp = changes.tryConvertToWriteLock(before);
    if (stamp != 0) {
      try {
        if (!refusesLoads) {
          store(key, version);
        }
      } finally {
        changes.unlockWrite(stamp);
      }
    }
    return version;
  }

  /** Makes {@link #load} keep nothing, or ends that. */
  void refuseLoads(boolean refuses) {
    long stamp = changes.writeLock();
    refusesLoads = refuses;
    changes.unlockWrite(stamp);
  }

  /** Now the database holds this as the newest version of the key; null: none. */
  void put(HashedKey key, byte @Nullable [] version) {
    long stamp = changes.writeLock(); // also if nothing is held: it cancels the loads under way
    try {
      store(key, version);
    } finally {
      changes.unlockWrite(stamp);
    }
  }

  private void store(HashedKey key, byte @Nullable [] version) {
    int slot = find(key);
    if (version == null || OVERHEAD + key.bytes().length + version.length > MAX_ENTRY) {
      if (slot >= 0) {
        table[slot] = 0;
      }
    } else if (slot >= 0 && version.length <= room(offset(position(slot)))) {
      set(offset(position(slot)), key.bytes().length, version);
    } else if (ring.length > 0) {
      long position = append(key.bytes(), version);
      table[slot >= 0 ? slot : oldest(key)] = mark(key) | (position + 1);
    }
  }

  /** The database's record of the key is not known any more. */
  void forget(HashedKey key) {
    put(key, null);
  }

  /** Nothing is known any more. */
  void forgetAll() {
    long stamp = changes.writeLock();
    try {
      Arrays.fill(table, 0);
    } finally {
      changes.unlockWrite(stamp);
    }
  }

  /** Where the key stands in the table; -1 when it does not. */
  private int find(HashedKey key) {
    if (ring.length > 0) {
      int first = firstSlot(key);
      long mark = mark(key);
      for (int slot = first; slot < first + WAYS; slot++) {
        if ((table[slot] & ~POSITION) == mark
            && isHeld(slot)
            && isOf(key, offset(position(slot)))) {
          return slot;
        }
      }
    }
    return -1;
  }

  private boolean isHeld(int slot) {
    long position = position(slot);
    return position >= 0 && end <= position + capacity;
  }

  private boolean isOf(HashedKey key, int at) {
    int start = at + HEADER;
    byte[] bytes = key.bytes();
    return shortAt(at) == bytes.length
        && Arrays.equals(ring, start, start + bytes.length, bytes, 0, bytes.length);
  }

  /** The slot to give up, of the slots that the key may have: an unused slot, else the oldest. */
  private int oldest(HashedKey key) {
    int first = firstSlot(key);
    int oldest = first;
    for (int slot = first + 1; slot < first + WAYS; slot++) {
      if (position(slot) < position(oldest)) {
        oldest = slot;
      }
    }
    return oldest;
  }

  /* The position of the entry that a slot names; -1 for none. */
  private long position(int slot) {
    return (table[slot] & POSITION) - 1;
  }

  private int firstSlot(HashedKey key) {
    return ((int) key.hash() & (groups - 1)) * WAYS;
  }

  private static long mark(HashedKey key) {
    return key.hash() & ~POSITION;
  }

  private long append(byte[] key, byte[] version) {
    int room = version.length + SPARE;
    int size = HEADER + key.length + room;
    int at = offset(end);
    if (at + size > capacity) { // an entry does not wrap around
      end += capacity - at;
      at = 0;
    }
    if (end + size > POSITION) { // after years: all begins again
      Arrays.fill(table, 0);
      end = 0;
      at = 0;
    }
    long position = end;
    putShort(at, key.length);
    putShort(at + 2 * Short.BYTES, room);
    System.arraycopy(key, 0, ring, at + HEADER, key.length);
    set(at, key.length, version);
    end += size;
    return position;
  }

  private void set(int at, int keyLength, byte[] version) {
    putShort(at + Short.BYTES, version.length);
    System.arraycopy(version, 0, ring, at + HEADER + keyLength, version.length);
  }

  private int room(int at) {
    return shortAt(at + 2 * Short.BYTES);
  }

  private int offset(long position) {
    return (int) (position % capacity);
  }

  private void putShort(int at, int value) {
    ring[at] = (byte) (value >>> 8);
    ring[at + 1] = (byte) value;
  }

  private int shortAt(int at) {
    return ((ring[at] & 0xFF) << 8) | (ring[at + 1] & 0xFF);
  }
}
