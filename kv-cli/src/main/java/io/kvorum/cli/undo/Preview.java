// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.undo;

import io.kvorum.cli.data.Forms;
import io.kvorum.cli.text.JsonObject;
import io.kvorum.cli.text.Terminal;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Counts the findings of a comparison, and prints the first keys of each verdict. One thread. */
final class Preview {

  private final Terminal terminal;
  private final Forms forms;
  private final long shownKeys;
  private final Map<Verdict, Long> counts = new EnumMap<>(Verdict.class);
  private final List<String> lines = new ArrayList<>();
  private long keys;
  private long large;

  /**
   * @param shownKeys for each verdict; {@link Long#MAX_VALUE} prints all keys at once, and keeps
   *     none
   */
  Preview(Terminal terminal, Forms forms, long shownKeys) {
    this.terminal = terminal;
    this.forms = forms;
    this.shownKeys = shownKeys;
  }

  void add(Comparison.Finding finding) {
    Verdict verdict = finding.verdict();
    Version wanted = finding.wanted();
    keys++;
    large += verdict.writes() && wanted != null && wanted.entry().isLarge() ? 1 : 0;
    if (counts.merge(verdict, 1L, Long::sum) <= shownKeys && verdict != Verdict.UNCHANGED) {
      String line =
          String.format(
              Locale.ROOT, "%-10s  %s", verdict.label(), Forms.shown(forms.keys(), finding.key()));
      if (shownKeys == Long.MAX_VALUE) {
        terminal.print(line);
      } else {
        lines.add(line);
      }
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

  /** How many large values are to be written. */
  long largeValues() {
    return large;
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
      json.put(verdict.name().toLowerCase(Locale.ROOT), count(verdict));
    }
    return json;
  }
}
