// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.rows;

import org.jspecify.annotations.Nullable;

/**
 * A habit that holds for a whole file, such as its decimal mark. An option names it, or any cell of
 * the file proves it, so the order of the rows does not matter. One thread.
 */
final class Convention<T> {

  private final @Nullable T named;
  private final Runnable survey;
  private @Nullable T known;

  /**
   * @param named null if no option names it
   * @param survey reads all cells of the file, unless that has been done
   */
  Convention(@Nullable T named, Runnable survey) {
    this.named = named;
    this.known = named;
    this.survey = survey;
  }

  @Nullable T named() {
    return named;
  }

  /** Takes a cell that has only one reading, and returns false if it contradicts the file. */
  boolean admits(T proven) {
    known = known == null ? proven : known;
    return known.equals(proven);
  }

  /** For a cell that has two readings; null if nothing decides. */
  @Nullable T get() {
    if (known == null) {
      survey.run();
    }
    return known;
  }
}
