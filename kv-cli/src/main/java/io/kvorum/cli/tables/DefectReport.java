// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.tables;

import io.kvorum.api.internal.text.CommandText;
import io.kvorum.cli.data.TableOptions;
import io.kvorum.cli.text.JsonObject;
import io.kvorum.cli.text.Progress;
import io.kvorum.cli.text.Shown;
import io.kvorum.cli.text.Terminal;
import io.kvorum.records.internal.tools.Defect;
import java.util.EnumMap;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Prints the progress and the findings of a check or repair: all rows that need a person's
 * decision, and the first wrong index entries. One thread.
 */
final class DefectReport implements Defect.Listener, AutoCloseable {

  private static final int SHOWN_ENTRIES = 10;

  private final TableOptions options;
  private final boolean repairs;
  private final Progress progress;
  private final Map<Defect.Kind, Long> counts = new EnumMap<>(Defect.Kind.class);

  DefectReport(TableOptions options, boolean repairs) {
    this.options = options;
    this.repairs = repairs;
    progress = new Progress(repairs ? "repairing" : "checking", "keys", -1);
  }

  @Override
  public void reached(long keys) {
    progress.reached(keys);
  }

  @Override
  public void found(Defect defect) {
    if (counts.merge(defect.kind(), 1L, Long::sum) <= SHOWN_ENTRIES
        || !defect.kind().isRepairable()) {
      options
          .terminal()
          .print(
              options.json
                  ? new JsonObject()
                      .with("defect", name(defect.kind()))
                      .with("index", defect.index())
                      .with("row", defect.row())
                      .with("detail", defect.detail())
                      .toString()
                  : (repairs && defect.kind().isRepairable() ? "repaired: " : "")
                      + Shown.sentence(defect.toString()));
    }
  }

  long wrongEntries() {
    return counts.keySet().stream().filter(Defect.Kind::isRepairable).mapToLong(this::count).sum();
  }

  /** Prints the totals and the next step, and returns the exit code. */
  int summarize(long rows) {
    Terminal terminal = options.terminal();
    long duplicates = count(Defect.Kind.DUPLICATE);
    long damaged = count(Defect.Kind.DAMAGED_ROW);
    boolean needsRepair = !repairs && wrongEntries() > 0;
    boolean isSound = !needsRepair && duplicates + damaged == 0;
    if (options.json) {
      JsonObject json =
          new JsonObject().with("table", options.name).with("rows", rows).with("sound", isSound);
      Stream.of(Defect.Kind.values()).forEach(kind -> json.with(name(kind), count(kind)));
      terminal.print(json.toString());
    } else {
      terminal.print(
          String.format(
              Locale.ROOT,
              "table %s %s. Rows: %d, %s index entries: %d, duplicates: %d, damaged rows: %d",
              options.name,
              isSound ? "is sound" : "has defects",
              rows,
              repairs ? "repaired" : "wrong",
              wrongEntries(),
              duplicates,
              damaged));
    }
    String repair = CommandText.about("tables repair", options.name);
    if (duplicates + damaged > 0) {
      terminal.say(
          "correct the duplicate or damaged rows with kv tables put or delete, and then repair the indexes "
              + repair);
    } else if (needsRepair) {
      terminal.say("repair the indexes " + repair);
    }
    return isSound ? 0 : 1;
  }

  private long count(Defect.Kind kind) {
    return counts.getOrDefault(kind, 0L);
  }

  private static String name(Defect.Kind kind) {
    return kind.name().toLowerCase(Locale.ROOT);
  }

  @Override
  public void close() {
    progress.close();
  }
}
