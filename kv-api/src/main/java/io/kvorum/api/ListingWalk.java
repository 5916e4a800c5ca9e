// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import io.kvorum.api.internal.ListingIndex;
import io.kvorum.api.internal.ListingReads;
import io.kvorum.api.internal.range.KeyCount;
import io.kvorum.api.internal.range.KeyGroups;
import io.kvorum.api.internal.range.KeyMerge;
import io.kvorum.api.internal.range.KeyQuery;
import io.kvorum.api.internal.range.KeySource;
import io.kvorum.api.internal.range.Position;
import io.kvorum.api.internal.range.Ranges;
import java.util.ArrayList;
import java.util.List;
import java.util.Spliterators;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/*
 * Implementation notes. Counts, offsets and groups are questions about keys, which the store answers
 * next to the data. Each has one fallback, a walk over the entries: for a wrapped store, a member of
 * an earlier release, and index entries that need their rows.
 *
 * An index entry stands for its row, because one commit writes both with one expiry. Groups of a
 * sharded store break that in two ways. Each computes an expiry from its own clock, and the two stay
 * apart if a move brings entry and row together again. And each commits at its own timestamp, between
 * which the application may read.
 */

/** Reads a selection of keys in one direction, for one call of a listing. */
record ListingWalk(KeySelection keys, boolean reverse, RangeReader reader, ListingTime time) {
  /** Small, because a stream scans the entries again whose large values it has not yet read. */
  static final int BATCH = 64;

  private static final int MAX_BATCH = 4_096;
  private static final int BATCH_BYTES = 1 << 20;

  /** A transaction that must confirm more index entries depends on all rows instead of on each. */
  private static final int MAX_SINGLE_ROWS = 32_768;

  /**
   * The keys that a count has passed.
   *
   * @param pinned the whole walk, at the state of the count
   * @param stop null if no key is left
   * @param isExact whether each key is known to be an entry, without a look at its row
   */
  private record Passed(
      ListingWalk pinned, long count, byte @Nullable [] stop, boolean isExact, boolean isSharded) {}

  ListingWalk over(KeySelection other) {
    return new ListingWalk(other, reverse, reader, time);
  }

  ListingWalk through(RangeReader other) {
    return new ListingWalk(keys, reverse, other, time);
  }

  ListingWalk at(long timestamp) {
    return through(reader.at(timestamp));
  }

  ListingWalk pinned() {
    return through(reader.pinned(keys.readScope()));
  }

  ListingWalk behind(byte @Nullable [] position) {
    return position == null ? this : over(keys.behind(position, reverse));
  }

  // ---- entries with their values -------------------------------------------------------------

  /** For a caller that takes at most so many entries. */
  Hits first(int wanted) {
    if (!isOneRangeOfMap()) {
      return new IndexWalk(this, wanted, false);
    } else if (reader instanceof RangeReader.OfTransaction && !keys.hasWholeRanges()) {
      return scans(wanted);
    }
    List<KeyValue> found = reader.scan(keys.range(), reverse, wanted);
    return found.stream().allMatch(entry -> keys.includes(entry.key()))
        ? Hits.of(found.iterator())
        : all();
  }

  /** All entries of one state, in bounded batches. */
  Hits all() {
    if (!isOneRangeOfMap()) {
      return new IndexWalk(this, BATCH, true);
    }
    return reader instanceof RangeReader.OfStore ? streamed() : scans(1);
  }

  /** As {@link #all}, but a map in a transaction is read at once, before the body writes to it. */
  Hits streamed() {
    if (isOneRangeOfMap()) {
      return included(Hits.of(Spliterators.iterator(reader.walk(keys.range(), reverse))));
    } else if (keys.index() != null || reader instanceof RangeReader.OfStore) {
      return all();
    }
    return first(Integer.MAX_VALUE);
  }

  private boolean isOneRangeOfMap() {
    return keys.index() == null && !keys.isMerged();
  }

  private Hits included(Hits hits) {
    return keys.hasWholeRanges()
        ? hits
        : hits.filter(hit -> keys.includes(hit.entry().key()), time);
  }

  /* The batches double, as far as the entries are small. The reader is pinned. */
  private Hits scans(int firstBatch) {
    return included(
        Hits.ofBatches(
            new Supplier<>() {
              private @Nullable KeyRange rest = keys.range();
              private int batch = firstBatch;

              @Override
              public @Nullable List<Hits.Hit> get() {
                KeyRange range = rest;
                if (range == null) {
                  return null;
                }
                List<KeyValue> found = reader.scan(range, reverse, batch);
                rest =
                    found.size() < batch
                        ? null
                        : Ranges.after(range, found.get(batch - 1).key(), reverse);
                long longest = found.stream().mapToLong(EntryPages::bytesOf).max().orElse(1);
                batch = (int) Math.min(Math.min(2L * batch, 4 * BATCH), 1 + BATCH_BYTES / longest);
                return found.stream().map(Hits.Hit::of).toList();
              }
            }));
  }

  // ---- keys alone ----------------------------------------------------------------------------

  long count() {
    if (keys.hasWholeRanges()) {
      Passed all = pass(Long.MAX_VALUE);
      if (all != null) {
        return all.isExact ? all.count : confirmed(all).count(time);
      } else if (keys.index() != null) {
        return all().count(time);
      }
    }
    if (!isOneRangeOfMap()) {
      return pinned().positions().count(time);
    }
    return reader.count(
        keys.range(),
        key -> {
          time.checkAtEntry();
          return keys.includes(key);
        });
  }

  /** The rest of the walk, at the state in which so many entries were passed. */
  ListingWalk skip(long entries) {
    Passed passed = keys.hasWholeRanges() && !keys.isMerged() ? pass(entries) : null;
    if (passed != null && passed.isExact) {
      return passed.pinned.over(
          passed.stop == null ? keys.nothing() : keys.beyond(passed.stop, reverse));
    }
    ListingWalk pinned = passed == null ? pinned() : passed.pinned;
    Hits positions = passed == null ? pinned.positions() : confirmed(passed);
    Hits.Hit last = positions.next();
    for (long i = 1; i < entries && last != null; i++) {
      time.checkAtEntry();
      last = positions.next();
    }
    return last == null ? pinned.over(keys.nothing()) : pinned.behind(last.position());
  }

  /** All entries, of which only the positions are needed. The reader is pinned. */
  private Hits positions() {
    if (keys.index() == null) {
      return keys.isMerged() ? mergedKeys(BATCH) : all();
    }
    Passed probe = probe();
    if (probe == null) {
      return all();
    }
    return probe.isExact && keys.isMerged() ? mergedKeys(BATCH) : confirmed(probe);
  }

  /** Runs of entries that share the next component, see {@link KeyGroups}. The reader is pinned. */
  Hits runs(int batch) {
    Passed probe = keys.hasWholeRanges() && !keys.isMerged() ? probe() : null;
    if (probe == null || !probe.isExact) {
      return positions();
    }
    return Hits.ofBatches(
        new Supplier<>() {
          private KeyRange rest = keys.range();

          @Override
          public @Nullable List<Hits.Hit> get() {
            if (rest.isEmpty()) {
              return null;
            } else if (!rest.equals(keys.range())) {
              time.check();
            }
            KeyGroups query =
                new KeyGroups(
                    rest,
                    reverse,
                    keys.prefix().length,
                    keys.nextLayout(),
                    Math.min(batch, MAX_BATCH));
            ListingReads.Step step = reader.query(query, keys.readScope(), null);
            KeyQuery.Answer answer = step != null ? step.answer() : query.run(source(), () -> true);
            rest =
                answer.stop() == null
                    ? keys.nothing().range()
                    : Ranges.beyond(rest, answer.stop(), reverse);
            List<Hits.Hit> runs = new ArrayList<>();
            for (KeyValue first : answer.entries()) {
              runs.add(new Hits.Hit(first.key(), first, answer.counts()[runs.size()]));
            }
            return runs;
          }
        });
  }

  /** The keys of a merged map, or the entries of a merged index. The reader is pinned. */
  Hits mergedKeys(int firstBatch) {
    return included(
        Hits.ofBatches(
            new Supplier<>() {
              private @Nullable KeyMerge rest =
                  keys.merge(reverse, Math.min(firstBatch, MAX_BATCH));
              private KeyMerge.@Nullable Walk here;

              @Override
              public @Nullable List<Hits.Hit> get() {
                KeyMerge query = rest;
                if (query == null) {
                  return null;
                }
                ListingReads.Step step =
                    here == null ? reader.query(query, keys.readScope(), null) : null;
                if (step == null) {
                  here = here == null ? query.new Walk(source()) : here;
                  KeyMerge.Placed next = here.next();
                  return next == null ? null : List.of(hit(next));
                }
                byte[] stop = step.answer().stop();
                rest =
                    stop == null
                        ? null
                        : query.behind(Position.of(stop), Math.min(4 * query.limit(), MAX_BATCH));
                List<Hits.Hit> hits = new ArrayList<>();
                for (KeyValue entry : step.answer().entries()) {
                  hits.add(hit(query.place(entry, (int) step.answer().counts()[hits.size()])));
                }
                return hits;
              }
            }));
  }

  private static Hits.Hit hit(KeyMerge.Placed placed) {
    return new Hits.Hit(placed.position().bytes(), placed.entry(), 1);
  }

  private KeySource source() {
    return reader.asSource(keys.readScope(), time);
  }

  /**
   * Tells the index of an entry without its row, if a count would trust it. The reader is pinned.
   */
  void reportUnconfirmed(KeyValue entry) {
    ListingIndex index = keys.index();
    if (index == null || index.hasStaleEntries()) {
      return;
    }
    Passed one = over(keys.only(entry.key())).pass(Long.MAX_VALUE);
    // A body may have rewritten the entry since the walk read it.
    if (one != null
        && one.isExact
        && one.count == 1
        && reader.getAll(List.of(entry.key())).contains(entry)) {
      index.foundStaleEntry();
    }
  }

  /* Tells whether the keys are exact. In a sharded store that takes a count of all index entries. */
  private @Nullable Passed probe() {
    Passed one = pass(1);
    return one != null && one.isSharded && keys.index() != null ? pass(Long.MAX_VALUE) : one;
  }

  /* Null if the store does not count. */
  private @Nullable Passed pass(long limit) {
    ListingIndex index = keys.index();
    Passed passed = null;
    for (List<KeyRange> rest = keys.ranges(); !rest.isEmpty(); time.check()) {
      long before = passed == null ? 0 : passed.count;
      KeyCount query = new KeyCount(rest, reverse, limit - before);
      ListingReads.Step step = passed == null ? firstStep(query) : passed.pinned.laterStep(query);
      if (step == null) {
        return null;
      }
      boolean isSharded = step.spread() != ListingReads.Spread.UNSHARDED;
      boolean needsRows =
          (index != null && index.hasStaleEntries())
              || (isSharded && step.answer().firstExpiry() != KeySource.NEVER)
              || (step.spread() == ListingReads.Spread.SPLIT && reader.mayBeTorn());
      boolean isExact = (passed == null || passed.isExact) && (index == null || !needsRows);
      byte[] stop = step.answer().stop();
      passed =
          new Passed(
              at(step.timestamp()), before + step.answer().total(), stop, isExact, isSharded);
      if (stop == null || passed.count == limit) {
        break;
      }
      rest = Ranges.beyond(rest, stop, reverse);
    }
    return passed;
  }

  private ListingReads.@Nullable Step firstStep(KeyCount query) {
    ListingIndex index = keys.index();
    ListingReads.Step step =
        reader.query(query, keys.readScope(), index == null ? null : index.stateKey());
    if (step != null && index != null) {
      var unused = index.confirmation(step.state()); // refuses an index that was dropped
    }
    return step;
  }

  /* A first count may outlast the retention. The fallback's cursor keeps its state alive. */
  private ListingReads.@Nullable Step laterStep(KeyCount query) {
    try {
      return reader.query(query, keys.readScope(), null);
    } catch (ReadTimestampCompactedException e) {
      return null;
    }
  }

  /* The entries whose rows confirm them. */
  private static Hits confirmed(Passed entries) {
    ListingWalk walk = entries.pinned;
    if (walk.reader instanceof RangeReader.OfTransaction in && entries.count > MAX_SINGLE_ROWS) {
      long unused =
          walk.over(KeySelection.of(walk.keys.format(), walk.keys.format().range())).count();
      return walk.through(new RangeReader.OfTransaction(in.transaction(), true)).all();
    }
    return walk.all();
  }
}
