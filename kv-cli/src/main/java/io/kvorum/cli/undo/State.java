// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.undo;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** The keys of a store at one moment. One thread. */
interface State {

  /** The versions of a range, in the order of their keys. */
  interface Walk extends AutoCloseable {
    /** The next version; null at the end. */
    @Nullable Version next();

    @Override
    void close();
  }

  Walk walk(KeyRange range) throws IOException;

  default @Nullable Version get(byte[] key) throws IOException {
    return first(KeyRange.only(key));
  }

  default @Nullable Version first(KeyRange range) throws IOException {
    try (Walk walk = walk(range)) {
      return walk.next();
    }
  }

  /** The state of a running cluster, as these options read it. */
  static State of(ReplicatedKv kv, ReadOptions options) {
    return range -> {
      MvccCursor cursor = kv.openCursor(range, options);
      return new Walk() {
        @Override
        public @Nullable Version next() {
          if (!cursor.next()) {
            return null;
          }
          KeyValue entry = cursor.entry();
          return new Version(
              entry,
              cursor.expireAt(),
              cursor.commitTs(),
              () -> kv.openStream(entry.key(), options));
        }

        @Override
        public void close() {
          cursor.close();
        }
      };
    };
  }
}
