// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks;

import io.kvorum.api.KeyRange;
import io.kvorum.store.codec.VersionBytes;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Walks the newest records of a range, and looks for older versions only of a key whose newest
 * version is above the read timestamp. One thread, as a user of the database.
 */
final class LiveKeys implements AutoCloseable {
  private final View view;
  private final NewestRecords newest;
  private final long readTs;
  private final boolean reverse;

  /** Null if the values are read. */
  private final byte @Nullable [] header;

  /** The dead range that was skipped right before the current record. */
  private DeadRanges.@Nullable Range passed;

  private long newerKeys;
  private long lastChangeTs;

  private BooleanSupplier goesOn = () -> true;
  private int askedAfter = Integer.MAX_VALUE;
  private boolean hasPaused;

  LiveKeys(View view, KeyRange range, long readTs, boolean reverse, boolean withValues) {
    this.view = view;
    this.readTs = readTs;
    this.reverse = reverse;
    this.header = withValues ? null : new byte[VersionBytes.TIMES_BYTES];
    this.newest = view.newest(range, readTs, reverse, this::pass);
  }

  /** Has a move ask whether to go on, whenever it has stepped over so many keys. */
  void pauseUnless(BooleanSupplier goesOn, int keys) {
    this.goesOn = goesOn;
    this.askedAfter = keys;
  }

  /**
   * Moves to the next live key, and returns its version; null at the end or a pause. Without
   * values, the result tells only its timestamps, and only until the next move.
   */
  byte @Nullable [] next() {
    byte[] runBegin = null;
    byte[] lastDead = null;
    byte[] found = null;
    int stepped = 0;
    passed = null;
    boolean more = newest.next();
    for (long skipped = 1; more; skipped++) {
      found = header == null ? newest.version() : newest.version(header);
      if (VersionBytes.commitTs(found) > readTs) {
        newerKeys++;
        found =
            new OlderVersions(view, key(), header == null ? found : newest.version()).at(readTs);
      }
      if (found != null
          && VersionBytes.isLiveAt(found, readTs)
          && (view.prefixDeletes().isEmpty()
              || !Overlay.hides(view.prefixDeletes(), key(), found, readTs))) {
        lastChangeTs = Math.max(lastChangeTs, VersionBytes.commitTs(found));
        break;
      }
      byte[] candidate = key();
      DeadRanges.Range dead = view.deadAround(candidate, readTs);
      if (dead != null) {
        pass(dead);
        more = newest.leave(dead);
        continue;
      }
      long deadSince = found == null ? -1 : DeadRanges.deadSince(found, readTs);
      lastChangeTs = Math.max(lastChangeTs, deadSince < 0 ? readTs : deadSince);
      if (deadSince >= 0) {
        runBegin = runBegin == null ? beginOfRun(candidate) : runBegin;
        lastDead = candidate;
        stepped++;
      }
      passed = null;
      hasPaused = skipped % askedAfter == 0 && !goesOn.getAsBoolean();
      more = !hasPaused && newest.next();
    }
    if (runBegin != null && lastDead != null && stepped >= DeadRanges.MIN_KEYS) {
      view.meetsDead(
          reverse
              ? KeyRange.of(lastDead, runBegin)
              : KeyRange.of(runBegin, DeadRanges.after(lastDead)),
          stepped);
    }
    return more ? found : null;
  }

  /** The key at which the walk stands, in a fresh array. */
  byte[] key() {
    return newest.key();
  }

  /** How many of the keys so far, live or not, were written after the read timestamp. */
  long newerKeys() {
    return newerKeys;
  }

  /** Whether the last move has stopped on a key that is not live, see {@link #pauseUnless}. */
  boolean hasPaused() {
    return hasPaused;
  }

  /**
   * No key that the walk has passed since the last call was written or has expired between the
   * result and the read timestamp.
   */
  long takeLastChange() {
    long last = lastChangeTs;
    lastChangeTs = 0;
    return last;
  }

  private void pass(DeadRanges.Range dead) {
    passed = dead;
    lastChangeTs = Math.max(lastChangeTs, dead.since());
  }

  /* The runs at the head of a queue must adjoin, or their ranges would never merge. */
  private byte[] beginOfRun(byte[] firstDead) {
    if (passed != null) {
      return reverse ? passed.from() : passed.to();
    }
    return reverse ? DeadRanges.after(firstDead) : firstDead;
  }

  @Override
  public void close() {
    newest.close();
  }
}
