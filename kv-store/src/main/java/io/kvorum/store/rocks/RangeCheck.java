// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks;

import io.kvorum.api.KeyRange;
import io.kvorum.api.internal.range.KeySource;
import io.kvorum.store.ArgumentChecks;
import io.kvorum.store.codec.VersionBytes;
import org.jspecify.annotations.Nullable;

/*
 * Implementation notes. Only a walk finds a changed key. Memory lets it begin later: at a bound
 * before which it would have found nothing, with the number of keys that it would have passed. So
 * replicas reach the same verdict whatever each of them remembers.
 */

/** Looks for the first key of a range that has changed, see {@link io.kvorum.api.RaftBatch}. */
final class RangeCheck {

  /** A range of no more blocks is not worth remembering. Most are read once, as a step of work. */
  private static final long SHORT_BLOCKS = 4;

  private final PendingBatch batch;
  private final KeyRange range;
  private final long ts;
  private final long until;
  private final int maxKeys;
  private long visible;
  private byte @Nullable [] changed;

  private RangeCheck(PendingBatch batch, KeyRange range, long ts, long until, int maxKeys) {
    this.batch = batch;
    this.range = range;
    this.ts = ts;
    this.until = until;
    this.maxKeys = maxKeys;
  }

  static byte @Nullable [] firstKeyChanged(
      Engine engine, PendingBatch batch, KeyRange range, long ts, long until, int maxKeys) {
    boolean mustCount = maxKeys < Integer.MAX_VALUE;
    if (range.isEmpty() || (!mustCount && batch.isKnownUnchanged(range, ts, until))) {
      return null;
    }
    RangeCheck check = new RangeCheck(batch, range, ts, until, maxKeys);
    RangeCounts counts = engine.counts();
    if (counts.hasBlockIn(range) || !check.walks(range, SHORT_BLOCKS * counts.blockKeys())) {
      KeyRange rest = check.passUnchanged(engine);
      var _ = rest == null || check.walks(rest, Long.MAX_VALUE);
    }
    return check.changed;
  }

  /** Begins anew, and passes the keys that certainly are unchanged. Returns the rest, if any. */
  private @Nullable KeyRange passUnchanged(Engine engine) {
    visible = 0;
    KeyRange stored = batch.storedPart(range, ts);
    if (stored.isEmpty()) {
      return range;
    }
    KeySource.Counted passed;
    try (QueriedKeys keys = new QueriedKeys(engine, stored, ts)) {
      passed = BlockCount.ofUnchanged(keys, stored, maxKeys + 1L, until);
    }
    pass(passed.count());
    byte[] bound = passed.stop() != null ? passed.stop() : stored.end();
    if (bound == null) {
      return null;
    }
    KeyRange rest = KeyRange.of(bound, range.end());
    return rest.isEmpty() ? null : rest;
  }

  /** Returns false if it has given up, behind the most keys. */
  private boolean walks(KeyRange keys, long mostKeys) {
    batch.forEachNewest(
        keys,
        ts,
        (key, newest) -> {
          if (VersionBytes.isChangeWithin(newest, ts, until)) {
            changed = key.clone();
            return false;
          }
          pass(VersionBytes.isLiveAt(newest, ts) ? 1 : 0);
          return visible <= mostKeys;
        });
    return visible <= mostKeys;
  }

  private void pass(long keys) {
    visible += keys;
    if (keys > 0 && visible > maxKeys) {
      throw ArgumentChecks.tooManyKeys(range, maxKeys);
    }
  }
}
