// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.table;

import static java.util.Objects.requireNonNull;

import io.kvorum.api.CodecException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.LargeValueException;
import io.kvorum.records.internal.Json;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The stored progress of a backfill.
 *
 * @param rows how many rows all its calls have handled
 * @param rest the ranges of store keys that are left, in their order of work; each has both bounds
 */
public record BackfillState(long rows, List<KeyRange> rest, Set<Mark> marks) {

  /** What a migration must know of a backfill. */
  public enum Mark {
    /** On the new table: it has changed no old row. */
    SPARES_OLD_ROWS,
    /** On the new table: it has set no value that only the new rows hold. */
    SPARES_NEW_FIELDS,
    /** On the old table: it has set a value that only the new rows hold. */
    FILLS_NEW_TABLE,
    /** A migration has kept only a part of its work, so it can neither be repeated nor skipped. */
    PARTLY_LOST
  }

  /** Throws {@link CodecException} if a write from outside the table has damaged the value. */
  public static BackfillState parse(byte[] key, byte[] value) {
    try {
      Map<String, Object> json = Json.parse(value);
      List<KeyRange> rest = new ArrayList<>();
      for (Object node : Json.array(json.get("rest"))) {
        Map<String, Object> range = Json.object(node);
        rest.add(KeyRange.of(bytesOf(range.get("from")), bytesOf(range.get("to"))));
      }
      Set<Mark> marks = new HashSet<>();
      Json.strings(json.getOrDefault("marks", List.of()))
          .forEach(mark -> marks.add(Mark.valueOf(mark)));
      return new BackfillState(Long.parseLong(String.valueOf(json.get("rows"))), rest, marks);
    } catch (IllegalArgumentException e) {
      throw new CodecException("value", key, e);
    }
  }

  /** Empty for a key that an application has written among those of the backfills. */
  public static Optional<BackfillState> of(KeyValue entry) {
    try {
      return Optional.of(parse(entry.key(), entry.value()));
    } catch (CodecException | LargeValueException otherValue) {
      return Optional.empty();
    }
  }

  public boolean isComplete() {
    return rest.isEmpty();
  }

  /** Whether steps can have led here from another state. An undo or a new table goes back. */
  boolean follows(BackfillState earlier) {
    return rows >= earlier.rows && rest.stream().allMatch(earlier::hasLeft);
  }

  private boolean hasLeft(KeyRange range) {
    return rest.stream().anyMatch(own -> own.intersection(range).equals(range));
  }

  byte[] bytes() {
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("rows", rows);
    json.put("rest", rest.stream().map(BackfillState::toJson).toList());
    if (!marks.isEmpty()) {
      json.put("marks", marks.stream().sorted().map(Mark::name).toList());
    }
    return Json.bytes(json);
  }

  /** The state after the first range was worked up to a key; null for its end. */
  BackfillState advanced(long moreRows, byte @Nullable [] next) {
    List<KeyRange> left = new ArrayList<>(rest);
    KeyRange first = left.remove(0);
    if (next != null) {
      left.add(0, KeyRange.of(next, first.end()));
    }
    return new BackfillState(rows + moreRows, left, marks);
  }

  /** The state in which the part of the first range before a key comes last. */
  BackfillState postponedBefore(byte[] next) {
    List<KeyRange> left = new ArrayList<>(advanced(0, next).rest);
    left.add(KeyRange.of(rest.get(0).start(), next));
    return new BackfillState(rows, left, marks);
  }

  BackfillState with(Set<Mark> others) {
    return new BackfillState(rows, rest, others);
  }

  /** The state in the other table of a migration, which cannot go on from these keys. */
  BackfillState moved(boolean isWhole) {
    boolean isLost = !isWhole || !isComplete() || marks.contains(Mark.PARTLY_LOST);
    return new BackfillState(rows, List.of(), isLost ? Set.of(Mark.PARTLY_LOST) : Set.of());
  }

  private static Map<String, Object> toJson(KeyRange range) {
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("from", HexFormat.of().formatHex(requireNonNull(range.start())));
    json.put("to", HexFormat.of().formatHex(requireNonNull(range.end())));
    return json;
  }

  private static byte[] bytesOf(@Nullable Object node) {
    return HexFormat.of().parseHex(Json.string(node));
  }
}
