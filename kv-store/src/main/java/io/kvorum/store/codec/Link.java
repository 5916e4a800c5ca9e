// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.codec;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/*
 * Implementation notes. The references are those of a deterministic skip list. A version's depth is
 * the number of versions below it on its way; reference k leads to the nearest version below whose
 * depth is a multiple of 16 to the k, for every k that has such a version above depth 0. So any
 * version is reached in 16 steps for each level, and most versions have one reference, of about
 * nine bytes.
 */

/**
 * The way from a version to the versions that it and its predecessors replaced.
 *
 * @param depth how many versions the way leads to
 * @param refs reference k leads to the nearest version below whose depth is a multiple of 16 to the
 *     k; the first to the version that was replaced
 */
public record Link(long depth, List<UndoRef> refs) {

  /** The link of a version that replaced none. */
  public static final Link NONE = new Link(0, List.of());

  private static final int BITS_A_LEVEL = 4;

  /**
   * The link of a version that replaces the version with this link, which stands at {@code ref}.
   */
  public Link next(UndoRef ref) {
    int levels = levels(depth + 1);
    if (levels == 1) {
      return new Link(depth + 1, List.of(ref));
    }
    UndoRef[] next = new UndoRef[levels];
    for (int level = 0; level < levels; level++) {
      long between = 1L << (level * BITS_A_LEVEL);
      next[level] = depth % between == 0 ? ref : refs.get(level);
    }
    return new Link(depth + 1, List.of(next));
  }

  /** Levels 0 and every k with 16 to the k below the depth. */
  private static int levels(long depth) {
    int levels = 1;
    while (levels * BITS_A_LEVEL < Long.SIZE - 1 && 1L << (levels * BITS_A_LEVEL) < depth) {
      levels++;
    }
    return levels;
  }

  /** Empty for none. */
  byte[] encode(long commitTs) {
    if (depth == 0) {
      return new byte[0];
    }
    int length = Varints.length(depth);
    for (UndoRef ref : refs) {
      length += Varints.length(distance(ref, commitTs));
      length += Varints.length(ref.sequence()) + Varints.length(ref.index());
    }
    ByteBuffer bytes = ByteBuffer.allocate(length);
    Varints.put(bytes, depth);
    for (UndoRef ref : refs) {
      Varints.put(bytes, distance(ref, commitTs));
      Varints.put(bytes, ref.sequence());
      Varints.put(bytes, ref.index());
    }
    return bytes.array();
  }

  /** In zigzag encoding, which takes few bytes for either sign. */
  private static long distance(UndoRef ref, long commitTs) {
    long distance = ref.dueTs() - commitTs;
    return (distance << 1) ^ (distance >> 63);
  }

  /**
   * Decodes the format of {@link #encode}.
   *
   * @throws IllegalArgumentException if the bytes are no link
   */
  static Link decode(ByteBuffer bytes, long commitTs) {
    long depth = Varints.get(bytes);
    if (depth <= 0) {
      throw new IllegalArgumentException(
          "stored data is damaged: a reference to an older version of a key has the"
              + " invalid depth "
              + depth);
    }
    int levels = levels(depth);
    List<UndoRef> refs = levels == 1 ? List.of(ref(bytes, commitTs)) : new ArrayList<>(levels);
    while (refs.size() < levels) {
      refs.add(ref(bytes, commitTs));
    }
    if (bytes.hasRemaining()) {
      throw new IllegalArgumentException(
          "stored data is damaged: a reference to an older version of a key is followed by "
              + bytes.remaining()
              + " unexpected bytes");
    }
    return new Link(depth, refs);
  }

  private static UndoRef ref(ByteBuffer bytes, long commitTs) {
    long distance = Varints.get(bytes);
    long dueTs = commitTs + ((distance >>> 1) ^ -(distance & 1));
    long sequence = Varints.get(bytes);
    long index = Varints.get(bytes);
    if (dueTs < 0 || sequence < 0 || index < 0 || index > Integer.MAX_VALUE) {
      throw new IllegalArgumentException(
          "stored data is damaged: a reference to an older version of a key is invalid"
              + " (timestamp "
              + dueTs
              + ", sequence "
              + sequence
              + ", index "
              + index
              + ")");
    }
    return new UndoRef(dueTs, sequence, (int) index);
  }
}
