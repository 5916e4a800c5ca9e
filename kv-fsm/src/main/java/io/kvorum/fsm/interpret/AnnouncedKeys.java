// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.interpret;

import io.kvorum.api.KeyRange;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.RecordCursor;
import io.kvorum.api.StoreReader;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;

/** The values of a range that end with a lease. They have no expiry that a cursor could tell. */
public final class AnnouncedKeys {

  /** The marker in the place of the expiry of such a value. */
  public static final long WITH_LEASE = -2;

  private final Map<ByteBuffer, Long> commitTs = new HashMap<>();

  /**
   * Reads the announced keys as they are now. Create this object right after the cursor that it
   * serves.
   */
  public AnnouncedKeys(StoreReader store, KeyRange range) {
    if (range.isEmpty()) {
      return;
    }
    try (RecordCursor records = store.openRecords(Attachment.records(range))) {
      while (records.next()) {
        Attachment one =
            Attachment.decode(RecordKeys.userKeyOfLock(records.key()), records.value());
        if (one.permits() == 0) {
          commitTs.put(ByteBuffer.wrap(one.key()), one.commitTs());
        }
      }
    }
  }

  /** The expiry of the cursor's entry, or {@link #WITH_LEASE}. */
  public long expireAt(MvccCursor cursor) {
    Long attached = commitTs.isEmpty() ? null : commitTs.get(ByteBuffer.wrap(cursor.key()));
    return attached != null && attached >= cursor.commitTs() ? WITH_LEASE : cursor.expireAt();
  }
}
