// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.rows;

import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.internal.Aside;
import io.kvorum.cli.transfer.entries.HashFile;
import io.kvorum.cli.transfer.format.Place;
import io.kvorum.cli.transfer.rows.RowDrafts.Fate;
import io.kvorum.records.internal.Json;
import io.kvorum.records.internal.tools.Rows;
import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The rows that an import changes, in an order that keeps every unique index valid after each
 * commit. So an interrupted import leaves a sound table, and its repetition plans the rest.
 *
 * <p>A row is <em>blocked</em> if another stored row has one of its unique values. That is valid
 * only if the file has the other row too, with another value. Only blocked rows take heap, about
 * 100 bytes each. For one caller; another thread checks some rows while that caller reads the next.
 */
final class ImportPlan implements Closeable {

  private static final int CHECKED_ROWS = 500;
  private static final int CHECKED_BYTES = 2 << 20;

  private final ReplicatedKv kv;
  private final Rows table;
  private final String file;
  private final RowDrafts drafts;
  private final Consumer<String> errors;
  private final Consumer<RowDrafts.Draft> changes;

  // The line of each primary key, and of each unique value.
  private final HashFile keys = new HashFile();
  private final HashFile values = new HashFile();

  private final RowSpool free = new RowSpool();
  private final RowSpool blocked = new RowSpool();

  /** For each blocked row, the keys of the rows that have its values, by index. */
  private final RowSpool holders = new RowSpool();

  /** The number of each blocked row, by its key. */
  private final HashFile blockedKeys = new HashFile();

  private final List<Long> blockedOffsets = new ArrayList<>();
  private final List<Integer> blockedOperations = new ArrayList<>();
  private List<int[]> groups = List.of();

  private final List<InputRow> unchecked = new ArrayList<>();
  private long uncheckedBytes;
  private @Nullable Aside<?> checking;
  private final Map<Fate, Long> counts = new EnumMap<>(Fate.class);

  /**
   * @param errors takes each error, with its line; a plan with errors must not be written
   * @param changes takes each row that is new or different
   */
  ImportPlan(
      ReplicatedKv kv,
      Rows table,
      String file,
      RowDrafts drafts,
      Consumer<String> errors,
      Consumer<RowDrafts.Draft> changes)
      throws IOException {
    this.changes = changes;
    this.kv = kv;
    this.table = table;
    this.file = file;
    this.drafts = drafts;
    this.errors = errors;
  }

  void add(InputRow row) {
    unchecked.add(row);
    uncheckedBytes += Json.heapOf(row.fields);
    if (uncheckedBytes > CHECKED_BYTES) {
      check(); // the heap may not hold the next long row too
    } else if (unchecked.size() == CHECKED_ROWS) {
      beginCheck();
    }
  }

  /** Returns once all added rows are checked, and their errors reported. */
  void check() {
    beginCheck();
    endCheck();
  }

  private void beginCheck() {
    List<InputRow> rows = List.copyOf(unchecked);
    unchecked.clear();
    uncheckedBytes = 0;
    endCheck();
    checking =
        Aside.begin(
            kv,
            () -> {
              drafts.check(rows, this::planAll);
              rows.forEach(row -> row.errors().forEach(errors));
              return rows;
            });
  }

  private void endCheck() {
    Aside<?> last = checking;
    checking = null;
    if (last != null) {
      var _ = last.end();
    }
  }

  private void planAll(List<RowDrafts.Draft> valid) {
    List<List<Rows.UniqueValue>> wanted = new ArrayList<>();
    for (RowDrafts.Draft draft : valid) {
      List<Rows.UniqueValue> values = claim(draft);
      wanted.add(drafts.isFirstLoad() ? List.of() : values);
    }
    Iterator<Rows.@Nullable Holder> found =
        table.holders(wanted.stream().flatMap(List::stream).toList()).iterator();
    for (int i = 0; i < valid.size(); i++) {
      RowDrafts.Draft draft = valid.get(i);
      Map<String, List<String>> others = new LinkedHashMap<>();
      for (Rows.UniqueValue value : wanted.get(i)) {
        Rows.Holder holder = found.next();
        if (holder != null && !Arrays.equals(holder.key(), draft.row().key())) {
          others.computeIfAbsent(value.index(), any -> new ArrayList<>()).add(holder.keyText());
        }
      }
      if (draft.input().errors().isEmpty()) {
        plan(draft, others);
      }
    }
  }

  /* Compares a row with the earlier lines, and returns the unique values that are new to it. */
  private List<Rows.UniqueValue> claim(RowDrafts.Draft draft) {
    InputRow input = draft.input();
    long twin = keys.putIfAbsent(draft.row().key(), input.place.line());
    if (twin != HashFile.ABSENT) {
      input.refuse(
          "",
          "field "
              + table.description().keyField()
              + " repeats the primary key "
              + Place.quoted(draft.row().keyText())
              + " of line "
              + twin);
      return List.of();
    } else if (draft.fate() == Fate.LEFT_OUT && draft.stored() == null) {
      return List.of();
    }
    List<Rows.UniqueValue> own = new ArrayList<>(draft.row().uniqueValues());
    for (Rows.UniqueValue value : own) {
      twin = values.putIfAbsent(value.bytes(), input.place.line());
      if (twin != HashFile.ABSENT) {
        input.refuse("index " + value.index(), duplicate(value.index(), "line " + twin));
      }
    }
    if (draft.stored() != null) {
      own.removeAll(new HashSet<>(draft.stored().uniqueValues()));
    }
    return own;
  }

  private String duplicate(String index, String other) {
    List<String> fields =
        table.description().indexes().stream()
            .filter(each -> each.name().equals(index))
            .findFirst()
            .orElseThrow()
            .fields();
    return (fields.size() == 1 ? "field " : "fields ")
        + String.join(", ", fields)
        + " must be unique (index "
        + index
        + "), but "
        + other
        + " has the same value";
  }

  private void plan(RowDrafts.Draft draft, Map<String, List<String>> others) {
    counts.merge(draft.fate(), 1L, Long::sum);
    if (draft.fate() == Fate.LEFT_OUT || draft.fate() == Fate.UNCHANGED) {
      return;
    }
    changes.accept(draft);
    InputRow input = draft.input();
    RowSpool.Change change =
        new RowSpool.Change(
            input.place.line(),
            draft.bytes(),
            Objects.requireNonNullElse(input.expireAt, RowSpool.Change.KEPT),
            draft.expected(),
            input.fields);
    if (others.isEmpty()) {
      free.add(change);
    } else {
      blockedKeys.putIfAbsent(draft.row().key(), blockedOffsets.size());
      blockedOffsets.add(blocked.add(change));
      holders.add(change.withFields(others));
      blockedOperations.add(RowLoading.operationsOf(draft));
    }
  }

  /** Follows the last row, and orders the blocked rows. */
  void finish() {
    check();
    drafts.finish(file, key -> keys.get(key) != HashFile.ABSENT, errors);
    List<int[]> givers = new ArrayList<>();
    int[] bytes = new int[blockedOffsets.size()];
    holders.forEach(row -> {
      bytes[givers.size()] = row.bytes();
      givers.add(blockedGivers(row));
    });
    groups = WriteOrder.groups(givers.toArray(int[][]::new));
    for (int[] group : groups) {
      if (group.length > 1
          && !RowLoading.fitsTransaction(
              Arrays.stream(group).mapToLong(blockedOperations::get).sum(),
              Arrays.stream(group).mapToLong(row -> bytes[row]).sum())) {
        errors.accept(
            new Place(file, blocked.get(blockedOffsets.get(group[0])).line())
                .describe(
                    group.length
                        + " rows exchange unique values, which is too much for one transaction;"
                        + " first import them with values that no row has"));
      }
    }
  }

  private int[] blockedGivers(RowSpool.Change row) {
    IntStream.Builder givers = IntStream.builder();
    for (String index : row.fields().keySet()) {
      for (String holder : new LinkedHashSet<>(Json.strings(row.fields().get(index)))) {
        byte[] key = table.key(holder);
        long giver = blockedKeys.get(key);
        if (giver != HashFile.ABSENT) {
          givers.add((int) giver);
        } else if (keys.get(key) == HashFile.ABSENT) {
          errors.accept(
              new Place(file, row.line())
                  .describe(duplicate(index, "the stored row " + Place.quoted(holder))));
        }
      }
    }
    return givers.build().toArray();
  }

  /** Hands over the changes in their order. The rows of one list need one transaction. */
  void forEach(Consumer<List<RowSpool.Change>> writer) {
    free.forEach(row -> writer.accept(List.of(row)));
    for (int[] group : groups) {
      List<RowSpool.Change> rows = new ArrayList<>();
      for (int row : group) {
        rows.add(blocked.get(blockedOffsets.get(row)));
      }
      writer.accept(rows);
    }
  }

  long count(Fate fate) {
    return counts.getOrDefault(fate, 0L);
  }

  @Override
  public void close() throws IOException {
    try (keys;
        values;
        blockedKeys;
        free;
        blocked;
        holders) {
      if (checking != null) {
        checking.close();
      }
    }
  }
}
