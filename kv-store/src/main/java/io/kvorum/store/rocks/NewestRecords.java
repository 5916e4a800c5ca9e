// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks;

import io.kvorum.api.KeyRange;
import io.kvorum.store.codec.StoreKeys;
import io.kvorum.store.rocks.db.RecordIterator;
import io.kvorum.store.rocks.db.RecordReader;
import java.util.Arrays;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/*
 * Implementation notes. Once the collector has deleted the keys of a dead range, an iterator never
 * stands on one of them: RocksDB steps over its own tombstones inside one move, and stops only at a
 * record or a bound. So each stretch between two long dead ranges gets an iterator of its own.
 */
/** Walks the newest records of a range of user keys, around long dead ranges. One thread. */
final class NewestRecords implements AutoCloseable {

  private final RecordReader records;
  private final DeadRanges.Known known;
  private final long ts;
  private final boolean reverse;
  private final Consumer<DeadRanges.Range> passed;

  /** The keys that lie ahead, those of the open stretch included. */
  private KeyRange rest;

  private @Nullable RecordIterator stretch;

  /** The dead range at which the open stretch ends; null: it ends with the walk. */
  private DeadRanges.@Nullable Range bound;

  private boolean ended;

  /**
   * @param known valid for these records
   * @param passed is told of each dead range that the walk goes around, before the next record
   */
  NewestRecords(
      RecordReader records,
      KeyRange range,
      DeadRanges.Known known,
      long ts,
      boolean reverse,
      Consumer<DeadRanges.Range> passed) {
    this.records = records;
    this.rest = range;
    this.known = known;
    this.ts = ts;
    this.reverse = reverse;
    this.passed = passed;
  }

  /** Moves to the next record; false at the end, and from then on. */
  boolean next() {
    if (ended) {
      return false;
    }
    RecordIterator open = stretch;
    return goOn(open == null ? begin() : reverse ? open.previous() : open.next());
  }

  /** Moves to the next record behind the dead range in which the walk stands. */
  boolean leave(DeadRanges.Range dead) {
    RecordIterator open = standing();
    if (!reverse) {
      return goOn(open.seek(StoreKeys.newest(dead.to())));
    }
    byte[] from = StoreKeys.newest(dead.from());
    boolean more = open.seekBackwards(from);
    return goOn((more && Arrays.equals(open.key(), from)) ? open.previous() : more);
  }

  /** The user's key. */
  byte[] key() {
    return StoreKeys.userKeyOfNewest(standing().key());
  }

  byte[] version() {
    return standing().value();
  }

  /** Fills an array with the first bytes of the version, and returns it. */
  byte[] version(byte[] header) {
    standing().beginningOfValue(header);
    return header;
  }

  private RecordIterator standing() {
    return Objects.requireNonNull(stretch);
  }

  private boolean goOn(boolean hasRecord) {
    boolean found = hasRecord;
    for (DeadRanges.Range dead = bound; !found && dead != null; dead = bound) {
      passed.accept(dead);
      rest = rest.intersection(reverse ? KeyRange.of(null, dead.from()) : KeyRange.from(dead.to()));
      found = begin();
    }
    ended = !found;
    return found;
  }

  /** Opens the next stretch, and moves to its first record. */
  private boolean begin() {
    close();
    DeadRanges.Range dead = known.firstLong(rest, ts, reverse);
    bound = dead;
    KeyRange keys =
        dead == null
            ? rest
            : rest.intersection(
                reverse ? KeyRange.from(dead.to()) : KeyRange.of(null, dead.from()));
    if (keys.isEmpty()) {
      return false;
    }
    RecordIterator open =
        records.records(StoreKeys.newestFrom(keys.start()), StoreKeys.newestTo(keys.end()));
    stretch = open;
    return reverse ? open.last() : open.first();
  }

  @Override
  public void close() {
    if (stretch != null) {
      stretch.close();
      stretch = null;
    }
  }
}
