// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.undo;

import io.kvorum.api.KeyRange;
import io.kvorum.api.internal.text.CommandText;
import io.kvorum.cli.data.UndoRequest;
import io.kvorum.cli.entries.InvalidInputException;
import io.kvorum.cli.text.Progress;
import io.kvorum.cli.text.Shown;
import io.kvorum.cli.text.Terminal;
import io.kvorum.records.internal.Description;
import io.kvorum.records.internal.tools.Defect;
import io.kvorum.records.internal.tools.Schemas;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** One undo of a prefix: first {@link #plan}, then perhaps {@link #write}. One thread. */
final class Undo implements AutoCloseable {

  private final Comparison comparison;
  private final Path scratch;
  private final PlanFile plain;
  private final Schemas schemas;
  private final List<TableUndo> changed = new ArrayList<>();
  private final UndoRequest request;
  private long unreverted;

  Undo(Schemas schemas, UndoRequest request, Comparison comparison, Path scratch)
      throws IOException {
    this.schemas = schemas;
    this.request = request;
    this.comparison = comparison;
    this.scratch = scratch;
    this.plain = new PlanFile(scratch.resolve("plan"));
  }

  /**
   * Compares the states, and changes nothing.
   *
   * @param keepsChanges whether {@link #write} may follow
   * @throws InvalidInputException if a table would not be consistent afterwards
   */
  void plan(Preview preview, boolean keepsChanges) throws IOException {
    Collection<Description> tables = findTables();
    try (Progress progress = new Progress("comparing", "keys", -1)) {
      Comparison.Visitor kept =
          finding -> {
            checkOutlivesLeases(finding);
            preview.add(finding, null);
            progress.reached(preview.keys());
            if (keepsChanges && finding.verdict().writes()) {
              plain.add(finding);
            }
          };
      KeyRange rest = KeyRange.prefix(request.prefix());
      for (Description table : tables) {
        comparison.walk(KeyRange.of(rest.start(), table.keys().start()), kept);
        if (!comparison.hasSpared(table)) {
          TableUndo undo = new TableUndo(schemas, table, comparison, request);
          if (undo.plan(preview, progress)) {
            changed.add(undo);
          } else {
            unreverted += undo.unreverted();
          }
        }
        rest = KeyRange.of(table.keys().end(), rest.end());
      }
      comparison.walk(rest, kept);
    }
  }

  /* No lease announces the keys of a table or queue. */
  private static void checkOutlivesLeases(Comparison.Finding finding) {
    Version wanted = finding.wanted();
    if (finding.verdict().writes() && wanted != null && wanted.mayEndWithLease()) {
      throw new InvalidInputException(
          "cannot undo: this node has got its data by a copy or a restore since the requested time,"
              + " and cannot tell which keys have ended with a lease; specify the cluster's"
              + " backups with --backups FOLDER, or ask a node that has run since then");
    }
  }

  /** The tables and queues of the old and the present state, in the order of their keys. */
  private Collection<Description> findTables() throws IOException {
    byte[] prefix = request.prefix();
    KeyRange range = KeyRange.prefix(prefix);
    KeyRange schemaRange =
        schemas.nameOf(prefix).map(schemas::schemaKey).map(KeyRange::only).orElse(range);
    Map<byte[], Description> found = new TreeMap<>(Arrays::compareUnsigned);
    try (Progress progress = new Progress("searching", "keys", -1)) {
      long keys = 0;
      for (State state : List.of(comparison.before(), comparison.now())) {
        try (State.Walk walk = state.walk(schemaRange)) {
          for (Version version; (version = walk.next()) != null; progress.reached(++keys)) {
            schemas
                .describe(version.entry())
                .ifPresent(table -> found.put(table.keys().start(), table));
          }
        }
      }
    }
    for (Description table : found.values()) {
      if (!range.intersection(table.keys()).equals(table.keys())) {
        throw new InvalidInputException(
            "the prefix covers only a part of "
                + table
                + ", which must be undone as a whole; use --prefix "
                + table.name()
                + "/");
      }
    }
    return found.values();
  }

  /** The tables and queues that the plan changes. */
  List<TableUndo> tables() {
    return List.copyOf(changed);
  }

  /** The sum of {@link TableUndo#unreverted}, after {@link #write}. */
  long unreverted() {
    return unreverted;
  }

  /**
   * Makes the changes. Tables come first: they need the old state again, which may be leaving the
   * history.
   */
  void write(PlanWriter writer, Terminal terminal) throws IOException {
    for (TableUndo planned : changed) {
      Description table = planned.table();
      TableUndo undo = new TableUndo(schemas, table, comparison, request);
      Indexing indexing = new Indexing(table, terminal);
      undo.write(writer, scratch.resolve("table"), indexing);
      unreverted += undo.unreverted();
      if (indexing.defects > 0) {
        terminal.say(
            table
                + " has "
                + Shown.count(indexing.defects, "duplicate or damaged row")
                + "; list them "
                + CommandText.about("tables check", table.name()));
      }
    }
    writer.write(plain, tx -> {}, false);
  }

  @Override
  public void close() throws IOException {
    plain.close();
  }

  /** Follows the repair that ends the undo of a table. */
  private static final class Indexing implements Defect.Listener {
    private static final int KEYS_PER_LINE = 250_000;

    private final Description table;
    private final Terminal terminal;
    long defects;

    Indexing(Description table, Terminal terminal) {
      this.table = table;
      this.terminal = terminal;
    }

    @Override
    public void found(Defect defect) {
      defects += defect.kind().isRepairable() ? 0 : 1;
    }

    @Override
    public void reached(long keys) {
      if (keys % KEYS_PER_LINE == 0) {
        terminal.say("updating the indexes of " + table + ": " + keys + " keys read");
      }
    }
  }
}
