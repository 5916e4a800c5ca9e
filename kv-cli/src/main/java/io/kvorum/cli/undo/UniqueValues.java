// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.undo;

import io.kvorum.cli.text.Shown;
import io.kvorum.records.internal.Fingerprints;
import io.kvorum.records.internal.tools.Rows;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * Finds the unique values that several rows would have after an undo. It does not use the indexes,
 * which may be damaged or newer than the rows, but keeps a fingerprint of each value. One thread.
 */
final class UniqueValues {

  private static final int SHOWN = 3;

  // The lowest bits of a fingerprint.
  private static final long WRITTEN = 1;
  private static final long NEW = 2;
  private static final long FLAGS = WRITTEN | NEW;

  private final Rows rows;
  private final Set<String> oldIndexes;
  private final boolean isHalfDone;
  private final Fingerprints fingerprints = new Fingerprints();
  private final LongStream.Builder values = LongStream.builder();

  /** Visits the same findings again. */
  interface Replay {
    void walk(Comparison.Visitor visitor) throws IOException;
  }

  /**
   * @param oldIndexes those of the old state. Duplicates that it had in them may come back
   * @param isHalfDone whether an interrupted undo may have written any of the present rows
   */
  UniqueValues(Rows rows, Set<String> oldIndexes, boolean isHalfDone) {
    this.rows = rows;
    this.oldIndexes = oldIndexes;
    this.isHalfDone = isHalfDone;
  }

  void add(Comparison.Finding finding) throws IOException {
    Version result = resultOf(finding);
    if (result != null) {
      boolean isOld = finding.wanted() != null && finding.wanted().hasValueOf(result);
      for (Rows.UniqueValue value : rows.row(result.entry()).uniqueValues()) {
        values.add(
            fingerprint(value)
                | (finding.verdict().writes() || isHalfDone ? WRITTEN : 0)
                | (isOld && oldIndexes.contains(value.index()) ? 0 : NEW));
      }
    }
  }

  /** Describes the first duplicates that the undo would cause; empty if there are none. */
  Optional<String> clashes(Replay replay) throws IOException {
    long[] sorted = values.build().toArray();
    Arrays.sort(sorted);
    Set<Long> clashing = new HashSet<>();
    for (int from = 0, to = 0; from < sorted.length && clashing.size() < SHOWN; from = to) {
      long flags = 0;
      for (; to < sorted.length && (sorted[to] | FLAGS) == (sorted[from] | FLAGS); to++) {
        flags |= sorted[to] & FLAGS;
      }
      if (to - from > 1 && flags == FLAGS) {
        clashing.add(sorted[from] & ~FLAGS);
      }
    }
    return clashing.isEmpty() ? Optional.empty() : Optional.of(describe(clashing, replay));
  }

  private String describe(Set<Long> clashing, Replay replay) throws IOException {
    Map<Long, String> firstRows = new HashMap<>();
    List<String> pairs = new ArrayList<>();
    replay.walk(finding -> {
      Version result = resultOf(finding);
      if (result == null) {
        return;
      }
      Rows.Row row = rows.row(result.entry());
      for (Rows.UniqueValue value : row.uniqueValues()) {
        long fingerprint = fingerprint(value);
        String first =
            clashing.contains(fingerprint)
                ? firstRows.putIfAbsent(fingerprint, row.keyText())
                : null;
        if (first != null) {
          pairs.add("rows " + first + " and " + row.keyText() + " in index " + value.index());
          clashing.remove(fingerprint);
        }
      }
    });
    return Shown.sentence(String.join("; ", pairs));
  }

  private @Nullable Version resultOf(Comparison.Finding finding) {
    if (!rows.range().contains(finding.key())) {
      return null;
    }
    return finding.verdict().writes() ? finding.wanted() : finding.present();
  }

  private long fingerprint(Rows.UniqueValue value) {
    return fingerprints.of(value.bytes()) & ~FLAGS;
  }
}
