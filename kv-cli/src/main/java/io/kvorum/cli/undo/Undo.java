// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.undo;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KvException;
import io.kvorum.cli.entries.InvalidInputException;
import io.kvorum.cli.text.Progress;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** One undo of a prefix: first {@link #plan}, then perhaps {@link #write}. One thread. */
final class Undo implements AutoCloseable {

  private final byte[] prefix;
  private final Comparison comparison;
  private final Path scratch;
  private final PlanFile plain;
  private final List<Table> changed = new ArrayList<>();

  Undo(byte[] prefix, Comparison comparison, Path scratch) throws IOException {
    this.prefix = prefix.clone();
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
    List<Table> tables = Table.under(prefix, comparison.before(), comparison.now());
    try (Progress progress = new Progress("comparing", "keys", -1)) {
      Comparison.Visitor shown =
          finding -> {
            preview.add(finding);
            progress.reached(preview.keys());
          };
      Comparison.Visitor kept =
          finding -> {
            shown.visit(finding);
            if (keepsChanges && finding.verdict().writes()) {
              plain.add(finding);
            }
          };
      KeyRange rest = KeyRange.prefix(prefix);
      for (Table table : tables) {
        comparison.walk(KeyRange.of(rest.start(), table.range().start()), kept);
        if (compare(table, shown)) {
          changed.add(table);
        }
        rest = KeyRange.of(table.range().end(), rest.end());
      }
      comparison.walk(rest, kept);
    }
  }

  /* Returns whether the table needs changes. */
  private boolean compare(Table table, Comparison.Visitor visitor) throws IOException {
    boolean[] changes = {false};
    Set<String> conflicts = new LinkedHashSet<>();
    comparison
        .twoWay()
        .walk(
            table.range(),
            finding -> {
              changes[0] |= finding.verdict().writes();
              Optional.ofNullable(table.conflict(finding)).ifPresent(conflicts::add);
              visitor.visit(finding);
            });
    if (changes[0] && !conflicts.isEmpty()) {
      throw new InvalidInputException(table.refusal(String.join(", and ", conflicts)));
    }
    return changes[0];
  }

  /** The tables and queues that the plan changes. */
  List<Table> tables() {
    return List.copyOf(changed);
  }

  /**
   * Makes the changes. Tables come first: they need the old state again, which may be leaving the
   * history.
   */
  void write(PlanWriter writer) throws IOException {
    for (Table table : changed) {
      write(table, writer);
    }
    writer.write(plain);
  }

  /* A run that ends early leaves the table closed, and the next run finds its schema missing. */
  private void write(Table table, PlanWriter writer) throws IOException {
    byte[] key = table.schemaKey();
    Version wanted = comparison.before().get(key);
    Version present = comparison.now().get(key);
    boolean isSame = wanted != null && present != null && wanted.hasValueOf(present);
    if ((present != null && !isSame && !comparison.overwrites())
        || !writer.swap(key, present, null)) {
      throw new KvException("the schema of " + table + " has changed meanwhile");
    }
    try (PlanFile plan = new PlanFile(scratch.resolve("table"))) {
      try {
        boolean unused =
            compare(
                table,
                finding -> {
                  if (finding.verdict().writes() && !Arrays.equals(finding.key(), key)) {
                    plan.add(finding);
                  }
                });
      } catch (IOException | RuntimeException e) {
        boolean unused = writer.swap(key, null, present); // no other key has changed yet
        throw e;
      }
      writer.write(plan);
    }
    if (!writer.swap(key, null, wanted)) {
      throw new KvException(table + " was created anew meanwhile; stop the service that opens it");
    } else if (!isSame) {
      writer.countSwap();
    }
  }

  @Override
  public void close() throws IOException {
    plain.close();
  }
}
