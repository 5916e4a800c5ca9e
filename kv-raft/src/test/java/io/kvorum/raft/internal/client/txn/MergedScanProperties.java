// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.txn;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.StoreOptions;
import io.kvorum.api.internal.range.KeyCount;
import io.kvorum.api.internal.range.KeyQuery;
import io.kvorum.raft.internal.runtime.ManualClock;
import io.kvorum.store.ArgumentChecks;
import io.kvorum.store.memory.InMemoryMvccStore;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.IntStream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.constraints.Size;

class MergedScanProperties {

  /** A write is a key and what is done to it: deleted, put with an expiry that has passed, put. */
  @Property(tries = 300)
  void aScanIsThatOfAStoreInWhichTheWritesHadBeenMade(
      @ForAll @Size(max = 12) List<@IntRange(max = 15) Integer> stored,
      @ForAll @Size(max = 12) List<@IntRange(max = 47) Integer> written,
      @ForAll @IntRange(max = 15) int from,
      @ForAll @IntRange(max = 16) int to,
      @ForAll @IntRange(min = 1, max = 10) int limit,
      @ForAll boolean reverse) {
    TreeMap<Integer, byte[]> expected = new TreeMap<>();
    try (InMemoryMvccStore store = InMemoryMvccStore.create(StoreOptions.defaults())) {
      for (int key : stored) {
        store.putAt(key(key), bytes("stored"), 5, 0);
        expected.put(key, bytes("stored"));
      }
      OpenTransaction open =
          new OpenTransaction(store, new ArgumentChecks(100), 10, new ManualClock());
      for (int write : written) {
        int key = write / 3;
        expected.remove(key);
        if (write % 3 == 0) {
          open.delete(key(key));
        } else if (write % 3 == 1) {
          open.put(key(key), bytes("gone"), 7);
        } else {
          open.put(key(key), bytes("written"));
          expected.put(key, bytes("written"));
        }
      }
      List<KeyValue> wanted =
          from >= to
              ? List.of()
              : (reverse
                      ? expected.descendingMap().subMap(to, false, from, true)
                      : expected.subMap(from, to))
                  .entrySet().stream()
                      .limit(limit)
                      .map(entry -> new KeyValue(key(entry.getKey()), entry.getValue()))
                      .toList();
      KeyRange range = KeyRange.of(key(from), key(to));
      assertThat(reverse ? open.reverseScan(range, limit) : open.scan(range, limit))
          .isEqualTo(wanted);
    }
  }

  /** Runs of deletes are long enough for scans to jump, and later puts fall into them. */
  @Property(tries = 200)
  void scansAndCountsBetweenWritesSeeEachWriteAndAreChecked(@ForAll long seed) {
    Random random = new Random(seed);
    TreeMap<Integer, byte[]> expected = new TreeMap<>();
    try (InMemoryMvccStore store = InMemoryMvccStore.create(StoreOptions.defaults())) {
      for (int key = 0; key < 250; key += 1 + random.nextInt(2)) {
        store.putAt(key(key), bytes("stored"), 5, 0);
        expected.put(key, bytes("stored"));
      }
      OpenTransaction open =
          new OpenTransaction(store, new ArgumentChecks(100), 10, new ManualClock());
      for (int step = 0; step < 60; step++) {
        int key = random.nextInt(250);
        int action = random.nextInt(6);
        if (action == 0) {
          for (int end = Math.min(250, key + random.nextInt(80)); key < end; key++) {
            open.delete(key(key));
            expected.remove(key);
          }
        } else if (action == 1) {
          open.put(key(key), bytes("written"));
          expected.put(key, bytes("written"));
        } else {
          int from = 50 * random.nextInt(3);
          int to = 250 - 50 * random.nextInt(3);
          KeyRange range = KeyRange.of(from == 0 ? null : key(from), to == 250 ? null : key(to));
          boolean reverse = random.nextBoolean();
          NavigableMap<Integer, byte[]> seen = expected.subMap(from, true, to, false);
          int limit = 1 + random.nextInt(random.nextBoolean() ? 3 : 200);
          List<Integer> keys =
              (reverse ? seen.descendingMap() : seen).keySet().stream().limit(limit).toList();
          assertThat(open.scan(range, limit, reverse))
              .isEqualTo(
                  keys.stream()
                      .map(one -> new KeyValue(key(one), Objects.requireNonNull(seen.get(one))))
                      .toList());
          int last = keys.size() < limit ? (reverse ? from : to - 1) : keys.get(limit - 1);
          List<KeyRange> read = open.readSet();
          assertThat(reverse ? IntStream.range(last, to) : IntStream.rangeClosed(from, last))
              .allMatch(one -> read.stream().anyMatch(checked -> checked.contains(key(one))));
          if (action == 2) {
            KeyQuery.Answer counted = open.count(new KeyCount(List.of(range), reverse, 1_000));
            assertThat(Objects.requireNonNull(counted).counts()).containsExactly(seen.size());
          }
        }
      }
    }
  }

  private static byte[] key(int number) {
    return new byte[] {'k', (byte) number};
  }

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }
}
