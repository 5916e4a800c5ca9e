// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal;

import static io.kvorum.api.internal.time.Timestamps.LOGICAL_BITS;

/** The time of day in a commit timestamp. */
public final class CommitTimes {

  private CommitTimes() {}

  public static long millisOf(long timestamp) {
    return timestamp >>> LOGICAL_BITS;
  }
}
