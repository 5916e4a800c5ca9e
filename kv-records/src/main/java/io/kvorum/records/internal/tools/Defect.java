// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.tools;

/**
 * A difference between the rows of a table and its indexes or schema.
 *
 * @param index empty if no existing index is concerned
 * @param row as {@link Rows.Row#keyText}
 * @param detail for a duplicate the other row, for a damaged row the cause; otherwise empty
 */
public record Defect(Kind kind, String index, String row, String detail) {

  /** What is wrong. */
  public enum Kind {
    MISSING_ENTRY,
    /** An index entry that no row confirms. Lookups skip it, but a count may not. */
    STALE_ENTRY,
    WRONG_EXPIRY,
    /** Two rows have the same values in a unique index, which finds only the other row. */
    DUPLICATE,
    DAMAGED_ROW;

    /** Whether a repair removes it. A repair never changes a row. */
    public boolean isRepairable() {
      return this != DUPLICATE && this != DAMAGED_ROW;
    }
  }

  /** Follows a check or a repair, in its thread. */
  public interface Listener {
    void found(Defect defect);

    /** Reports how many keys have been read. */
    default void reached(long keys) {}
  }

  /** One sentence, which is not escaped for a terminal. */
  @Override
  public String toString() {
    return switch (kind) {
      case MISSING_ENTRY -> "row " + row + " is missing from index " + index;
      case STALE_ENTRY ->
          (index.isEmpty() ? "a former index" : "index " + index)
              + " has a stale entry for row "
              + row;
      case WRONG_EXPIRY -> "row " + row + " has another expiry in index " + index;
      case DUPLICATE ->
          "rows " + row + " and " + detail + " have the same values in the unique index " + index;
      case DAMAGED_ROW -> "row " + row + " is damaged: " + detail;
    };
  }
}
