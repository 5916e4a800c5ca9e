// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.rows;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import io.kvorum.api.CodecException;
import io.kvorum.api.KvPage;
import io.kvorum.api.internal.PageLimit;
import io.kvorum.cli.text.Progress;
import io.kvorum.cli.transfer.entries.HashFile;
import io.kvorum.cli.transfer.format.Column;
import io.kvorum.cli.transfer.format.Notices;
import io.kvorum.cli.transfer.format.Place;
import io.kvorum.cli.transfer.rows.InputRow.Cell;
import io.kvorum.records.internal.Description;
import io.kvorum.records.internal.Json;
import io.kvorum.records.internal.tools.Rows;
import java.io.Closeable;
import java.io.IOException;
import java.math.BigInteger;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * Finds the new keys that a spreadsheet has made of stored ones, and that would double their rows.
 *
 * <p>A new key's <em>twin</em> is a stored key that the file lacks, and that {@linkplain Retyping
 * converts} to it. The key is refused if it has lost digits of its twin, as 7 of 007, if its
 * letters are garbled, or if the file looks like an export. Otherwise it gets a notice: 1.1 is a
 * sound key beside 1.10. The search costs one scan of the table, if any new key is spelled as
 * spreadsheets spell. One thread.
 */
final class RetypedKeys implements Closeable {

  private static final Pattern DIGITS = Pattern.compile("-?\\d+");

  // A spreadsheet saves zeros after the fifteenth digit.
  private static final Pattern ROUNDED = Pattern.compile("-?[1-9]\\d{14}0+");
  private static final Pattern UNROUNDED = Pattern.compile("-?[1-9]\\d{14}0*[1-9]\\d*");

  /** So many ids lie between two that end in a zero. */
  private static final int SERIES = 9;

  private final Rows table;
  private final Column key;
  private final Notices notices;

  /** The stored keys that the file has. */
  private final HashFile present = new HashFile();

  /** The new rows whose key may have a twin, and their offsets by each meaning of that key. */
  private final RowSpool suspects = new RowSpool();

  private final HashFile suspectsByMeaning = new HashFile();

  /** For each suspect with a twin, its refusal. */
  private final RowSpool refusals = new RowSpool();

  private final HashFile linesWithTwin = new HashFile();

  /** For a rounded key with a twin, how many of the ids just before it are stored. */
  private final HashFile storedPredecessors = new HashFile();

  /** The most characters of a new key with more digits than a spreadsheet keeps. */
  private int unroundedChars;

  // The stored rows that the file has, and those that it lacks although they are no twins.
  private long presentRows;
  private long absentRows;
  private long keysWithTwin;
  private boolean repeatsATwin;

  RetypedKeys(Rows table, Notices notices) throws IOException {
    this.table = table;
    this.notices = notices;
    Description description = table.description();
    key = requireNonNull(Column.named(requireNonNull(description.keyField()), description));
  }

  /** Takes each row of the file that has a valid key. */
  void add(InputRow row, Rows.@Nullable Row stored) throws IOException {
    Cell cell = row.cells.get(key);
    if (cell == null || !key.isRetypable()) {
      return;
    } else if (stored != null) {
      present.putIfAbsent(stored.key(), row.place.line());
      return;
    }
    String text = String.valueOf(key.get(row.fields));
    if (UNROUNDED.matcher(text).matches()) {
      unroundedChars = Math.max(unroundedChars, text.length());
    }
    if (!cell.isRetypable()
        || !row.errors().isEmpty()
        || (key.isWhole() && !ROUNDED.matcher(text).matches())) {
      return;
    }
    Set<String> meanings = Retyping.meanings(key.isLocalTime() ? cell.text() : text);
    if (!meanings.isEmpty()) {
      Map<String, Object> suspect =
          Map.of(
              "fields",
              row.fields,
              "cell",
              cell.text(),
              "confirmation",
              requireNonNull(cell.confirmation()));
      long offset = suspects.add(new RowSpool.Change(row.place.line(), 0, suspect));
      for (String meaning : meanings) {
        suspectsByMeaning.putIfAbsent(meaning.getBytes(UTF_8), offset);
      }
    }
  }

  /** Follows the last row. */
  void finish(String file, Consumer<String> errors) throws IOException {
    if (suspects.end() == 0) {
      return;
    }
    scan();
    // For each converted key, the other converted keys stand for stored rows too.
    boolean isExport = repeatsATwin || presentRows + keysWithTwin - 1 > absentRows;
    for (long offset = 0; offset < refusals.end(); offset = refusals.next(offset)) {
      RowSpool.Change refusal = refusals.get(offset);
      Place place = new Place(file, refusal.line());
      if (isExport || Objects.equals(refusal.fields().get("isDamaged"), true)) {
        errors.accept(place.describe(Json.string(refusal.fields().get("text"))));
      } else {
        notices.add(
            place,
            "took the key as new, although a spreadsheet could have made it of a stored one");
      }
    }
  }

  private void scan() throws IOException {
    try (Progress progress = new Progress("comparing keys", "rows", -1)) {
      long rows = 0;
      String token = null;
      do {
        KvPage<Rows.Row> page = table.list().pageWithin(token, PageLimit.of(500));
        for (Rows.Row stored : page.items()) {
          if (present.get(stored.key()) != HashFile.ABSENT) {
            presentRows++;
          } else if (!pairWithSuspects(stored)) {
            absentRows++;
          }
        }
        rows += page.items().size();
        progress.reached(rows);
        token = page.next();
      } while (token != null);
    }
  }

  /** Returns whether the row is a twin. */
  private boolean pairWithSuspects(Rows.Row stored) throws IOException {
    boolean isTwin = false;
    for (String result : Retyping.results(stored.keyText())) {
      long offset = suspectsByMeaning.get(result.getBytes(UTF_8));
      if (offset != HashFile.ABSENT) {
        isTwin |= pair(suspects.get(offset), stored);
      }
    }
    return isTwin;
  }

  /** Returns false if the new key merely continues a series of stored ids. */
  private boolean pair(RowSpool.Change suspect, Rows.Row twin) throws IOException {
    Map<String, Object> fields = Json.object(suspect.fields().get("fields"));
    String text = String.valueOf(fields.remove(key.toString()));
    Set<String> shared = shared(fields, twin);
    if (shared.stream().map(fields::get).allMatch(Objects::isNull) && continuesSeries(text)) {
      return false;
    }
    // One in ten of a series of new ids looks rounded, and the other nine show that it is not.
    boolean isInSeries = ROUNDED.matcher(text).matches() && text.length() <= unroundedChars;
    boolean hasLostDigits =
        !isInSeries && DIGITS.matcher(text).matches() && DIGITS.matcher(twin.keyText()).matches();
    boolean isGarbled = Retyping.isGarbled(twin.keyText(), text);
    repeatsATwin |= !isInSeries && !fields.isEmpty() && shared.equals(fields.keySet());
    byte[] line = Long.toString(suspect.line()).getBytes(UTF_8);
    if (linesWithTwin.putIfAbsent(line, 0) == HashFile.ABSENT) {
      keysWithTwin++;
      String cell = Json.string(suspect.fields().get("cell"));
      String confirmation = Json.string(suspect.fields().get("confirmation"));
      String refusal = RetypedCells.refusal(key, cell, confirmation, twin.keyText());
      refusals.add(
          new RowSpool.Change(
              suspect.line(), 0, Map.of("text", refusal, "isDamaged", hasLostDigits || isGarbled)));
    }
    return true;
  }

  /** Whether a key is the tenth of a series, whose other nine ids are stored. */
  private boolean continuesSeries(String id) throws IOException {
    if (!ROUNDED.matcher(id).matches()) {
      return false;
    }
    byte[] name = id.getBytes(UTF_8);
    if (storedPredecessors.get(name) == HashFile.ABSENT) {
      BigInteger number = new BigInteger(id);
      List<byte[]> preceding =
          LongStream.rangeClosed(1, SERIES)
              .mapToObj(back -> number.subtract(BigInteger.valueOf(back * number.signum())))
              .map(each -> table.key(each.toString()))
              .toList();
      storedPredecessors.putIfAbsent(
          name, table.getAll(preceding).stream().filter(Objects::nonNull).count());
    }
    return storedPredecessors.get(name) == SERIES;
  }

  /** The names of the fields that have the twin's values, as a spreadsheet may save them. */
  private Set<String> shared(Map<String, Object> fields, Rows.Row twin) {
    try {
      Map<String, Object> stored = twin.fields();
      Map<String, Object> others = new HashMap<>(fields);
      others
          .entrySet()
          .removeIf(
              field ->
                  Retyping.isConversion(
                      String.valueOf(stored.get(field.getKey())),
                      String.valueOf(field.getValue())));
      key.set(others, key.get(stored));
      Map<String, Object> edited = table.draft(others, twin).fields();
      Set<String> shared = new HashSet<>(fields.keySet());
      shared.removeIf(field -> !Objects.equals(edited.get(field), stored.get(field)));
      return shared;
    } catch (CodecException damagedTwin) {
      return Set.of();
    }
  }

  @Override
  public void close() throws IOException {
    try (present;
        suspects;
        suspectsByMeaning;
        storedPredecessors;
        refusals) {
      linesWithTwin.close();
    }
  }
}
