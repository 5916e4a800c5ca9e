// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.entries;

import io.kvorum.api.Mutation;
import io.kvorum.api.Transaction;
import io.kvorum.api.internal.KeyPages;
import io.kvorum.cli.data.Expiries;
import io.kvorum.cli.data.KeySpace;
import io.kvorum.cli.transfer.format.Place;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;

/** Compares entries of a file with the stored ones, many in a read. One thread. */
final class StoredTwins {

  private static final int READ_KEYS = 100;
  private static final int READ_BYTES = 1 << 20;

  private final KeySpace store;
  private final boolean comparesValues;
  private final BiConsumer<Mutation.Put, Place> onDifference;
  private final List<Map.Entry<Mutation.Put, Place>> unread = new ArrayList<>();
  private long unreadBytes;

  /**
   * @param onDifference takes each entry that the store lacks, or has with another value
   */
  StoredTwins(
      KeySpace store, boolean comparesValues, BiConsumer<Mutation.Put, Place> onDifference) {
    this.store = store;
    this.comparesValues = comparesValues;
    this.onDifference = onDifference;
  }

  void add(Mutation.Put entry, Place place) {
    unread.add(Map.entry(entry, place));
    unreadBytes += entry.key().length + entry.value().length;
    if (unread.size() == READ_KEYS || unreadBytes > READ_BYTES) {
      flush();
    }
  }

  void flush() {
    if (unread.isEmpty()) {
      return;
    }
    List<Map.Entry<Mutation.Put, Place>> different = store.kv().transact(this::differences);
    long now = store.millis();
    for (Map.Entry<Mutation.Put, Place> line : different) {
      if (!Expiries.isOver(line.getKey().expireAt(), now)) {
        onDifference.accept(line.getKey(), line.getValue());
      }
    }
    unread.clear();
    unreadBytes = 0;
  }

  private List<Map.Entry<Mutation.Put, Place>> differences(Transaction tx) {
    List<Map.Entry<Mutation.Put, Place>> different = new ArrayList<>();
    KeyPages.forEach(
        tx,
        unread.stream().map(line -> line.getKey().key()).toList(),
        (stored, i) -> {
          byte[] value = unread.get(i).getKey().value();
          if (stored == null
              || (comparesValues && (stored.isLarge() || !Arrays.equals(stored.value(), value)))) {
            different.add(unread.get(i));
          }
        });
    return different;
  }
}
