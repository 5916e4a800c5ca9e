// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.interpret;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.StoreReader;
import io.kvorum.fsm.wire.LeaseState;
import java.util.Collection;
import java.util.List;
import java.util.UUID;

/**
 * Looks up whether values end without a write in a span of the log's time. The work is bounded: if
 * there is too much to look at, a value may end.
 *
 * @param afterTs a timestamp that the store has reached
 */
public record EndingValues(StoreReader store, long afterTs, long upToTs) {

  private static final int MAX_EXPIRING_BYTES = 256 << 10;
  private static final int MAX_ANNOUNCED_KEYS = 1_024;

  /** Whether one of the values that these keys have at the span's start may expire in it. */
  public boolean mayExpire(ReadKeys keys) {
    if (keys instanceof ReadKeys.Points points) {
      return points.keys().stream().anyMatch(this::expires);
    }
    List<byte[]> expiring = store.expiringKeys(afterTs, upToTs, MAX_EXPIRING_BYTES);
    return expiring == null
        || store.minRetainedTs() > afterTs
        || expiring.stream().filter(keys::contain).anyMatch(this::expires);
  }

  private boolean expires(byte[] key) {
    return store.entriesAt(List.of(key), afterTs).stream()
        .anyMatch(value -> value.expireAt() != 0 && value.expireAt() <= upToTs);
  }

  /**
   * Whether one of these keys is announced by a lease that may end in the span. Records have no
   * versions, so this misses a key that the store has deleted since the span's start.
   *
   * @param closed the leases that requests end in the span
   */
  public boolean mayLoseLease(ReadKeys keys, Collection<UUID> closed) {
    int left = MAX_ANNOUNCED_KEYS;
    for (KeyRange range : keys.ranges()) {
      if (range.isEmpty()) {
        continue;
      }
      for (KeyValue record : store.scanRecords(Attachment.records(range), left)) {
        UUID lease = Attachment.decode(record).lease();
        if (--left == 0 || closed.contains(lease) || mayRunOut(lease)) {
          return true;
        }
      }
    }
    return false;
  }

  /* After a leap of the time, a renewal in the span may shorten the lease. */
  private boolean mayRunOut(UUID id) {
    byte[] record = store.getRecord(RecordKeys.lease(id));
    if (record == null) {
      return true;
    }
    LeaseState lease = LeaseState.decode(record);
    return Math.min(lease.expireAt(), LogTime.after(afterTs, lease.timeToLiveMillis())) <= upToTs;
  }
}
