// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.interpret;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import java.nio.ByteBuffer;
import java.util.UUID;

/**
 * Says that a version of a key lives as long as a lease.
 *
 * @param entry the claim or announcement of the lease
 * @param commitTs of the version; for a seat it is the token
 * @param permits of the lock, for a seat or a ticket; 0 for an announced key
 */
record Attachment(byte[] key, UUID lease, UUID entry, long commitTs, int permits) {

  private static final int BYTES = 5 * Long.BYTES + Integer.BYTES;

  static byte[] recordKey(byte[] key) {
    return RecordKeys.lock(RecordKeys.ATTACHMENT, key);
  }

  static KeyRange records(KeyRange keys) {
    return RecordKeys.locks(RecordKeys.ATTACHMENT, keys);
  }

  static Attachment decode(KeyValue record) {
    return decode(RecordKeys.userKeyOfLock(record.key()), record.value());
  }

  static Attachment decode(byte[] key, byte[] value) {
    ByteBuffer bytes = ByteBuffer.wrap(value);
    return new Attachment(
        key, RecordKeys.uuid(bytes), RecordKeys.uuid(bytes), bytes.getLong(), bytes.getInt());
  }

  byte[] encode() {
    ByteBuffer bytes = RecordKeys.put(RecordKeys.put(ByteBuffer.allocate(BYTES), lease), entry);
    return bytes.putLong(commitTs).putInt(permits).array();
  }
}
