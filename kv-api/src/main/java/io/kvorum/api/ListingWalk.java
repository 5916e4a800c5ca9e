// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import static java.util.Objects.requireNonNullElseGet;

import io.kvorum.api.internal.ListingReads;
import io.kvorum.api.internal.range.KeyGroups;
import io.kvorum.api.internal.range.KeyMerge;
import io.kvorum.api.internal.range.KeyQuery;
import io.kvorum.api.internal.range.KeySource;
import io.kvorum.api.internal.range.Position;
import io.kvorum.api.internal.range.Ranges;
import java.util.ArrayList;
import java.util.List;
import java.util.Spliterators;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Reads a selection of keys in one direction, for one call of a listing. {@link ListingPlan} counts
 * and skips them.
 *
 * @param narrow if set, the reader shows the newest state of the selected index entries, but maybe
 *     not of their rows
 */
record ListingWalk(
    KeySelection keys,
    boolean reverse,
    RangeReader reader,
    ListingTime time,
    @Nullable Narrowed narrow) {
  /** Small, because a stream scans the entries again whose large values it has not yet read. */
  static final int BATCH = 64;

  private static final int MAX_BATCH = 4_096;
  private static final int BATCH_BYTES = 1 << 20;

  /**
   * A narrow snapshot.
   *
   * @param again begins the walk again at a later timestamp; null if it needs only another reader
   */
  record Narrowed(ListingReads.Narrow snapshot, @Nullable LongFunction<ListingWalk> again) {}

  ListingWalk(KeySelection keys, boolean reverse, RangeReader reader, ListingTime time) {
    this(keys, reverse, reader, time, null);
  }

  ListingWalk over(KeySelection other) {
    return new ListingWalk(other, reverse, reader, time, narrow);
  }

  ListingWalk through(RangeReader other) {
    return new ListingWalk(keys, reverse, other, time);
  }

  /** At a timestamp that the reader has reported. */
  ListingWalk at(long timestamp) {
    return new ListingWalk(keys, reverse, reader.at(timestamp), time, narrow);
  }

  /** At one state, which is right for all that the walk reads. */
  ListingWalk pinned() {
    return keys.index() == null ? pinnedToKeys() : narrow == null ? pinnedToScope() : widened();
  }

  /** At one state, which may be {@link #narrow}. */
  ListingWalk pinnedToKeys() {
    return narrow != null ? this : requireNonNullElseGet(narrowed(), this::pinnedToScope);
  }

  private ListingWalk pinnedToScope() {
    return through(reader.pinned(keys.readScope()));
  }

  /**
   * At a state for which only writes of the selected keys were awaited. Null if the reader has no
   * such states, or if these keys are the whole scope anyway.
   */
  @Nullable ListingWalk narrowed() {
    ListingReads.Narrow snapshot =
        isOneRangeOfMap() ? null : reader.narrowSnapshotOf(keys.readScope(), keys.awaited());
    if (snapshot == null) {
      return null;
    }
    boolean isWide = keys.index() == null || snapshot.covers(List.of(keys.readScope()));
    return new ListingWalk(
        keys,
        reverse,
        reader.at(snapshot.timestamp()),
        time,
        isWide ? null : new Narrowed(snapshot, null));
  }

  /** At a state that is right for the rows too. */
  ListingWalk widened() {
    if (narrow == null) {
      return this;
    }
    long timestamp = narrow.snapshot.widened();
    return narrow.again == null ? through(reader.at(timestamp)) : narrow.again.apply(timestamp);
  }

  /** For a walk whose selection depends on its state. */
  ListingWalk widenedBy(LongFunction<ListingWalk> again) {
    return narrow == null
        ? this
        : new ListingWalk(keys, reverse, reader, time, new Narrowed(narrow.snapshot, again));
  }

  /** The whole selection from its other end. */
  ListingWalk reversed() {
    return new ListingWalk(keys.fromItsStart(), !reverse, reader, time, narrow);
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
    return oneRange();
  }

  private Hits oneRange() {
    return reader instanceof RangeReader.OfStore ? walked() : scans(1);
  }

  private Hits walked() {
    return included(Hits.of(Spliterators.iterator(reader.walk(keys.range(), reverse))));
  }

  /** As {@link #all}, but a map in a transaction is read at once, before the body writes to it. */
  Hits streamed() {
    if (isOneRangeOfMap()) {
      return walked();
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

  /** All entries, without the rows of an index. The reader is pinned. */
  Hits positions() {
    return keys.isMerged() ? mergedKeys(BATCH) : oneRange();
  }

  /** Runs of keys that share the next component, see {@link KeyGroups}. The reader is pinned. */
  Hits runs(int batch) {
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
}
