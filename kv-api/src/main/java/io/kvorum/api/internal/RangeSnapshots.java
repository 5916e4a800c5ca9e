// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal;

import io.kvorum.api.KeyRange;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A store that pins the state of a range without waiting for the writes of other keys. */
public interface RangeSnapshots {
  /**
   * As {@link ReplicatedKv#readTimestamp(KeyRange, ReadOptions)}, but the timestamp may lack newer
   * commits outside the range. It is no clock, so it must not reach the application.
   */
  long snapshotOf(KeyRange range, ReadOptions options);

  /**
   * As {@link #snapshotOf}, for a reader that learns further keys by reading these. Null if the
   * store or the options do not allow that.
   */
  @Nullable Narrow narrowSnapshotOf(List<KeyRange> keys, ReadOptions options);

  /** A snapshot that shows the newest state of some keys. */
  interface Narrow {
    long timestamp();

    /** Whether it is known to show the newest state of these keys too. Sends no message. */
    boolean covers(List<KeyRange> keys);

    /** Waits for a snapshot that shows the newest state of all keys. */
    long widened();
  }

  /** As {@link #snapshotOf}, for any store, such as a wrapper that an application has written. */
  static long of(ReplicatedKv kv, KeyRange range, ReadOptions options) {
    return kv instanceof RangeSnapshots own
        ? own.snapshotOf(range, options)
        : kv.readTimestamp(range, options);
  }
}
