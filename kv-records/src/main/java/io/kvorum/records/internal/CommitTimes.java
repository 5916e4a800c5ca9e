// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal;

/** The time of day in a commit timestamp. */
public final class CommitTimes {

  /** The bits of a timestamp below its milliseconds. */
  public static final int LOGICAL_BITS = 16;

  private CommitTimes() {}

  public static long millisOf(long timestamp) {
    return timestamp >>> LOGICAL_BITS;
  }
}
