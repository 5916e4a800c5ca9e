// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.undo;

import io.kvorum.api.CodecException;
import io.kvorum.api.KeyValue;
import io.kvorum.cli.data.Forms;
import io.kvorum.cli.data.RowText;
import io.kvorum.cli.text.JsonObject;
import io.kvorum.cli.text.Shown;
import io.kvorum.cli.text.Terminal;
import io.kvorum.records.internal.tools.Rows;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Counts the findings of a comparison, and prints the first keys of each verdict. One thread. */
final class Preview {

  private final Terminal terminal;
  private final Forms forms;
  private final long shownKeys;
  private final Map<Verdict, Long> counts = new EnumMap<>(Verdict.class);
  private final List<String> lines = new ArrayList<>();
  private long keys;

  /**
   * @param shownKeys for each verdict; {@link Long#MAX_VALUE} prints all keys at once, and keeps
   *     none
   */
  Preview(Terminal terminal, Forms forms, long shownKeys) {
    this.terminal = terminal;
    this.forms = forms;
    this.shownKeys = shownKeys;
  }

  /** Counts a key, or a row of the given table. */
  void add(Comparison.Finding finding, @Nullable Rows table) {
    Verdict verdict = finding.verdict();
    keys++;
    if (counts.merge(verdict, 1L, Long::sum) <= shownKeys && verdict != Verdict.UNCHANGED) {
      String line =
          String.format(
              Locale.ROOT,
              "%-10s  %s",
              verdict.label(),
              table == null
                  ? Forms.shown(forms.keys(), finding.key())
                  : Shown.sentence(describe(finding, table)));
      if (shownKeys == Long.MAX_VALUE) {
        terminal.print(line);
      } else {
        lines.add(line);
      }
    }
  }

  private static String describe(Comparison.Finding finding, Rows table) {
    List<Rows.Row> rows =
        Stream.of(finding.present(), finding.wanted())
            .filter(Objects::nonNull)
            .map(version -> table.row(version.entry()))
            .toList();
    Rows.Row row =
        rows.isEmpty() ? table.row(new KeyValue(finding.key(), new byte[0])) : rows.get(0);
    String name = table.description().name() + " row " + row.keyText();
    if (!finding.verdict().writes()) {
      return name;
    }
    try {
      String text =
          rows.size() == 1
              ? RowText.brief(row.fields())
              : RowText.difference(row.fields(), rows.get(1).fields());
      return name + ": " + (text.isEmpty() ? "only its expiry or stored form differs" : text);
    } catch (CodecException e) {
      return name + ", which is or was unreadable";
    }
  }

  long count(Verdict verdict) {
    return counts.getOrDefault(verdict, 0L);
  }

  long keys() {
    return keys;
  }

  long changes() {
    return Stream.of(Verdict.values()).filter(Verdict::writes).mapToLong(this::count).sum();
  }

  void print() {
    lines.forEach(terminal::print);
    if (shownKeys != Long.MAX_VALUE && lines.size() < keys - count(Verdict.UNCHANGED)) {
      terminal.print("... --list prints all keys");
    }
    terminal.print(
        Stream.of(Verdict.values())
            .filter(verdict -> verdict.writes() || count(verdict) > 0)
            .map(verdict -> verdict.label() + ": " + count(verdict))
            .collect(Collectors.joining(", ")));
  }

  JsonObject json() {
    JsonObject json = new JsonObject();
    for (Verdict verdict : Verdict.values()) {
      json.with(verdict.name().toLowerCase(Locale.ROOT), count(verdict));
    }
    return json;
  }
}
