// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.undo;

import io.kvorum.api.KeyValue;
import io.kvorum.api.LargeValue;
import io.kvorum.fsm.interpret.AnnouncedKeys;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The value of a key in one state.
 *
 * @param marker as {@link AnnouncedKeys#expireAt}
 * @param content opens the bytes of a large value; gives null if the key has none any more
 */
record Version(KeyValue entry, long marker, long commitTs, Supplier<@Nullable LargeValue> content) {

  private static final int CHUNK_BYTES = 1 << 16;

  byte[] key() {
    return entry.key();
  }

  /** A timestamp, or 0 for none. */
  long expireAt() {
    return Math.max(0, marker);
  }

  boolean endsWithLease() {
    return marker == AnnouncedKeys.WITH_LEASE;
  }

  boolean mayEndWithLease() {
    return marker == AnnouncedKeys.MAYBE_WITH_LEASE;
  }

  /** The bytes of the value, large or not. */
  InputStream open() {
    return entry.isLarge()
        ? Objects.requireNonNullElse(content.get(), InputStream.nullInputStream())
        : new ByteArrayInputStream(entry.value());
  }

  /** Whether both have the same bytes, regardless of their expiries. */
  boolean hasValueOf(Version other) throws IOException {
    if (!entry.isLarge() && !other.entry.isLarge()) {
      return Arrays.equals(entry.value(), other.entry.value());
    } else if (entry.valueLength() != other.entry.valueLength()) {
      return false;
    } else if (commitTs == other.commitTs) {
      return true;
    }
    try (InputStream own = open();
        InputStream others = other.open()) {
      while (true) {
        byte[] chunk = own.readNBytes(CHUNK_BYTES);
        if (!Arrays.equals(chunk, others.readNBytes(CHUNK_BYTES))) {
          return false;
        } else if (chunk.length == 0) {
          return true;
        }
      }
    }
  }
}
