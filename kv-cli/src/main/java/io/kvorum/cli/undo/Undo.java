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
        if (!comparison.hasSpared(table.range()) && compare(table, shown)) {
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
            found -> {
              Comparison.Finding finding = found;
              if (Arrays.equals(found.key(), table.schemaKey())) {
                table.checkClosures(found, comparison.overwrites());
                finding = judgeSchema(found);
              }
              changes[0] |= finding.verdict().writes();
              Optional.ofNullable(table.conflict(finding, comparison.now()))
                  .ifPresent(conflicts::add);
              visitor.visit(finding);
            });
    if (changes[0] && !conflicts.isEmpty()) {
      throw new InvalidInputException(table.refusal(String.join(", and ", conflicts)));
    }
    return changes[0];
  }

  /* Schemas are compared without their closures. A closed table needs the change that opens it. */
  private Comparison.Finding judgeSchema(Comparison.Finding found) throws IOException {
    Version wanted = Closure.OPEN.set(found.wanted());
    Comparison.Finding opened =
        comparison.twoWay().judge(found.key(), wanted, null, Closure.OPEN.set(found.present()));
    return opened.verdict() == Verdict.UNCHANGED && Closure.of(found.present()) != Closure.OPEN
        ? new Comparison.Finding(found.key(), Verdict.BRING_BACK, wanted, found.present())
        : opened;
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

  /* A run that ends early leaves the table closed, and the next run opens it. */
  private void write(Table table, PlanWriter writer) throws IOException {
    byte[] key = table.schemaKey();
    Version wanted = Closure.OPEN.set(comparison.before().get(key));
    Version present = comparison.now().get(key);
    Comparison.Finding schema = new Comparison.Finding(key, Verdict.UNCHANGED, wanted, present);
    table.checkClosures(schema, comparison.overwrites());
    Verdict verdict = judgeSchema(schema).verdict();
    Version closed =
        (comparison.overwrites() ? Closure.RESET : Closure.MERGE)
            .set(present == null ? wanted : present);
    if (verdict == Verdict.KEEP_NEWER || !writer.swap(key, present, closed)) {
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
        boolean unused = writer.swap(key, closed, present); // no other key has changed yet
        throw e;
      }
      writer.write(plan);
    }
    if (table.isQueue()) {
      checkUnused(table);
    }
    if (!writer.swap(key, closed, wanted)) {
      throw new KvException("the schema of " + table + " has changed meanwhile");
    } else if (verdict.writes()) {
      writer.countSwap();
    }
  }

  /* Producers and workers do not read the schema, so the closure has not kept them out. */
  private void checkUnused(Table queue) throws IOException {
    comparison
        .twoWay()
        .walk(
            queue.range(),
            finding -> {
              if ((finding.verdict().writes() || finding.verdict() == Verdict.KEEP_NEWER)
                  && !Arrays.equals(finding.key(), queue.schemaKey())) {
                throw new KvException(
                    queue
                        + " was used during the undo; stop its producers and workers, and use --overwrite");
              }
            });
  }

  @Override
  public void close() throws IOException {
    plain.close();
  }
}
