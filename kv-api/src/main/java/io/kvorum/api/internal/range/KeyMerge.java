// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal.range;

import static java.util.Objects.requireNonNull;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.internal.call.MissedWriteException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.function.BooleanSupplier;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * Merges ranges by the bytes behind their prefixes. Of entries at one {@link Position}, only one
 * appears. In the answer, the count of an entry is the length of its prefix, and the stop is the
 * last position.
 *
 * @param prefixLengths for each range, how many bytes of its start all its keys share
 * @param isIndex whether the values are read, and decide ties. Otherwise the keys decide them
 * @param after the merge begins behind this position; null for the start
 * @param limit the most entries of a step
 */
public record KeyMerge(
    List<KeyRange> ranges,
    int[] prefixLengths,
    boolean reverse,
    boolean isIndex,
    @Nullable Position after,
    int limit)
    implements KeyQuery {
  /** A range that keeps supplying the next entry is read further ahead, up to so many entries. */
  private static final int MAX_AHEAD = 64;

  /** An entry at its place in the merge. */
  public record Placed(Position position, KeyValue entry) {}

  @Override
  public Answer run(KeySource source, BooleanSupplier hasTime) {
    List<KeyValue> entries = new ArrayList<>();
    LongStream.Builder lengths = LongStream.builder();
    Walk walk = new Walk(source);
    long bytes = 0;
    for (Placed next = walk.next(); next != null; next = walk.next()) {
      entries.add(next.entry());
      lengths.add(next.entry().key().length - next.position().suffix().length);
      bytes += bytesOf(next.entry());
      // Not by the time: the next step would pay for the first entry of each range again.
      if (entries.size() >= limit || bytes >= Answer.MAX_BYTES) {
        return new Answer(entries, lengths.build().toArray(), next.position().bytes(), 0);
      }
    }
    return new Answer(entries, lengths.build().toArray(), null, 0);
  }

  public KeyMerge behind(Position position, int nextLimit) {
    return new KeyMerge(ranges, prefixLengths, reverse, isIndex, position, nextLimit);
  }

  public Placed place(KeyValue entry, int prefixLength) {
    byte[] key = entry.key();
    byte[] suffix = Arrays.copyOfRange(key, prefixLength, key.length);
    return new Placed(new Position(suffix, isIndex ? entry.value() : key), entry);
  }

  private static long bytesOf(KeyValue entry) {
    return entry.key().length + entry.valueLength();
  }

  /** The whole merge, without its limit. Holds one entry of each range, and about a MiB more. */
  public final class Walk {
    private final KeySource source;
    private final Queue<Branch> branches;
    private @Nullable Position last = after;

    /** Its first entry was taken. It is read on only when the next one is needed. */
    private @Nullable Branch taken;

    public Walk(KeySource source) {
      this.source = source;
      Comparator<Branch> rising = Comparator.comparing(branch -> branch.ahead.element().position());
      branches = new PriorityQueue<>(ranges.size(), reverse ? rising.reversed() : rising);
      for (int i = 0; i < ranges.size(); i++) {
        new Branch(ranges.get(i), prefixLengths[i]).queue();
      }
    }

    /** Null at the end. */
    public @Nullable Placed next() {
      while (true) {
        if (taken != null) {
          taken.queue();
        }
        taken = branches.poll();
        if (taken == null) {
          return null;
        } else if (taken.missed != null) {
          throw taken.missed;
        }
        Placed next = taken.ahead.remove();
        if (next.position().follows(last, reverse)) {
          last = next.position();
          return next;
        }
      }
    }

    private final class Branch {
      private final int prefixLength;
      private final Queue<Placed> ahead = new ArrayDeque<>(1);
      private @Nullable KeyRange rest;
      private int batch = 1;
      private @Nullable MissedWriteException missed; // the entry ahead stands for this write

      Branch(KeyRange range, int prefixLength) {
        this.prefixLength = prefixLength;
        rest = range;
        if (after != null) { // the same suffix may have a later tie
          byte[] key =
              Arrays.copyOf(requireNonNull(range.start()), prefixLength + after.suffix().length);
          System.arraycopy(after.suffix(), 0, key, prefixLength, after.suffix().length);
          rest = Ranges.beyond(range, Ranges.behind(key, !reverse), reverse);
        }
      }

      void queue() {
        KeyRange range = rest;
        if (ahead.isEmpty() && range != null && !range.isEmpty()) {
          List<KeyValue> found = scan(range);
          found.forEach(entry -> ahead.add(place(entry, prefixLength)));
          rest = null;
          if (found.size() == batch) {
            KeyValue newest = found.get(batch - 1);
            rest = Ranges.after(range, newest.key(), reverse);
            long share = Answer.MAX_BYTES / ranges.size() / bytesOf(newest);
            batch = (int) Math.max(1, Math.min(share, Math.min(2L * batch, MAX_AHEAD)));
          }
        }
        if (!ahead.isEmpty()) {
          branches.add(this);
        }
      }

      /* A body's own write is refused only at its place in the merge, before its ties. */
      private List<KeyValue> scan(KeyRange range) {
        try {
          return source.scan(range, reverse, batch, isIndex);
        } catch (MissedWriteException own) {
          batch = 1;
          List<KeyValue> before =
              source.scan(Ranges.after(range, own.key, !reverse), reverse, batch, isIndex);
          missed = before.isEmpty() ? own : null;
          return before.isEmpty()
              ? List.of(new KeyValue(Ranges.behind(own.key, !reverse), new byte[0]))
              : before;
        }
      }
    }
  }
}
