// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.interpret;

import io.kvorum.api.LogPosition;
import io.kvorum.api.RaftBatch;
import io.kvorum.api.StoreReader;
import io.kvorum.fsm.wire.Command;
import io.kvorum.fsm.wire.Request;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * A chained checksum of all entries that a store has applied, beginning with the entry that raised
 * it to {@link Request#CHECKSUM_LEVEL}. It is 0 before that entry. An instance serves one batch.
 *
 * <pre>
 *   next    = mix(mix(mix(previous ^ index) ^ term) ^ content)
 *   content = u32 length, u32 CRC-32C of the command; 0 for an entry of Raft itself
 *   mix     = the 64-bit finalizer of MurmurHash3
 * </pre>
 *
 * <p>Each step is a bijection of the previous value, so equal later entries never hide a
 * difference. The checksum is a state record: it is written atomically with the applied position,
 * and every checkpoint, backup and repair carries it. The formula is part of the stored format.
 */
public final class AppliedChecksum {

  private final RaftBatch batch;
  private boolean isKept;
  private long value;

  public AppliedChecksum(RaftBatch batch) {
    this.batch = batch;
    this.isKept = FeatureLevel.of(batch) >= Request.CHECKSUM_LEVEL;
    this.value = isKept ? decode(batch.getRecord(RecordKeys.checksum())) : 0;
  }

  /** The checksum at the store's applied position. */
  public static long of(StoreReader store) {
    return decode(store.getRecord(RecordKeys.checksum()));
  }

  /**
   * Adds an entry that was just interpreted.
   *
   * @param logData the command's bytes in the log; both are null for an entry of Raft itself
   */
  public void add(LogPosition position, @Nullable ByteString logData, @Nullable Command command) {
    if (!isKept && command != null && command.level() >= Request.CHECKSUM_LEVEL) {
      isKept = FeatureLevel.of(batch) >= Request.CHECKSUM_LEVEL;
    }
    if (isKept) {
      value = mix(mix(mix(value ^ position.index()) ^ position.term()) ^ content(logData));
    }
  }

  /** The checksum after the last entry that was added. */
  public long value() {
    return value;
  }

  /** Puts the checksum into the batch; to be called before its commit. */
  public void write() {
    if (isKept) {
      batch.putRecord(
          RecordKeys.checksum(), ByteBuffer.allocate(Long.BYTES).putLong(value).array());
    }
  }

  private static long content(@Nullable ByteString logData) {
    if (logData == null) {
      return 0;
    }
    CRC32C crc = new CRC32C();
    logData.asReadOnlyByteBufferList().forEach(crc::update);
    return ((long) logData.size() << Integer.SIZE) | crc.getValue();
  }

  private static long mix(long bits) {
    long mixed = (bits ^ (bits >>> 33)) * 0xff51afd7ed558ccdL;
    mixed = (mixed ^ (mixed >>> 33)) * 0xc4ceb9fe1a85ec53L;
    return mixed ^ (mixed >>> 33);
  }

  private static long decode(byte @Nullable [] record) {
    return record == null ? 0 : ByteBuffer.wrap(record).getLong();
  }
}
