// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.turns;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.LargeValueException;
import io.kvorum.api.Mutation;
import io.kvorum.api.Update;
import io.kvorum.api.internal.range.Ranges;
import io.kvorum.fsm.interpret.AssumedWrites;
import io.kvorum.fsm.wire.TransactionRequest;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The pending writes of a turn: the state that its callers leave behind if all of them commit.
 * Immutable; arrays are not copied.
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

  private static final Change UNCHANGED = new Change(null, List.of());

  private final long readTs;
  private final NavigableMap<byte[], Change> changes;
  private final long bytes;

  /**
   * The last write of a key, and the updates that the log is to apply after it.
   *
   * @param write null: the updates meet the stored value
   */
  private record Change(@Nullable Mutation write, List<Update> updates) {
    Change and(List<Update> more) {
      return new Change(write, Stream.concat(updates.stream(), more.stream()).toList());
    }

    long bytes(byte[] key) {
      return (write == null ? 0 : size(write)) + (long) updates.size() * (key.length + Long.BYTES);
    }
  }

  private TurnWrites(long readTs, NavigableMap<byte[], Change> changes, long bytes) {
    this.readTs = readTs;
    this.changes = changes;
    this.bytes = bytes;
  }

  /**
   * These writes, and on top of them those of one more transaction. Null if they are too many, or
   * if one copies a large value.
   *
   * @param startTs the snapshot that it has read in the group of the turn
   * @param parts its request to each group
   */
  public @Nullable TurnWrites and(long startTs, Collection<TransactionRequest> parts) {
    long count = changes.size();
    for (TransactionRequest part : parts) {
      count += (long) part.mutations().size() + part.updates().size();
    }
    if (count > MAX_KEYS || parts.stream().anyMatch(part -> !part.copies().isEmpty())) {
      return null;
    }
    NavigableMap<byte[], Change> all = new TreeMap<>(changes);
    long kept = bytes;
    for (TransactionRequest part : parts) {
      for (Mutation write : part.mutations()) {
        kept += put(all, write.key(), new Change(write, List.of()));
      }
      NavigableMap<byte[], List<Update>> byKey = new TreeMap<>(Arrays::compareUnsigned);
      part.updates()
          .forEach(
              update -> byKey.computeIfAbsent(update.key(), k -> new ArrayList<>()).add(update));
      for (var updates : byKey.entrySet()) {
        byte[] key = updates.getKey();
        kept += put(all, key, all.getOrDefault(key, UNCHANGED).and(updates.getValue()));
      }
    }
    return kept > MAX_BYTES ? null : new TurnWrites(startTs, all, kept);
  }

  /* Returns the growth in bytes. */
  private static long put(NavigableMap<byte[], Change> all, byte[] key, Change now) {
    Change before = all.put(key, now);
    return now.bytes(key) - (before == null ? 0 : before.bytes(key));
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
    return changes.containsKey(key);
  }

  /** The keys in this range of which a write is pending. */
  public NavigableSet<byte[]> keysIn(KeyRange range) {
    return changes.isEmpty() || range.isEmpty()
        ? Collections.emptyNavigableSet()
        : Collections.unmodifiableNavigableSet(Ranges.within(changes, range).navigableKeySet());
  }

  /** Whether {@link #stateOf} asks for the stored state of this key. */
  public boolean needsStored(byte[] key) {
    Change change = changes.get(key);
    return change != null && change.write() == null;
  }

  /**
   * What the pending writes make of a key; null if they leave it as it is stored.
   *
   * @param stored the state of a key in the snapshot, as {@link Update#applyTo} takes it
   */
  public @Nullable Mutation stateOf(byte[] key, Function<byte[], Mutation> stored) {
    Change change = changes.getOrDefault(key, UNCHANGED);
    if (change.updates().isEmpty()) {
      return change.write();
    }
    try {
      Mutation state = change.write() == null ? stored.apply(key) : change.write();
      for (Update update : change.updates()) {
        state = Objects.requireNonNull(update.applyTo(state)); // a numeric one has no condition
      }
      return state;
    } catch (InvalidArgumentException | LargeValueException noNumber) {
      return change.write(); // the log tells the caller who has sent that update
    }
  }

  /** The pending write of a key; null if there is none, or no request can assume it. */
  public @Nullable Mutation assumable(byte[] key) {
    Change change = changes.getOrDefault(key, UNCHANGED);
    Mutation write = change.write();
    return write != null
            && change.updates().isEmpty()
            && AssumedWrites.canBeAssumed(write)
            && size(write) <= MAX_ASSUMED_BYTES
        ? write
        : null;
  }
}
