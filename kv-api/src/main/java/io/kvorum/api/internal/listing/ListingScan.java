// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal.listing;

import static java.util.Objects.requireNonNullElseGet;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.internal.ListingReads;
import io.kvorum.api.internal.range.KeyGroups;
import io.kvorum.api.internal.range.KeyMerge;
import io.kvorum.api.internal.range.KeyQuery;
import io.kvorum.api.internal.range.KeySource;
import io.kvorum.api.internal.range.Position;
import io.kvorum.api.internal.range.Ranges;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Reads a selection of keys in one direction, for one call of a listing. {@link CountPlan} counts
 * and skips them.
 *
 * @param narrow if set, the reader shows the newest state of the selected index entries, but maybe
 *     not of their rows
 * @param owner if set, it confirms what the scan reads
 */
public record ListingScan(
    KeySelection keys,
    boolean reverse,
    RangeReader reader,
    ReadDeadline time,
    @Nullable Narrowed narrow,
    @Nullable ListingOwner owner) {
  /** Small, because a stream scans the entries again whose large values it has not yet read. */
  static final int BATCH = 64;

  private static final int MAX_BATCH = 4_096;
  private static final int BATCH_BYTES = 1 << 20;

  /**
   * A narrow snapshot.
   *
   * @param again begins the scan again at a later timestamp; null if it needs only another reader
   */
  record Narrowed(ListingReads.Narrow snapshot, @Nullable LongFunction<ListingScan> again) {}

  public ListingScan(KeySelection keys, boolean reverse, RangeReader reader, ReadDeadline time) {
    this(keys, reverse, reader, time, null, null);
  }

  /** This scan under the checks of its owner. A scan of an index reads the schema by itself. */
  public ListingScan checkedBy(ListingOwner checker) {
    return keys.index() != null
        ? this
        : new ListingScan(keys, reverse, checker.checked(reader), time, narrow, checker);
  }

  /** See {@link ListingOwner#confirm}. */
  public void confirm(@Nullable KeyValue entry) {
    if (owner != null) {
      owner.confirm(reader, entry);
    }
  }

  /** These matches, each of them confirmed. A confirmation that has failed is repeated. */
  MatchCursor confirmed(MatchCursor matches) {
    return new MatchCursor() {
      private @Nullable Match pending;
      private boolean hasFound;

      @Override
      public @Nullable Match next() {
        Match match = pending != null ? pending : matches.next();
        pending = match;
        if (match != null || !hasFound) {
          confirm(match == null ? null : match.entry());
        }
        pending = null;
        hasFound |= match != null;
        return match;
      }
    };
  }

  ListingScan over(KeySelection other) {
    return new ListingScan(other, reverse, reader, time, narrow, owner);
  }

  public ListingScan through(RangeReader other) {
    return new ListingScan(keys, reverse, other, time, null, owner);
  }

  /** At a timestamp that the reader has reported. */
  ListingScan at(long timestamp) {
    return new ListingScan(keys, reverse, reader.at(timestamp), time, narrow, owner);
  }

  /** At one state, which is right for all that the scan reads. */
  ListingScan pinned() {
    return keys.index() == null ? pinnedToKeys() : narrow == null ? pinnedToScope() : widened();
  }

  /** At one state, which may be {@link #narrow}. */
  ListingScan pinnedToKeys() {
    return narrow != null ? this : requireNonNullElseGet(narrowed(), this::pinnedToScope);
  }

  private ListingScan pinnedToScope() {
    return through(reader.pinned(keys.readScope()));
  }

  /**
   * At a state for which only writes of the selected keys were awaited. Null if the reader has no
   * such states, or if these keys are the whole scope anyway.
   */
  @Nullable ListingScan narrowed() {
    ListingReads.Narrow snapshot =
        isOneRangeOfMap() ? null : reader.narrowSnapshotOf(keys.readScope(), keys.awaited());
    if (snapshot == null) {
      return null;
    }
    boolean isWide = keys.index() == null || snapshot.covers(List.of(keys.readScope()));
    return new ListingScan(
        keys,
        reverse,
        reader.at(snapshot.timestamp()),
        time,
        isWide ? null : new Narrowed(snapshot, null),
        owner);
  }

  /** At a state that is right for the rows too. */
  ListingScan widened() {
    if (narrow == null) {
      return this;
    }
    long timestamp = narrow.snapshot.widened();
    return narrow.again == null ? through(reader.at(timestamp)) : narrow.again.apply(timestamp);
  }

  /** For a scan whose selection depends on its state. */
  ListingScan widenedBy(LongFunction<ListingScan> again) {
    return narrow == null
        ? this
        : new ListingScan(keys, reverse, reader, time, new Narrowed(narrow.snapshot, again), owner);
  }

  /** The whole selection from its other end. */
  ListingScan reversed() {
    return new ListingScan(keys.fromItsStart(), !reverse, reader, time, narrow, owner);
  }

  ListingScan behind(byte @Nullable [] position) {
    return position == null ? this : over(keys.behind(position, reverse));
  }

  // ---- entries with their values -------------------------------------------------------------

  /** For a caller that takes at most so many entries. */
  MatchCursor first(int wanted) {
    if (!isOneRangeOfMap()) {
      return new IndexScan(this, wanted, false);
    } else if (reader instanceof RangeReader.OfTransaction && !keys.hasWholeRanges()) {
      return scans(wanted);
    }
    List<KeyValue> found = reader.scan(keys.range(), reverse, wanted);
    return found.stream().allMatch(entry -> keys.includes(entry.key()))
        ? MatchCursor.of(found.iterator())
        : all();
  }

  /** All entries of one state, in bounded batches. */
  MatchCursor all() {
    if (!isOneRangeOfMap()) {
      return new IndexScan(this, BATCH, true);
    }
    return oneRange();
  }

  private MatchCursor oneRange() {
    return reader instanceof RangeReader.OfStore ? walked() : scans(1);
  }

  private MatchCursor walked() {
    return included(reader.walk(keys.range(), reverse));
  }

  /** As {@link #all}, but a map in a transaction does not show the body's later writes. */
  MatchCursor streamed() {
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

  private MatchCursor included(MatchCursor matches) {
    return keys.hasWholeRanges()
        ? matches
        : matches.filter(match -> keys.includes(match.entry().key()), time);
  }

  /* The batches double, as far as the entries are small. The reader is pinned. */
  private MatchCursor scans(int firstBatch) {
    return included(
        MatchCursor.ofScans(
            keys.range(),
            reverse,
            firstBatch,
            (rest, limit) -> reader.scan(rest, reverse, limit),
            found -> {
              long longest = found.stream().mapToLong(EntryPages::bytesOf).max().orElse(1);
              return Math.min(Math.min(2L * found.size(), 4 * BATCH), 1 + BATCH_BYTES / longest);
            }));
  }

  // ---- keys alone ----------------------------------------------------------------------------

  /** All entries, without the rows of an index. The reader is pinned. */
  MatchCursor positions() {
    return keys.isMerged() ? mergedKeys(BATCH) : oneRange();
  }

  /** Runs of keys that share the next component, see {@link KeyGroups}. The reader is pinned. */
  MatchCursor runs(int batch) {
    return MatchCursor.ofBatches(
        new Supplier<>() {
          private KeyRange rest = keys.range();

          @Override
          public @Nullable List<Match> get() {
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
            ListingReads.QueryResult step = reader.query(query, keys.readScope(), null);
            KeyQuery.Answer answer = step != null ? step.answer() : query.run(source(), () -> true);
            rest =
                answer.stop() == null
                    ? keys.nothing().range()
                    : Ranges.beyond(rest, answer.stop(), reverse);
            List<Match> runs = new ArrayList<>();
            for (KeyValue first : answer.entries()) {
              runs.add(new Match(first.key(), first, answer.counts()[runs.size()]));
            }
            return runs;
          }
        });
  }

  /** The keys of a merged map, or the entries of a merged index. The reader is pinned. */
  MatchCursor mergedKeys(int firstBatch) {
    return included(
        MatchCursor.ofBatches(
            new Supplier<>() {
              private @Nullable KeyMerge rest =
                  keys.merge(reverse, Math.min(firstBatch, MAX_BATCH));
              private KeyMerge.@Nullable Walk here;

              @Override
              public @Nullable List<Match> get() {
                KeyMerge query = rest;
                if (query == null) {
                  return null;
                }
                ListingReads.QueryResult step =
                    here == null ? reader.query(query, keys.readScope(), null) : null;
                if (step == null) {
                  here = here == null ? query.new Walk(source()) : here;
                  KeyMerge.Placed next = here.next();
                  return next == null ? null : List.of(match(next));
                }
                byte[] stop = step.answer().stop();
                rest =
                    stop == null
                        ? null
                        : query.behind(Position.of(stop), Math.min(4 * query.limit(), MAX_BATCH));
                List<Match> matches = new ArrayList<>();
                for (KeyValue entry : step.answer().entries()) {
                  matches.add(
                      match(query.place(entry, (int) step.answer().counts()[matches.size()])));
                }
                return matches;
              }
            }));
  }

  private static Match match(KeyMerge.Placed placed) {
    return new Match(placed.position().bytes(), placed.entry(), 1);
  }

  private KeySource source() {
    return reader.asSource(keys.readScope(), time);
  }
}
