// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.undo;

import static java.util.Objects.requireNonNull;

import io.kvorum.api.KeyRange;
import io.kvorum.cli.data.UndoRequest;
import io.kvorum.cli.entries.InvalidInputException;
import io.kvorum.cli.text.Progress;
import io.kvorum.records.internal.Description;
import io.kvorum.records.internal.Description.Closure;
import io.kvorum.records.internal.tools.Defect;
import io.kvorum.records.internal.tools.Reversal;
import io.kvorum.records.internal.tools.Rows;
import io.kvorum.records.internal.tools.Schemas;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The undo of one table or queue, from the schemas that it has when this object is created.
 *
 * <p>Rows are judged like the keys of a map, and the indexes follow them. The keys of a queue refer
 * to each other, so they come back only as a whole. The table is closed meanwhile: a writer could
 * otherwise take a unique value between two batches. One thread.
 */
final class TableUndo {

  private final Schemas schemas;
  private final Description table;
  private final Optional<Description> old;
  private final Closure closure;
  private final Reversal reversal;
  private final Optional<Rows> rows;
  private final Comparison comparison;
  private final UndoRequest reset;
  private boolean repairsIndexes;

  // The result of the last comparison.
  private long changes;
  private long kept;

  /**
   * @throws InvalidInputException if another undo has left one of the states half done
   */
  TableUndo(Schemas schemas, Description table, Comparison states, UndoRequest request)
      throws IOException {
    this.schemas = schemas;
    this.table = table;
    reset =
        new UndoRequest(
            requireNonNull(table.keys().start()),
            request.before(),
            0,
            true,
            null,
            request.source());
    byte[] key = schemas.schemaKey(table.name());
    Version before = states.before().get(key);
    Version after = states.after() == null ? null : states.after().get(key);
    Version now = states.now().get(key);
    old = Optional.ofNullable(before).map(Version::entry).flatMap(schemas::describe);
    Optional<Description> present =
        Optional.ofNullable(now).map(Version::entry).flatMap(schemas::describe);
    closure = present.map(Description::closure).orElse(Closure.OPEN);
    List<String> begun = present.map(Description::closingCommand).orElse(List.of());
    if (old.filter(then -> then.closure() == Closure.IMPORT).isPresent()) {
      throw new InvalidInputException(
          "cannot undo to the requested time: "
              + table
              + " was being imported at that moment; choose another time");
    } else if (closure == Closure.IMPORT && !states.overwrites()) {
      throw needsOverwrite("its import has not finished");
    } else if (old.filter(
            then -> then.closure() == Closure.RESET || (then.isClosed() && then.isQueue()))
        .isPresent()) {
      throw new InvalidInputException(
          "cannot revert "
              + table
              + ": another 'kv undo' was in progress at the requested time; choose an earlier one");
    } else if (!begun.isEmpty()
        && closure != Closure.IMPORT
        && !request.completes(begun)
        && old.filter(Description::isClosed).isEmpty()) {
      // A moment at which it was already closed asks for the half-done state, and is accepted.

      throw new InvalidInputException(
          table
              + " is closed by an undo of other moments, and this one would leave its work half done. "
              + present.orElseThrow().waysToOpen());
    } else if (closure == Closure.RESET && !states.overwrites()) {
      throw needsOverwrite("an undo with --overwrite was interrupted");
    }
    // Keys from before the table are not rows, so only a reset can bring them back.
    boolean hasEnd =
        states.after() != null && (old.isPresent() || states.before().first(table.keys()) == null);
    reversal =
        schemas.reversal(
            table.name(),
            new Reversal.History(value(before), hasEnd, value(after), value(now)),
            states.overwrites(),
            request.words().toArray(String[]::new));
    rows = reversal.rows();
    if (reversal.mismatch().isPresent() || (rows.isEmpty() && states.overwrites())) {
      comparison = states.twoWay();
    } else {
      comparison = rows.isPresent() ? states : ofQueue(states);
    }
  }

  /*
   * A queue that has only lost jobs gets them back, whenever it lost them. Any other must be as the
   * mistake has left it.
   */
  private Comparison ofQueue(Comparison states) throws IOException {
    if (states.after() == null) {
      return states;
    }
    boolean[] hasNewer = {false};
    boolean[] lacksJobs = {false};
    for (KeyRange range : reversal.content()) {
      states
          .twoWay()
          .walk(
              range,
              finding -> {
                hasNewer[0] |= isNewerData(finding);
                lacksJobs[0] |= finding.verdict().writes() && !reversal.isSchedule(finding.key());
              });
    }
    return lacksJobs[0] && !hasNewer[0] ? states.twoWay() : states.asWhole();
  }

  private static byte @Nullable [] value(@Nullable Version version) {
    return version == null ? null : version.entry().value();
  }

  Description table() {
    return table;
  }

  /** Compares the states, and returns whether anything must be written. */
  boolean plan(Preview preview, Progress progress) throws IOException {
    compare(finding -> {
      preview.add(finding, rows.filter(all -> all.range().contains(finding.key())).orElse(null));
      progress.reached(preview.keys());
    });
    if (reversal.mismatch().isPresent()) {
      return comparison.overwrites();
    } else if (changes > 0 || reversal.changesSchema()) {
      return true;
    } else if (rows.isPresent() && schemas.describe(table.name()).isPresent()) {
      schemas.check(table.name(), defect -> repairsIndexes |= defect.kind().isRepairable());
    }
    return repairsIndexes;
  }

  /** What the user should know before the undo, each to follow the name of the table. */
  List<String> remarks(boolean hasUntil) {
    List<String> remarks = new ArrayList<>();
    remarks.add(
        (table.isQueue()
                ? "must not be used during the undo. Stop its producers and workers; jobs that they have finished since will run again"
                : "refuses writes and index lookups until the undo has ended")
            + (hasUntil && comparison.after() == null
                ? "; its writes after --until count as part of the mistake"
                : ""));
    if (closure != Closure.OPEN) {
      remarks.add("was closed by another command; if that is still running, this one stops it");
    }
    if (repairsIndexes) {
      remarks.add("has indexes that differ from its rows; they will be repaired");
    }
    remarks.addAll(reversal.remarks());
    return remarks;
  }

  /**
   * How many rows the mistake has changed that are not reverted, because they have changed again.
   */
  long unreverted() {
    return comparison.after() == null || rows.isEmpty() ? 0 : kept;
  }

  /** Compares again, and writes. A run that ends early leaves the table closed for the next run. */
  void write(PlanWriter writer, Path file, Defect.Listener listener) throws IOException {
    if (reversal.mismatch().isPresent() && !comparison.overwrites()) {
      throw needsOverwrite(reversal.mismatch().orElseThrow());
    }
    try (PlanFile plan = new PlanFile(file)) {
      reversal.close();
      try {
        compare(finding -> {
          if (finding.verdict().writes()) {
            plan.add(finding);
          }
        });
      } catch (IOException | RuntimeException e) {
        reversal.abandon();
        throw e;
      }
      writer.write(plan, reversal::checkOwner, key -> rows.isPresent() && !isBackfill(key));
    }

    writer.committed(reversal.open(listener));
  }

  private void compare(Comparison.Visitor visitor) throws IOException {
    Set<String> oldIndexes =
        old.filter(then -> !then.isClosed()).stream()
            .flatMap(then -> then.indexes().stream())
            .map(Description.Index::name)
            .collect(Collectors.toSet());
    UniqueValues unique =
        rows.map(all -> new UniqueValues(all, oldIndexes, closure != Closure.OPEN)).orElse(null);
    changes = 0;
    kept = 0;
    walk(finding -> {
      changes += finding.verdict().writes() ? 1 : 0;
      kept += isNewerData(finding) && !isBackfill(finding.key()) ? 1 : 0;
      if (unique != null) {
        unique.add(finding);
      }
      visitor.visit(finding);
    });
    Optional<String> mismatch = reversal.mismatch();
    if (mismatch.isPresent() && !comparison.overwrites()) {
      if (changes > 0) {
        throw needsOverwrite(mismatch.get());
      }
    } else if (unique != null) {
      Optional<String> clashes = unique.clashes(this::walk);
      if (clashes.isPresent()) {
        throw new InvalidInputException(
            table
                + " cannot be undone: two rows would have the same value in a unique index ("
                + clashes.get()
                + "). "
                + (closure == Closure.OPEN
                    ? "Change the newer row with kv tables put or delete. If both rows predate the"
                        + " index, call dropIndex first"
                    : "Repeat the undo that was interrupted, or keep the present rows "
                        + table.reopenCommand()));
      }
    } else if (kept > 0 && (changes > 0 || reversal.changesSchema())) {
      throw needsOverwrite("it has been used since the requested time");
    }
  }

  private boolean isBackfill(byte[] key) {
    return rows.isPresent() && table.backfillKeys().contains(key);
  }

  private boolean isNewerData(Comparison.Finding finding) {
    return finding.verdict() == Verdict.KEEP_NEWER && !reversal.isSchedule(finding.key());
  }

  private void walk(Comparison.Visitor visitor) throws IOException {
    for (KeyRange range : reversal.content()) {
      comparison.walk(range, visitor);
    }
  }

  private InvalidInputException needsOverwrite(String reason) {
    return new InvalidInputException(
        table
            + " cannot be reverted without losing later writes: "
            + reason
            + ". To revert it anyway, discard all later writes "
            + reset);
  }
}
