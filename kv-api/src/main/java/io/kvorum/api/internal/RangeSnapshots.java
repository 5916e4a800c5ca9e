// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal;

import io.kvorum.api.KeyRange;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;

/** A store that pins the state of a range without waiting for the writes of other keys. */
public interface RangeSnapshots {
  /**
   * As {@link ReplicatedKv#readTimestamp(KeyRange, ReadOptions)}, but the timestamp may lack newer
   * commits outside the range. It is no clock, so it must not reach the application.
   */
  long snapshotOf(KeyRange range, ReadOptions options);

  /** The same for any store, such as a wrapper that an application has written. */
  static long of(ReplicatedKv kv, KeyRange range, ReadOptions options) {
    return kv instanceof RangeSnapshots own
        ? own.snapshotOf(range, options)
        : kv.readTimestamp(range, options);
  }
}
