// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.console;

import io.kvorum.api.KeyRange;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.raft.internal.tools.Wording;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Reads at one timestamp, so that entries and their expiries belong together. */
record Snapshot(ReplicatedKv kv, ReadOptions options) {

  static Snapshot newest(ReplicatedKv kv, KeyRange keys) {
    return new Snapshot(kv, ReadOptions.at(kv.readTimestamp(keys, ReadOptions.linearizable())));
  }

  /** Null if the key has no value, or never expires. */
  @Nullable Instant expiry(byte[] key) {
    return expiries(List.of(key)).get(key);
  }

  /** The expiries of ascending keys that have no other key between them, in one scan. */
  Map<byte[], Instant> expiries(List<byte[]> keys) {
    Map<byte[], Instant> found = new TreeMap<>(Arrays::compareUnsigned);
    if (keys.isEmpty()) {
      return found;
    }
    KeyRange span = KeyRange.of(keys.get(0), KeyRange.only(keys.get(keys.size() - 1)).end());
    try (MvccCursor cursor = kv.openCursor(span, options)) {
      while (cursor.next()) {
        if (cursor.expireAt() != 0) {
          found.put(cursor.key(), Wording.time(cursor.expireAt()));
        }
      }
    }
    return found;
  }
}
