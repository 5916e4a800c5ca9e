// SPDX-License-Identifier: Apache-2.0
package io.kvorum.guide;

import io.kvorum.api.Codec;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KvMap;
import io.kvorum.api.KvSnapshot;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import org.jspecify.annotations.Nullable;

/** The code of the reads in docs/guide/calls.md. */
final class ReadsGuide {

  private final ReplicatedKv kv;

  ReadsGuide(ReplicatedKv kv) {
    this.kv = kv;
  }

  // guide: linearizable
  KvMap<String, Long> prices() {
    return kv.map("prices/", Codec.utf8(), Codec.int64());
  }

  @Nullable Long current(String item) {
    return prices().get(item);
  }

  // guide ends

  // guide: options
  /** Sees a write that any node has made, given its {@code commit.timestamp()}. */
  @Nullable Long after(String item, long commitTs) {
    return prices().get(item, ReadOptions.atLeast(commitTs));
  }

  /** The price that a commit has replaced. Throws once the retention has passed. */
  @Nullable Long before(String item, long commitTs) {
    return prices().get(item, ReadOptions.at(commitTs - 1));
  }

  // guide ends

  // guide: snapshot
  /** The value of the stock. All reads see one state, however long they take. */
  long valueOf(KvMap<String, Long> stock) {
    try (KvSnapshot snapshot = kv.snapshot()) {
      KvMap<String, Long> prices = prices().with(snapshot.options());
      return stock.with(snapshot.options()).stream()
          .mapToLong(item -> item.getValue() * prices.getOrDefault(item.getKey(), 0L))
          .sum();
    }
  }

  // guide ends

  // guide: cursor
  /** Sums any number of prices from one snapshot, however long that takes. */
  long total() {
    long total = 0;
    try (MvccCursor cursor = kv.openCursor(KeyRange.prefix(Codec.utf8().encode("prices/")))) {
      while (cursor.next()) {
        total += Codec.int64().decode(cursor.value());
      }
    }
    return total;
  }

  // guide ends
}
