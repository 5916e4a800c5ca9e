// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.interpret;

import io.kvorum.api.KeyRange;
import io.kvorum.api.StoreCorruptException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Which keys a group holds, of the keys that several groups hold together. Immutable.
 *
 * @param move the number of the last attempt to hand ranges over that the group was part of
 * @param parts in the order of their keys, none empty, no two overlapping; the group has nothing to
 *     do with a key in none of them
 */
public record Holdings(long move, List<Part> parts) {

  private static final byte[] FIRST_KEY = {};

  /** The group's relation to a range. */
  public enum State {
    /** The group serves the reads and writes of the range. */
    HELD('h'),
    /**
     * The range can be read; new writes are refused, because the range is about to be handed over.
     */
    CLOSING('c'),
    /**
     * Another group holds the range, or will in a moment; the data is still there, for older reads.
     */
    GIVEN('g'),
    /** The range's data is coming in. */
    RECEIVING('r');

    private final char code;

    State(char code) {
      this.code = code;
    }

    private static State of(byte code) {
      for (State state : values()) {
        if (state.code == code) {
          return state;
        }
      }
      throw new IllegalArgumentException(
          "stored data is damaged: the list of the group's key ranges contains the"
              + " unknown code "
              + code);
    }
  }

  /** The states in which the newest data of a range stands here. */
  static final Set<State> READABLE = EnumSet.of(State.HELD, State.CLOSING);

  /**
   * A range in one state.
   *
   * @param since the timestamp from which the group holds it; 0 if no older read is possible
   */
  public record Part(KeyRange range, State state, long since) {

    private Part cut(KeyRange to) {
      return new Part(range.intersection(to), state, since);
    }

    private boolean continues(Part before) {
      return state == before.state
          && since == before.since
          && Arrays.equals(before.range.end(), range.start());
    }
  }

  public Holdings {
    parts = List.copyOf(parts);
  }

  /** Whether a write of the key is for this group. */
  public boolean holds(byte[] key) {
    int place = firstEndingAfter(key);
    return place < parts.size()
        && parts.get(place).state() == State.HELD
        && parts.get(place).range().contains(key);
  }

  /* A binary search, because a group may have a part for each of its tenants. */
  private int firstEndingAfter(byte[] key) {
    int low = 0;
    int high = parts.size();
    while (low < high) {
      int middle = (low + high) >>> 1;
      byte[] end = parts.get(middle).range().end();
      if (end != null && Arrays.compareUnsigned(end, key) <= 0) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }

  /**
   * Whether all keys of a range can be read here at a timestamp, and no group has newer versions.
   */
  public boolean isReadable(KeyRange range, long ts) {
    return firstOutside(range, part -> READABLE.contains(part.state()) && part.since() <= ts)
        == null;
  }

  /** Whether the newest data of the whole range stands here. */
  public boolean isNewest(KeyRange range) {
    return firstOutside(range, part -> READABLE.contains(part.state())) == null;
  }

  /** The first key of a range that is in no part of this kind; null: there is none. */
  byte @Nullable [] firstOutside(KeyRange range, Predicate<Part> kind) {
    if (range.isEmpty()) {
      return null;
    }
    byte[] start = range.start();
    byte[] next = start == null ? FIRST_KEY : start;
    for (Part part : parts.subList(firstEndingAfter(next), parts.size())) {
      byte[] from = part.range().start();
      byte[] to = part.range().end();
      if (!kind.test(part) || (from != null && Arrays.compareUnsigned(from, next) > 0)) {
        return next;
      }
      if (to == null || !range.contains(to)) {
        return null;
      }
      next = to;
    }
    return next;
  }

  /** The parts that overlap a range, cut to it. */
  public List<Part> within(KeyRange range) {
    return parts.stream()
        .filter(part -> !part.range().intersection(range).isEmpty())
        .map(part -> part.cut(range))
        .toList();
  }

  /**
   * These holdings with other parts in a range.
   *
   * @param newMove the attempt that changes them
   * @param oldest no read below it is possible any more
   */
  Holdings with(long newMove, KeyRange range, List<Part> inside, long oldest) {
    List<Part> all = new ArrayList<>(inside);
    byte[] start = range.start();
    byte[] end = range.end();
    if (start != null) {
      all.addAll(within(new KeyRange(null, start)));
    }
    if (end != null) {
      all.addAll(within(KeyRange.from(end)));
    }
    all.sort((one, other) -> Arrays.compareUnsigned(startOf(one), startOf(other)));
    List<Part> joined = new ArrayList<>();
    for (Part one : all) {
      Part part = new Part(one.range(), one.state(), one.since() <= oldest ? 0 : one.since());
      Part before = joined.isEmpty() ? null : joined.get(joined.size() - 1);
      if (before != null && part.continues(before)) {
        KeyRange both = KeyRange.of(before.range().start(), part.range().end());
        joined.set(joined.size() - 1, new Part(both, part.state(), part.since()));
      } else {
        joined.add(part);
      }
    }
    return new Holdings(newMove, joined);
  }

  private static byte[] startOf(Part part) {
    byte[] start = part.range().start();
    return start == null ? FIRST_KEY : start;
  }

  byte[] encode() {
    int length = Long.BYTES;
    List<byte[]> ranges = parts.stream().map(part -> RecordKeys.encode(part.range())).toList();
    for (byte[] range : ranges) {
      length += 1 + Long.BYTES + range.length;
    }
    ByteBuffer bytes = ByteBuffer.allocate(length).putLong(move);
    for (int i = 0; i < ranges.size(); i++) {
      Part part = parts.get(i);
      bytes.put((byte) part.state().code).putLong(part.since()).put(ranges.get(i));
    }
    return bytes.array();
  }

  static Holdings decode(byte[] record) {
    ByteBuffer bytes = ByteBuffer.wrap(record);
    try {
      long move = bytes.getLong();
      List<Part> parts = new ArrayList<>();
      while (bytes.hasRemaining()) {
        State state = State.of(bytes.get());
        long since = bytes.getLong();
        parts.add(new Part(RecordKeys.range(bytes), state, since));
      }
      return new Holdings(move, parts);
    } catch (BufferUnderflowException | IllegalArgumentException e) {
      throw new StoreCorruptException(
          "stored data is damaged: the list of the group's key ranges cannot be read", e);
    }
  }
}
