// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.undo;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.internal.codec.Hashes;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Recognizes the version that a comparison has seen, without keeping its bytes.
 *
 * @param commitTs 0 if the key had no value
 * @param digest of a value that is not large; else empty
 */
@SuppressWarnings("ArrayRecordComponent") // never compared
record Expected(long commitTs, byte[] digest) {

  static final Expected ABSENT = new Expected(0, new byte[0]);

  static Expected of(@Nullable Version version) {
    return version == null
        ? ABSENT
        : new Expected(
            version.commitTs(),
            version.entry().isLarge() ? new byte[0] : digestOf(version.entry()));
  }

  /** Whether a key's entry is the expected one. For a large value it reads the key's version. */
  boolean matches(@Nullable KeyValue entry, ReplicatedKv kv) {
    if (entry == null) {
      return commitTs == 0;
    } else if (!entry.isLarge()) {
      return Arrays.equals(digest, digestOf(entry));
    }
    try (MvccCursor cursor = kv.openCursor(KeyRange.only(entry.key()))) {
      return cursor.next() && cursor.commitTs() == commitTs;
    }
  }

  private static byte[] digestOf(KeyValue entry) {
    return Hashes.sha256().digest(entry.value());
  }
}
