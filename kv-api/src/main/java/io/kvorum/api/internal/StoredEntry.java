// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal;

import io.kvorum.api.KeyValue;
import io.kvorum.api.MvccCursor;
import java.util.ArrayList;
import java.util.List;

/**
 * A visible entry with its timestamps.
 *
 * @param expireAt 0 for never
 */
public record StoredEntry(KeyValue entry, long commitTs, long expireAt) {

  /** The entry at the position of a cursor. */
  public static StoredEntry at(MvccCursor cursor) {
    return new StoredEntry(cursor.entry(), cursor.commitTs(), cursor.expireAt());
  }

  /** The entries without their timestamps, in a modifiable list. */
  public static List<KeyValue> plain(List<StoredEntry> stored) {
    List<KeyValue> entries = new ArrayList<>(stored.size());
    stored.forEach(each -> entries.add(each.entry));
    return entries;
  }
}
