// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster.diagnosis;

import io.kvorum.api.KeyRange;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.StoreReader;
import io.kvorum.api.UnavailableException;
import io.kvorum.fsm.interpret.Holdings;
import io.kvorum.fsm.interpret.LogTime;
import io.kvorum.fsm.interpret.RecordedCommit;
import io.kvorum.fsm.interpret.StateReads;
import io.kvorum.raft.internal.runtime.Deadline;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.zip.CRC32C;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/*
 * Implementation notes. The commit records name the keys that have changed, and the store still has
 * their earlier versions. So growth needs no counter on the write path. Each prefix keeps the keys
 * with the lowest hashes as its sample, and the highest of these hashes tells which share of the
 * changed keys that is. A sample of keys, unlike one of writes, sees nothing of an entry that came
 * and went. Deletes of older entries still make noise, so the sum must stand out from its error.
 */
/**
 * How a prefix has grown between two timestamps. Values that expire within a day do not count.
 *
 * @param prefix empty for the keys of too many different prefixes
 * @param isPart whether there were too many commits, so that the later ones do not count
 */
record Growth(ByteString prefix, long keys, long bytes, boolean isPart) {

  private static final int MAX_CHANGES = 200_000;

  /** A longer key counts as several changes, which bounds the memory of the samples. */
  private static final int CHANGE_BYTES = 128;

  private static final int MAX_PREFIXES = 64;
  private static final int SAMPLE_KEYS = 128;
  private static final int PAGE_RECORDS = 16;
  private static final int STANDARD_ERRORS = 4;
  private static final long LASTING_MILLIS = TimeUnit.DAYS.toMillis(1);

  /** A few large values are no trend. */
  private static final int MIN_KEYS = 20;

  /**
   * The prefixes that have grown, the fastest first.
   *
   * @throws UnavailableException at the deadline
   */
  static List<Growth> between(StoreReader store, long from, long to, Deadline deadline) {
    Changes changes = new Changes(StateReads.held(store).holdings(), from);
    long read = changes.read(store, to, deadline);
    return changes.samples.entrySet().stream()
        .filter(sample -> sample.getValue().size() >= MIN_KEYS)
        .filter(sample -> !changes.cleared.contains(sample.getKey()))
        .map(sample -> estimate(sample.getKey(), sample.getValue(), store, from, read, deadline))
        .filter(growth -> growth.keys() >= MIN_KEYS && growth.bytes() > 0)
        .map(part -> new Growth(part.prefix, part.keys, part.bytes, changes.count >= MAX_CHANGES))
        .sorted(Comparator.comparingLong(Growth::bytes).reversed())
        .toList();
  }

  private static Growth estimate(
      ByteString prefix,
      NavigableMap<Long, byte[]> sample,
      StoreReader store,
      long from,
      long to,
      Deadline deadline) {
    long keys = 0;
    long bytes = 0;
    double squares = 0;
    for (byte[] key : sample.values()) {
      check(deadline);
      long before = size(store, key, from);
      long after = size(store, key, to);
      keys += Long.signum(after) - Long.signum(before);
      bytes += after - before;
      squares += Math.pow((double) (after - before), 2);
    }
    if (sample.size() < SAMPLE_KEYS) {
      return new Growth(prefix, keys, bytes, false);
    }
    double share = (double) sample.lastKey() / Long.MAX_VALUE;
    return bytes < STANDARD_ERRORS * Math.sqrt(squares * (1 - share))
        ? new Growth(prefix, 0, 0, false)
        : new Growth(prefix, Math.round(keys / share), Math.round(bytes / share), false);
  }

  private static long size(StoreReader store, byte[] key, long ts) {
    try (MvccCursor cursor = store.openCursor(KeyRange.only(key), ts, false)) {
      boolean lasts =
          cursor.next()
              && (cursor.expireAt() == 0
                  || cursor.expireAt() > LogTime.after(cursor.commitTs(), LASTING_MILLIS));
      return lasts ? key.length + cursor.valueLength() : 0;
    }
  }

  private static void check(Deadline deadline) {
    if (deadline.hasPassed()) {
      throw new UnavailableException("timed out measuring the growth of the key prefixes", null);
    }
  }

  /** The samples of the keys that have changed. */
  private static final class Changes {

    final Map<ByteString, NavigableMap<Long, byte[]>> samples = new LinkedHashMap<>();

    /** The records do not tell how many keys a prefix delete has taken. */
    final Set<ByteString> cleared = new HashSet<>();

    private final Optional<Holdings> holdings;
    private final long from;
    private int count;

    Changes(Optional<Holdings> holdings, long from) {
      this.holdings = holdings;
      this.from = from;
    }

    /* Returns the timestamp up to which it has read. */
    long read(StoreReader store, long to, Deadline deadline) {
      long read = from;
      RecordedCommit.Page page;
      do {
        check(deadline);
        page = RecordedCommit.above(store, read, PAGE_RECORDS);
        for (RecordedCommit commit : page.commits()) {
          if (commit.commitTs() > to || count >= MAX_CHANGES) {
            return read;
          }
          commit.changes().forEach(this::add);
          read = commit.commitTs();
        }
      } while (!page.isLast());
      return read;
    }

    private void add(RecordedCommit.Change change) {
      count++;
      switch (change) {
        case RecordedCommit.Change.Put put -> add(put.key());
        case RecordedCommit.Change.Deleted deleted -> add(deleted.key());
        case RecordedCommit.Change.PrefixDeleted delete -> cleared.add(prefixOf(delete.prefix()));
      }
    }

    /* Keys that move here from another group are not new. */
    private void add(byte[] key) {
      count += key.length / CHANGE_BYTES;
      if (holdings.isEmpty() || holdings.get().isReadable(KeyRange.only(key), from)) {
        NavigableMap<Long, byte[]> sample =
            samples.computeIfAbsent(prefixOf(key), prefix -> new TreeMap<>());
        sample.put(hash(key), key);
        if (sample.size() > SAMPLE_KEYS) {
          sample.pollLastEntry();
        }
      }
    }

    /* Without a separator, the letters with which the key begins. */
    private ByteString prefixOf(byte[] key) {
      int length = PrefixSizes.separated(key, 0);
      if (length == 0) {
        while (length < key.length && key[length] > 0 && Character.isLetter(key[length])) {
          length++;
        }
      }
      ByteString prefix = ByteString.copyFrom(key, 0, length);
      return samples.size() < MAX_PREFIXES || samples.containsKey(prefix)
          ? prefix
          : ByteString.EMPTY;
    }

    /* A CRC is linear, so keys that count upwards need further mixing. */
    private static long hash(byte[] key) {
      CRC32C crc = new CRC32C();
      crc.update(key);
      long mixed = crc.getValue() * 0x9E3779B97F4A7C15L;
      return ((mixed ^ (mixed >>> 32)) * 0x9E3779B97F4A7C15L) >>> 1;
    }
  }
}
