// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.write;

import io.kvorum.api.KeyRange;
import io.kvorum.api.Mutation;
import io.kvorum.api.internal.range.Ranges;
import io.kvorum.fsm.interpret.AssumedWrites;
import io.kvorum.fsm.wire.TransactionRequest;
import java.util.Arrays;
import java.util.Collection;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The pending writes of a turn: the state that its callers leave behind if all of them commit. Of a
 * write that no request can assume, only the key is kept. Immutable; arrays are not copied.
 */
public final class TurnWrites {

  /** The most bytes that one request assumes. Each replica logs and compares them once more. */
  public static final int MAX_ASSUMED_BYTES = 16 * 1024;

  /** Each caller copies the keys. */
  static final int MAX_KEYS = 4_096;

  /**
   * Bounds the memory of a turn, and the writes of one caller: a longer request may take several
   * log entries, and the next request would pass it.
   */
  static final int MAX_BYTES = 512 * 1024;

  public static final TurnWrites NONE =
      new TurnWrites(0, new TreeMap<>(Arrays::compareUnsigned), 0);

  private final long readTs;
  private final NavigableMap<byte[], Optional<Mutation>> writes;
  private final long bytes;

  private TurnWrites(long readTs, NavigableMap<byte[], Optional<Mutation>> writes, long bytes) {
    this.readTs = readTs;
    this.writes = writes;
    this.bytes = bytes;
  }

  /**
   * These writes, and on top of them those of one more transaction; null if they are too many.
   *
   * @param startTs the snapshot that it has read in the group of the turn
   * @param parts its request to each group
   */
  public @Nullable TurnWrites and(long startTs, Collection<TransactionRequest> parts) {
    long keys = writes.size();
    long ownBytes = 0;
    for (TransactionRequest part : parts) {
      keys += (long) part.mutations().size() + part.updates().size();
      ownBytes += part.mutations().stream().mapToLong(TurnWrites::size).sum();
    }
    if (keys > MAX_KEYS || ownBytes > MAX_BYTES) {
      return null;
    }
    NavigableMap<byte[], Optional<Mutation>> all = new TreeMap<>(writes);
    long kept = bytes;
    for (TransactionRequest part : parts) {
      for (Mutation write : part.mutations()) {
        boolean isKnown = AssumedWrites.canBeAssumed(write) && size(write) <= MAX_ASSUMED_BYTES;
        kept += put(all, write.key(), isKnown ? write : null);
      }
      for (var copy : part.copies()) { // its mutation is a placeholder
        kept += put(all, copy.key(), null);
      }
      for (var update : part.updates()) {
        kept += put(all, update.key(), null);
      }
    }
    return kept > MAX_BYTES ? null : new TurnWrites(startTs, all, kept);
  }

  /* Returns the growth in bytes. */
  private static long put(
      NavigableMap<byte[], Optional<Mutation>> all, byte[] key, @Nullable Mutation write) {
    Optional<Mutation> now = Optional.ofNullable(write);
    Optional<Mutation> before = all.put(key, now);
    return size(key, now) - (before == null ? 0 : size(key, before));
  }

  private static long size(byte[] key, Optional<Mutation> write) {
    return write.isPresent() ? size(write.get()) : key.length;
  }

  /** The bytes of its key and value. */
  public static long size(Mutation write) {
    return write.key().length + (write instanceof Mutation.Put put ? put.value().length : 0L);
  }

  /** The snapshot below these writes, in the group of the turn. */
  public long readTs() {
    return readTs;
  }

  /** Whether a write of this key is pending. */
  public boolean has(byte[] key) {
    return writes.containsKey(key);
  }

  /** Whether a write of any key in this range is pending. */
  public boolean hasAnyIn(KeyRange range) {
    return !writes.isEmpty() && !range.isEmpty() && !Ranges.within(writes, range).isEmpty();
  }

  /** The last pending write of a key; null if there is none, or no request can assume it. */
  public @Nullable Mutation assumable(byte[] key) {
    return writes.getOrDefault(key, Optional.empty()).orElse(null);
  }
}
