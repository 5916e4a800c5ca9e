// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.entries;

import io.kvorum.api.KeyValue;
import io.kvorum.api.Mutation;
import io.kvorum.cli.data.Expiries;
import io.kvorum.cli.data.KeySpace;
import io.kvorum.cli.transfer.format.Place;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;

/** Compares entries of a file with the stored ones, many in a read. One thread. */
final class StoredTwins {

  private static final int READ_KEYS = 100;
  private static final int READ_BYTES = 1 << 20;

  private final KeySpace store;
  private final boolean comparesValues;
  private final BiConsumer<byte[], Place> onDifference;
  private final List<Map.Entry<Mutation.Put, Place>> unread = new ArrayList<>();
  private long unreadBytes;

  /**
   * @param onDifference takes each key that the store lacks, or that has another value
   */
  StoredTwins(KeySpace store, boolean comparesValues, BiConsumer<byte[], Place> onDifference) {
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
    Map<ByteBuffer, KeyValue> found = new HashMap<>();
    store
        .kv()
        .getAll(unread.stream().map(line -> line.getKey().key()).toList())
        .forEach(stored -> found.put(ByteBuffer.wrap(stored.key()), stored));
    long now = store.millis();
    for (Map.Entry<Mutation.Put, Place> line : unread) {
      Mutation.Put entry = line.getKey();
      KeyValue stored = found.get(ByteBuffer.wrap(entry.key()));
      boolean isThere =
          stored != null
              && (!comparesValues
                  || (!stored.isLarge() && Arrays.equals(stored.value(), entry.value())));
      if (!isThere && !Expiries.isOver(entry.expireAt(), now)) {
        onDifference.accept(entry.key(), line.getValue());
      }
    }
    unread.clear();
    unreadBytes = 0;
  }
}
