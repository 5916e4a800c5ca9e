// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.rows;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import io.kvorum.api.KvPage;
import io.kvorum.api.internal.PageLimit;
import io.kvorum.cli.text.Progress;
import io.kvorum.cli.transfer.entries.HashFile;
import io.kvorum.cli.transfer.format.Column;
import io.kvorum.cli.transfer.format.Place;
import io.kvorum.records.internal.Description;
import io.kvorum.records.internal.tools.Rows;
import java.io.Closeable;
import java.io.IOException;
import java.math.BigDecimal;
import java.util.HashSet;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Refuses the new keys that would double a stored row: the same number, date, truth value or
 * garbled text as a stored key that the file lacks, as 7 for 007. The search costs one scan of the
 * table, if any new key is spelled as spreadsheets spell. One thread.
 */
final class ConvertedKeys implements Closeable {

  private static final Pattern SAVED_NUMBER =
      Pattern.compile("-?(0|[1-9]\\d*)([.,]\\d*[1-9])?|-?\\d([.,]\\d+)?E[-+]\\d{2,3}");
  private static final Pattern DATE =
      Pattern.compile("0?(\\d{1,4})([-./])0?(\\d\\d?)\\2(?:19|20)??0?(\\d\\d?)([T ].+)?");

  private static final Pattern TOTAL = Pattern.compile("(?i)((grand )?totals?|sum|summe|gesamt):?");

  /** Stands for the stored key in a message. */
  private static final String STORED = "\0";

  private final Rows table;
  private final Column key;

  /** The refusal of each new key, by its {@link #meaning}. */
  private final TextsByKey suspects = new TextsByKey();

  private boolean hasSuspects;

  ConvertedKeys(Rows table) throws IOException {
    this.table = table;
    Description description = table.description();
    key = requireNonNull(Column.named(requireNonNull(description.keyField()), description));
  }

  /** Takes each valid row that is new. */
  void add(InputRow row, boolean isTableEmpty) {
    InputRow.Cell cell = row.cells.get(key);
    if (cell != null && row.base == null && TOTAL.matcher(cell.text()).matches() && row.isTyped()) {
      row.refuse(key, cell.text(), "may begin a line of sums; delete it, or import it as JSON");
    }
    if (isTableEmpty || cell == null || cell.confirmation() == null || !key.isRetypable()) {
      return;
    }
    String text = String.valueOf(key.get(row.fields));
    String meaning = meaning(text);
    if (meaning != null && (!key.isWhole() || ConvertedCells.ROUNDED.matcher(text).matches())) {
      String reason = ConvertedCells.reason(cell, "the stored " + STORED);
      hasSuspects = true;
      var _ =
          suspects.putIfAbsent(
              meaning.getBytes(UTF_8),
              row.place.describe(InputRow.refusal(key, cell.text(), reason)));
    }
  }

  /** Follows the last row. */
  void finish(Predicate<byte[]> isInFile, Consumer<String> errors) {
    if (!hasSuspects) {
      return;
    }
    try (Progress progress = new Progress("comparing keys", "rows", -1);
        HashFile reported = new HashFile()) {
      long rows = 0;
      String token = null;
      do {
        KvPage<Rows.Row> page = table.list().pageWithin(token, PageLimit.of(500));
        for (Rows.Row stored : page.items()) {
          for (String form :
              isInFile.test(stored.key()) ? Set.<String>of() : forms(stored.keyText())) {
            byte[] name = form.getBytes(UTF_8);
            Optional<String> refusal = suspects.get(name);
            if (refusal.isPresent() && reported.putIfAbsent(name, 0) == HashFile.ABSENT) {
              errors.accept(refusal.get().replace(STORED, Place.quoted(stored.keyText())));
            }
          }
        }
        rows += page.items().size();
        progress.reached(rows);
        token = page.next();
      } while (token != null);
    }
  }

  /** One of the {@link #forms} of the text that a spreadsheet has saved so; null if none would. */
  private static @Nullable String meaning(String cell) {
    BigDecimal number =
        SAVED_NUMBER.matcher(cell).matches() ? ConvertedCells.number(cell.replace(',', '.')) : null;
    Matcher date = DATE.matcher(cell);
    if (number != null) {
      return tagged(number);
    } else if (date.matches()) {
      return tagged(date, date.group(1), date.group(3), date.group(4));
    }
    String original = ConvertedCells.ungarbled(cell);
    return !original.equals(cell)
            || cell.contains("?")
            || ConvertedCells.TRUTH.matcher(cell).matches()
        ? "text " + original
        : null;
  }

  private static Set<String> forms(String text) {
    Set<String> forms = new HashSet<>(Set.of("text " + text));
    forms.add("text " + ConvertedCells.narrowed(text));
    if (ConvertedCells.TRUTH.matcher(text).matches()) {
      forms.add("text " + text.toUpperCase(Locale.ROOT));
    }
    Stream.of(
            text.replaceAll(",(?=\\d{3})", ""),
            text.replaceAll("\\.(?=\\d{3})", "").replace(',', '.'))
        .flatMap(each -> Stream.ofNullable(ConvertedCells.number(each)))
        .flatMap(ConvertedCells::kept)
        .forEach(number -> forms.add(tagged(number)));
    Matcher date = DATE.matcher(text);
    if (date.matches()) {
      forms.add(tagged(date, date.group(1), date.group(3), date.group(4)));
      if (date.group(1).length() == 4) {
        String year = Integer.toString(Integer.parseInt(date.group(1)) % 100);
        forms.add(tagged(date, date.group(3), date.group(4), year));
        forms.add(tagged(date, date.group(4), date.group(3), year));
      }
    }
    return forms;
  }

  /* With the digits of its time, but not the zeros that a spreadsheet adds or drops. */
  private static String tagged(Matcher date, String... numbers) {
    String time = Objects.toString(date.group(5), "").replaceAll("^\\D0|\\D", "");
    return "date " + String.join(" ", numbers) + " " + time.replaceFirst("0+$", "");
  }

  private static String tagged(BigDecimal number) {
    return "number " + number.stripTrailingZeros();
  }

  @Override
  public void close() throws IOException {
    suspects.close();
  }
}
