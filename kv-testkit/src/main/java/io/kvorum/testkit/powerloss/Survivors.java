// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.powerloss;

/**
 * Which of the changes that no sync had made durable survive a crash.
 *
 * <p>Example: {@link RecordedRun}.
 */
public enum Survivors {
  /** Nothing. */
  NONE,
  /** Everything, as after the death of the process alone. */
  ALL,
  /** All changes up to one point in time, over all files; the last write is torn at any byte. */
  PREFIX,
  /**
   * Each 4 KiB page of each file, each file's size and each directory as of its own point in time:
   * later pages without earlier pages, and zeros where a page is missing inside the size.
   */
  PAGES
}
