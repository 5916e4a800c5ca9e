// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks;

import static io.kvorum.api.internal.range.KeySource.NEVER;

import io.kvorum.api.KeyRange;
import io.kvorum.api.MvccStore;
import io.kvorum.api.internal.range.KeyQuery;
import io.kvorum.api.internal.range.KeySource.Counted;
import io.kvorum.api.internal.range.Ranges;
import io.kvorum.store.codec.VersionBytes;
import java.util.Arrays;
import java.util.Iterator;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * One count. It moves a bound through a range, over the blocks of {@link RangeCounts} and over the
 * keys between them. One thread, as a user of the database.
 */
final class BlockCount {
  private static final byte[] LOWEST = {};

  /** Above all keys. */
  private static final byte[] HIGHEST = new byte[MvccStore.MAX_KEY_BYTES + 1];

  static {
    Arrays.fill(HIGHEST, (byte) 0xFF);
  }

  /** A count that follows another one's walk looks for new blocks after this time. */
  private static final long WAIT_MILLIS = 10;

  private static final long NO_CHECK = -1;

  // Immutable after construction.
  private final QueriedKeys source;
  private final RangeCounts counts;
  private final long ts;
  private final byte[] start;
  private final byte[] end;
  private final boolean reverse;
  private final long limit;
  private final BooleanSupplier hasTime;

  /** Of a range check: it passes no key that is newer than the count, or has expired by then. */
  private final long until;

  private byte[] at;
  private long count;
  private long firstExpiry = NEVER;
  private long waitedMillis;
  private boolean hasStopped;

  private BlockCount(
      QueriedKeys source,
      KeyRange range,
      boolean reverse,
      long limit,
      BooleanSupplier hasTime,
      long until) {
    byte[] from = Objects.requireNonNullElse(range.start(), LOWEST);
    byte[] to = Objects.requireNonNullElse(range.end(), HIGHEST);
    this.source = source;
    this.counts = source.counts();
    this.ts = source.timestamp();
    this.reverse = reverse;
    this.start = reverse ? to : from;
    this.end = reverse ? from : to;
    this.limit = limit;
    this.hasTime = hasTime;
    this.until = until;
    this.at = start;
  }

  /** See {@link io.kvorum.api.internal.range.KeySource#count}. */
  static Counted of(
      QueriedKeys source, KeyRange range, boolean reverse, long limit, BooleanSupplier hasTime) {
    return new BlockCount(source, range, reverse, limit, hasTime, NO_CHECK).run();
  }

  /**
   * Counts the first keys that are as the source shows them, and are still live at {@code until}.
   * Stops up to a block before the first other key. By the holder of the write mutex.
   */
  static Counted ofUnchanged(QueriedKeys source, KeyRange range, long limit, long until) {
    return new BlockCount(source, range, false, limit, () -> true, until).run();
  }

  private Counted run() {
    while (goesOn()) {
      CountedBlock ahead = source.usesBlocks() ? passBlocks() : null;
      if (goesOn()) {
        passKeys(ahead);
      }
    }
    return new Counted(count, precedes(at, end) ? at.clone() : null, firstExpiry);
  }

  /** Passes the blocks that adjoin. Returns the next block, in which the bound may stand. */
  private @Nullable CountedBlock passBlocks() {
    CountedBlock last = null;
    for (Iterator<CountedBlock> blocks = counts.beyond(at, reverse);
        goesOn() && blocks.hasNext(); ) {
      CountedBlock block = blocks.next();
      if (!passes(block)) {
        return block;
      }
      CountedBlock joined =
          last == null ? null : reverse ? counts.join(block, last) : counts.join(last, block);
      last = joined == null ? block : joined;
    }
    return null;
  }

  private boolean passes(CountedBlock block) {
    if (!Arrays.equals(at, near(block)) || precedes(end, far(block))) {
      return false;
    }
    CountedBlock.State state = block.read();
    long known = state.countAt(ts);
    if (known < 0
        || known > limit - count
        || (isCheck() && (block.lastWriteTs() > ts || state.firstExpiry() <= until))) {
      return false;
    }
    advance(far(block), known, state.firstExpiry());
    return true;
  }

  /** Moves towards the next bound of a block. */
  private void passKeys(@Nullable CountedBlock ahead) {
    byte[] bound = end;
    boolean sparesBlock = false;
    if (ahead != null && precedes(at, near(ahead))) {
      bound = near(ahead);
    } else if (ahead != null && precedes(at, far(ahead))) {
      bound = far(ahead);
      sparesBlock = ahead.read().countAt(ts) >= 0 && ahead.keys() <= 2L * counts.blockKeys();
    }
    bound = precedes(end, bound) ? end : bound;
    CountedBlock edge = reverse ? counts.edge(bound, at) : counts.edge(at, bound);
    boolean isKnown = edge != null && source.usesBlocks() && passes(edge);
    if (!isKnown && !followsWalk()) {
      walkTo(bound, sparesBlock);
    }
  }

  /* Many first counts of one range at once share a walk. All writers would wait with a check. */
  private boolean followsWalk() {
    if (isCheck()
        || !source.usesBlocks()
        || waitedMillis >= KeyQuery.STEP_MILLIS
        || !counts.isWalkedFrom(at, reverse)
        || !hasTime.getAsBoolean()) {
      return false;
    }
    counts.awaitWalkFrom(at, reverse, WAIT_MILLIS);
    waitedMillis += WAIT_MILLIS;
    return true;
  }

  /**
   * @param sparesBlock whether the keys lie in a block that other counts can still use
   */
  private void walkTo(byte[] bound, boolean sparesBlock) {
    View view = source.view();
    RangeCounts.Walk walk = source.walk();
    try (LiveKeys live = new LiveKeys(view, upTo(bound), ts, reverse, false)) {
      live.pauseUnless(() -> !isChanged(live) && hasTime.getAsBoolean(), counts.blockKeys());
      do {
        walkBlock(live, bound, sparesBlock);
        hasStopped |= live.hasPaused() || !hasTime.getAsBoolean();
      } while (precedes(at, bound) && goesOn() && (walk == null || walk.goesOnFrom(at, reverse)));
    } finally {
      if (walk != null) {
        walk.stops();
      }
    }
  }

  private void walkBlock(LiveKeys live, byte[] bound, boolean sparesBlock) {
    long size = sparesBlock ? Long.MAX_VALUE : counts.blockKeys();
    long most = Math.min(size, limit - count);
    long newerBefore = live.newerKeys();
    long keys = 0;
    long expiring = 0;
    long expiry = NEVER;
    for (byte[] version;
        keys < most && !isChanged(live) && (version = live.next()) != null;
        keys++) {
      if (VersionBytes.expireAt(version) != 0) {
        expiry = Math.min(expiry, VersionBytes.expireAt(version));
        expiring++;
      }
    }
    if (isChanged(live)) {
      hasStopped = true;
      return;
    }
    byte[] next = keys < most && !live.hasPaused() ? bound : Ranges.behind(live.key(), reverse);
    long since = Math.max(live.takeLastChange(), source.watermark());
    boolean isCutByLimit = keys == most && most < size; // no later count ends there
    RangeCounts.Walk walk = source.walk();
    if (walk != null
        && !isCutByLimit
        && live.newerKeys() == newerBefore
        && !isDeletedLater(upTo(next))) {
      boolean isAtBound = Arrays.equals(at, start) || Arrays.equals(next, end);
      walk.counted(
          reverse ? next : at,
          reverse ? at : next,
          new CountedBlock.State(keys, since, expiry, expiring, new long[0]),
          sparesBlock || (keys < size && isAtBound));
    }
    if (isCheck() && expiry <= until) {
      hasStopped = true;
    } else {
      advance(next, keys, expiry);
    }
  }

  private void advance(byte[] bound, long keys, long expiry) {
    count += keys;
    firstExpiry = Math.min(firstExpiry, expiry);
    at = bound;
  }

  private boolean isCheck() {
    return until != NO_CHECK;
  }

  private boolean isChanged(LiveKeys live) {
    return isCheck() && live.newerKeys() > 0;
  }

  private boolean isDeletedLater(KeyRange keys) {
    return source.view().prefixDeletes().stream()
        .anyMatch(delete ->
            delete.commitTs() > ts
                && !KeyRange.prefix(delete.prefix()).intersection(keys).isEmpty());
  }

  private byte[] near(CountedBlock block) {
    return reverse ? block.to : block.from;
  }

  private byte[] far(CountedBlock block) {
    return reverse ? block.from : block.to;
  }

  private KeyRange upTo(byte[] bound) {
    return reverse ? KeyRange.of(bound, at) : KeyRange.of(at, bound);
  }

  private boolean goesOn() {
    return count < limit && !hasStopped && precedes(at, end);
  }

  private boolean precedes(byte[] one, byte[] other) {
    return (reverse ? Arrays.compareUnsigned(other, one) : Arrays.compareUnsigned(one, other)) < 0;
  }
}
