// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.backup.format;

import io.kvorum.api.LogPosition;
import io.kvorum.raft.internal.backup.storage.BackupStorage;
import java.io.IOException;
import java.nio.file.Path;
import java.util.AbstractList;
import java.util.Arrays;
import java.util.Collections;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.RandomAccess;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * The log files of a folder, the oldest first. A month in a bucket has a million, so each takes 8
 * bytes here. Immutable.
 */
public final class LogListing extends AbstractList<LogFile> implements RandomAccess {

  /** An election seldom takes more terms. */
  private static final int NEAR_TERMS = 4;

  private static final int NEAR_DIGITS = 2;

  private final Path folder;
  private final NavigableMap<Integer, Long> terms = new TreeMap<>(); // by their first file
  private final long[] indexes;

  /** Lists all of them. */
  public LogListing(Path folder) throws IOException {
    this(folder, LogFile.PREFIX);
  }

  private LogListing(Path folder, String start) throws IOException {
    SortedMap<Long, LongStream.Builder> found = new TreeMap<>();
    AtomicInteger count = new AtomicInteger();
    BackupStorage.NameVisitor collect =
        name -> {
          LogPosition begin = LogFile.begin(name).orElse(null);
          if (begin != null) {
            found.computeIfAbsent(begin.term(), any -> LongStream.builder()).add(begin.index());
            count.incrementAndGet();
          }
        };
    BackupStorage.of(folder).names(LogFile.directory(folder), start, collect);
    long[] all = new long[count.get()];
    AtomicInteger next = new AtomicInteger();
    found.forEach((term, ofTerm) -> {
      int first = next.get();
      terms.put(first, term);
      ofTerm.build().forEach(index -> all[next.getAndIncrement()] = index);
      Arrays.sort(all, first, next.get());
    });
    this.folder = folder;
    this.indexes = all;
  }

  /**
   * The file that holds an entry, usually without listing all. The names with the same first digits
   * are a range of indexes, which is widened until a file begins in it.
   */
  public static Optional<LogFile> holding(Path folder, LogPosition entry) throws IOException {
    String digits = Long.toString(Math.max(0, entry.index() - 1));
    for (long term = entry.term(); term >= 0 && term > entry.term() - NEAR_TERMS; term--) {
      for (int same = Math.max(0, digits.length() - NEAR_DIGITS); same >= 0; same--) {
        String start = digits.substring(0, same);
        long least = same == 0 ? -1 : Long.parseLong(start + "0".repeat(digits.length() - same));
        Optional<LogFile> file =
            new LogListing(folder, LogFile.PREFIX + term + "_" + start)
                .stream()
                    .filter(each ->
                        least <= each.begin().index() && each.begin().index() < entry.index())
                    .max(LogFile.ORDER);
        if (file.isPresent()) {
          return file;
        }
      }
    }
    return new LogListing(folder)
        .stream().filter(file -> Positions.isBehind(file.begin(), entry)).max(LogFile.ORDER);
  }

  @Override
  public LogFile get(int number) {
    return LogFile.at(folder, begin(number));
  }

  private LogPosition begin(int number) {
    return new LogPosition(terms.floorEntry(number).getValue(), indexes[number]);
  }

  @Override
  public int size() {
    return indexes.length;
  }

  /** The files that begin after a position, in the order of {@link Positions#ORDER}. */
  Stream<LogFile> above(LogPosition position) {
    return IntStream.range(countUpTo(position), size()).mapToObj(this::get);
  }

  /** The only file in which the entry after a position can be. */
  public Optional<LogFile> after(LogPosition position) {
    for (int i = countUpTo(position) - 1; i >= 0; i--) {
      if (Positions.leadsTo(begin(i), position)) {
        return Optional.of(get(i));
      }
    }
    return Optional.empty();
  }

  private int countUpTo(LogPosition position) {
    int found = Collections.binarySearch(this, LogFile.at(folder, position), LogFile.ORDER);
    return found < 0 ? -found - 1 : found + 1;
  }
}
