// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.apply;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.LongStream;

/**
 * The {@link io.kvorum.fsm.interpret.AppliedChecksum} at some earlier indexes, in memory. Replicas
 * of a busy group are rarely at the same index, and need a common one to compare. Thread-safe.
 *
 * <p>For each of a few strides it keeps the last {@value #SLOTS} indexes that are multiples of the
 * stride. So two replicas that are up to four million entries apart share an index, provided that
 * both have applied it since their start.
 */
public final class RecentChecksums {

  /** See {@link #ownUpTo}: all entries count as the replica's own. */
  public static final long ALL = Long.MAX_VALUE;

  /** See {@link #ownUpTo}: the whole store is an unverified copy. */
  public static final long NONE = -1;

  private static final int SLOTS = 64;
  private static final long[] STRIDES = {1, 16, 256, 4_096, 65_536};

  /** The checksum of all entries up to an index. */
  public record Mark(long index, long checksum) {}

  // Guarded by this.
  private final long[][] rings = new long[STRIDES.length][SLOTS];
  private long first;
  private long last = -1;
  private long ownUpTo = ALL;

  /** Forgets all marks, and begins with that of a store that was opened or replaced. */
  public synchronized void restart(long index, long checksum) {
    first = Math.max(0, index);
    add(index, checksum);
  }

  /** As {@link #restart}, for a store that another replica has sent. */
  public synchronized void restartFromCopy(long index, long checksum) {
    restart(index, checksum);
    ownUpTo = NONE;
  }

  /**
   * The last index that this replica can testify to. It has copied the later entries from a single
   * replica, so their checksums only repeat that replica's, right or wrong.
   */
  public synchronized long ownUpTo() {
    return ownUpTo;
  }

  /** Marks the entries after an index as copied. */
  public synchronized void copiedAfter(long index) {
    ownUpTo = Math.min(ownUpTo, index);
  }

  /** Marks all entries as verified, unless a newer copy has arrived since this index. */
  public synchronized void verifiedAt(long index) {
    if (index >= first) {
      ownUpTo = ALL;
    }
  }

  /** Notes the checksum after the next entry. */
  public synchronized void add(long index, long checksum) {
    last = index;
    for (int ring = 0; ring < STRIDES.length && index % STRIDES[ring] == 0; ring++) {
      rings[ring][slot(ring, index)] = checksum;
    }
  }

  /** The mark of the last applied entry; empty if there is none. */
  public synchronized Optional<Mark> newest() {
    return at(last);
  }

  /** The mark at an index; empty if it is not kept. */
  public synchronized Optional<Mark> at(long index) {
    return upTo(index).stream().filter(mark -> mark.index() == index).findFirst();
  }

  /** The oldest kept mark at or above an index; empty if there is none. */
  public synchronized Optional<Mark> firstFrom(long index) {
    if (index > last) {
      return Optional.empty();
    }
    return LongStream.of(STRIDES)
        .map(stride -> {
          long lowest = Math.max(Math.max(index, first), last - SLOTS * stride + 1);
          return (lowest + stride - 1) / stride * stride;
        })
        .boxed()
        .min(Long::compare)
        .flatMap(this::at);
  }

  /** The last mark of each stride at or below an index, as far as it is kept; the newest first. */
  public synchronized List<Mark> upTo(long index) {
    List<Mark> marks = new ArrayList<>();
    for (int ring = 0; ring < STRIDES.length; ring++) {
      long stride = STRIDES[ring];
      long at = Math.floorDiv(Math.min(index, last), stride) * stride;
      if (at >= first && last - at < SLOTS * stride) {
        marks.add(new Mark(at, rings[ring][slot(ring, at)]));
      }
    }
    return marks;
  }

  private static int slot(int ring, long index) {
    return Math.floorMod(index / STRIDES[ring], SLOTS);
  }
}
