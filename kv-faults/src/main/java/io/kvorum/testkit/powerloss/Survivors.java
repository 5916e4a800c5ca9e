// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.powerloss;

/**
 * Which of the changes that no sync had made durable survive a crash.
 *
 * <p>Example: {@link RecordedRun}.
 */
public enum Survivors {
  /** No unsynced change survives. */
  NONE,
  /** All changes survive, as when only the process crashes. */
  ALL,
  /** All changes up to one point in time, over all files; the last write is torn at any byte. */
  PREFIX,
  /**
   * Each 4 KiB page, each file size and each directory survives as of its own point in time. Later
   * pages may survive without earlier ones, and a missing page within a file reads as zeros.
   */
  PAGES
}
