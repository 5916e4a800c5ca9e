// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.rows;

import io.kvorum.cli.text.Shown;
import io.kvorum.cli.transfer.format.Column;
import io.kvorum.cli.transfer.format.Place;
import io.kvorum.records.internal.tools.Rows;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Counts the stored texts that a file replaces, by column. No list of a spreadsheet's conversions
 * is complete, so the user is told of every replacement. One thread.
 */
final class ReplacedTexts {

  /** The first replacement in a column, and the number of all. */
  private static final class Tally {
    final Place place;
    final String change;
    long count;

    Tally(Place place, String before, @Nullable Object after) {
      this.place = place;
      change =
          InputRow.quoted(before) + " becomes " + (after == null ? "null" : InputRow.quoted(after));
    }
  }

  private final Map<String, Tally> tallies = new LinkedHashMap<>();

  void add(RowDrafts.Draft draft) {
    Rows.Row stored = draft.stored();
    if (stored == null) {
      return;
    }
    for (Column column : draft.input().columns) {
      if (column.isText() && column.get(stored.fields()) instanceof String before) {
        Object after = column.get(draft.row().fields());
        if (!before.equals(after)) {
          tallies.computeIfAbsent(
                  column.toString(), any -> new Tally(draft.input().place, before, after))
              .count++;
        }
      }
    }
  }

  /**
   * One for each column.
   *
   * @param showsValues false if the output may end in a log, because a text may be a secret
   */
  List<String> sentences(boolean showsValues) {
    return tallies.entrySet().stream()
        .map(each -> sentence(each.getKey(), each.getValue(), showsValues))
        .toList();
  }

  private static String sentence(String field, Tally tally, boolean showsValues) {
    return tally.place.describe(
        (showsValues ? tally.change : "a stored text is replaced")
            + "; in all, the file changes "
            + Shown.count(tally.count, "stored text")
            + " of field "
            + field);
  }
}
