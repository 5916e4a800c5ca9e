// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.rows;

import static java.util.Objects.requireNonNull;

import io.kvorum.api.CodecException;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.internal.PageLimit;
import io.kvorum.cli.data.Expiries;
import io.kvorum.cli.data.RunningMember;
import io.kvorum.cli.text.Shown;
import io.kvorum.cli.transfer.format.Column;
import io.kvorum.cli.transfer.format.Notices;
import io.kvorum.cli.transfer.format.Origin;
import io.kvorum.cli.transfer.format.Place;
import io.kvorum.cli.transfer.format.Reading;
import io.kvorum.cli.transfer.format.Source;
import io.kvorum.fsm.interpret.LogTime;
import io.kvorum.records.internal.Json;
import io.kvorum.records.internal.tools.FieldException;
import io.kvorum.records.internal.tools.Rows;
import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Checks rows of a file against the table's types, and against the rows that they replace. A row
 * with a {@link Baseline} is written only if the file has edited it, and nobody else has.
 */
final class RowDrafts implements Closeable {

  /** What becomes of a row. */
  enum Fate {
    ADDED,
    CHANGED,
    UNCHANGED,
    /** It has expired, or only the stored row has changed since the export. */
    LEFT_OUT
  }

  /**
   * A row with valid fields.
   *
   * @param row the stored row if the file's is left out
   * @param stored null for a new row
   * @param expected the {@link Baseline#digest} that the write must find; 0 for any
   */
  record Draft(InputRow input, Rows.Row row, Rows.@Nullable Row stored, Fate fate, long expected) {
    /** About how long its stored and its new value are. */
    int bytes() {
      return row.bytes() + (stored == null ? 0 : stored.bytes());
    }
  }

  private record Stored(Rows.@Nullable Row row, long expireAt) {}

  private final ReplicatedKv kv;
  private final Rows table;
  private final RowOptions options;
  private final boolean isOfSpreadsheet;
  private final Notices notices;
  private final boolean isFirstLoad;
  private final int maxValueBytes;
  private final long now;
  private final ConvertedKeys convertedKeys;
  private boolean isOwnExport;
  private @Nullable Place firstCollision; // of a row without a base with a stored row
  private boolean hasEdits;
  private long outdated;
  private long newWithoutExpiry;

  RowDrafts(RunningMember to, Rows table, Source source, RowOptions options, Notices notices)
      throws IOException {
    this.kv = to.kv();
    this.table = table;
    this.options = options;
    this.isOfSpreadsheet = source.from() == Origin.SPREADSHEET;
    this.notices = notices;
    isFirstLoad = table.list().pageWithin(null, PageLimit.of(1)).items().isEmpty();
    maxValueBytes = to.maxValueBytes();
    now = to.millis();
    convertedKeys = new ConvertedKeys(table);
  }

  /** How many new rows come from a file that does not tell when they expire. */
  long newWithoutExpiry() {
    return newWithoutExpiry;
  }

  /** Whether the table was empty at first. Nothing is looked up then; the writes check again. */
  boolean isFirstLoad() {
    return isFirstLoad;
  }

  /**
   * Passes the valid rows on, and notes the errors of the others in them. A short line may change a
   * long row, so the stored rows decide how long a page is.
   */
  void check(List<InputRow> rows, Consumer<List<Draft>> pages) {
    Map<InputRow, byte[]> keys = new LinkedHashMap<>();
    for (InputRow row : rows) {
      try {
        keys.put(row, table.keyOf(row.fields));
      } catch (FieldException e) {
        row.refuse(e);
      }
    }
    Iterator<InputRow> inputs = keys.keySet().iterator();
    for (List<byte[]> rest = List.copyOf(keys.values()); !rest.isEmpty(); ) {
      List<Stored> page =
          isFirstLoad ? Collections.nCopies(rest.size(), new Stored(null, 0)) : leading(rest);
      List<Draft> drafts = new ArrayList<>();
      for (Stored stored : page) {
        InputRow row = inputs.next();
        try {
          check(row, requireNonNull(keys.get(row)), stored.row(), stored.expireAt())
              .ifPresent(drafts::add);
        } catch (CodecException e) {
          row.refuse(
              "", "the stored row is damaged; remove it with kv tables delete: " + e.getMessage());
        }
      }
      pages.accept(drafts);
      rest = rest.subList(page.size(), rest.size());
    }
  }

  private List<Stored> leading(List<byte[]> keys) {
    return kv.transact(tx ->
        table.leading(tx, keys).stream()
            .map(row -> new Stored(row, row == null ? 0 : tx.expireAt(row.storeKey())))
            .toList());
  }

  private Optional<Draft> check(
      InputRow input, byte[] key, Rows.@Nullable Row stored, long storedExpiry) {
    Map<String, Object> old = stored == null ? Map.of() : stored.fields();
    for (Column blank : input.blankRecords) {
      if (blank.get(input.fields) instanceof Map<?, ?> given && isBlank(given, blank.get(old))) {
        blank.set(input.fields, null);
      }
    }
    Baseline base = ownBase(input, key, stored);
    isOwnExport |= base != null;
    Long given = input.expireAt;
    boolean editsExpiry = given != null && (base == null || !base.hasExpiry(given));
    if (stored != null
        && given != null
        && (!editsExpiry || LogTime.millisOf(given) == LogTime.millisOf(storedExpiry))) {
      input.expireAt = null;
    }
    boolean isOutdated =
        base != null && (!base.hasFields(stored) || (editsExpiry && !base.hasExpiry(storedExpiry)));
    boolean isOver = input.expireAt != null && Expiries.isOver(input.expireAt, now);
    if (isOutdated || isOver) {
      Rows.Row row = draft(input, stored);
      if (row == null) {
        return Optional.empty();
      } else if (isOver || (!editsExpiry && requireNonNull(base).hasFields(row))) {
        outdated += isOver ? 0 : 1;
        notices.add(
            input.place,
            isOver
                ? "left out, because the row has expired"
                : "left out, because only the stored row has changed since the export");
        return Optional.of(
            new Draft(input, stored == null ? row : stored, stored, Fate.LEFT_OUT, 0));
      }
    }
    ConvertedCells.check(input, old, isOfSpreadsheet || input.base != null);
    Rows.Row row = draft(input, stored);
    if (row == null) {
      return Optional.empty();
    }
    boolean isChange = stored == null || input.expireAt != null || !row.fields().equals(old);
    hasEdits |= isChange || isOutdated || base == null;
    if (input.base == null && stored != null && isChange && firstCollision == null) {
      firstCollision = input.place;
    }
    if (row.bytes() > maxValueBytes) {
      input.refuse("", "the row has " + row.bytes() + " bytes; " + Reading.limit(maxValueBytes));
    } else if (isChange && isOutdated && !options.overwrites) {
      input.refuse(
          "",
          "the row "
              + Place.quoted(row.keyText())
              + " was edited in the file, and "
              + (stored == null ? "deleted from" : "changed in")
              + " the table since the export; edit a new export, or add --overwrite");
    } else if (stored == null) {
      checkNew(input, row);
    }
    long expected = !isOwnExport || options.overwrites ? 0 : Baseline.digest(stored);
    Fate fate = stored == null ? Fate.ADDED : isChange ? Fate.CHANGED : Fate.UNCHANGED;
    return Optional.of(new Draft(input, row, stored, fate, expected));
  }

  /* Null in a load of an empty or another table, and for a copy of a row under a new key. */
  private @Nullable Baseline ownBase(InputRow input, byte[] key, Rows.@Nullable Row stored) {
    Baseline base = input.base;
    return base == null
            || options.ignoresBase
            || isFirstLoad
            || !base.isOf(table)
            || (stored == null && !base.hasKey(key))
        ? null
        : base;
  }

  private void checkNew(InputRow input, Rows.Row row) {
    Baseline base = input.base;
    if (base != null && !options.ignoresBase && !base.hasFields(row)) {
      boolean isCopy = !base.hasKey(row.key());
      String keyField = table.description().keyField();
      ConvertedCells.checkWithoutOriginal(
          input, column -> isCopy == column.path().get(0).name().equals(keyField));
    }
    if (input.errors().isEmpty()) {
      convertedKeys.add(input, isFirstLoad);
    }
    newWithoutExpiry += input.expireAt == null ? 1 : 0;
  }

  /* Empty cells remove a record, unless it has a value in a field that the file leaves out. */
  private static boolean isBlank(Map<?, ?> given, @Nullable Object stored) {
    Map<Object, Object> merged = new HashMap<>(stored == null ? Map.of() : Json.object(stored));
    merged.putAll(given);
    return merged.values().stream().allMatch(Objects::isNull);
  }

  /** Follows the last row, and reports the errors that only the whole file shows. */
  void finish(String file, Predicate<byte[]> isInFile, Consumer<String> errors) {
    convertedKeys.finish(isInFile, errors);
    if (isOwnExport && firstCollision != null && !options.overwrites) {
      errors.accept(
          firstCollision.describe(
              "the row was added to the export, but the table has another row with its key; choose another key, or add --overwrite"));
    }
    if (outdated > 0 && !hasEdits) { // a restore, or the rest of an interrupted load
      errors.accept(
          file
              + " is an export without edits, and the table has changed or lacks "
              + Shown.count(outdated, "row")
              + " of it; add --ignore-base to write them as they were exported");
    }
  }

  @Override
  public void close() throws IOException {
    convertedKeys.close();
  }

  /* The table stops at the first wrong field. A valid stand-in lets it go on to the next. */
  private Rows.@Nullable Row draft(InputRow input, Rows.@Nullable Row stored) {
    Set<Column> replaced = new HashSet<>();
    while (true) {
      try {
        Rows.Row row = table.draft(input.fields, stored);
        return input.errors().isEmpty() ? row : null;
      } catch (FieldException e) {
        input.refuse(e);
        Column column = Column.named(e.field().split("\\.", 2)[0], table.description());
        if (column == null || !replaced.add(column)) {
          return null;
        }
        boolean isNumber = column.isWhole() || column.isFractional();
        column.set(
            input.fields,
            isNumber ? "0" : column.field().type().equals("boolean") ? "false" : null);
      }
    }
  }
}
