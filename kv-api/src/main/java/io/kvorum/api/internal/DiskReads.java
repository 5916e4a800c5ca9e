// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal;

/**
 * What the lookups of keys in one store have needed of its disk, since it was opened.
 *
 * @param cacheMisses about how many have missed the block cache
 * @param applyWaitNanos for how long the thread that applies the log has waited for a slow disk
 * @param recentApplyWait the part of the last ten seconds in which it has waited, from 0 to 1
 */
public record DiskReads(long cacheMisses, long applyWaitNanos, double recentApplyWait) {

  /** Of a store without a disk of its own. */
  public static final DiskReads NONE = new DiskReads(0, 0, 0);
}
