// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.undo;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JacksonException;
import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import io.kvorum.api.KeyRange;
import io.kvorum.api.MvccStore;
import io.kvorum.cli.entries.InvalidInputException;
import io.kvorum.cli.text.Progress;
import io.kvorum.cli.text.Shown;
import java.io.CharConversionException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/*
 * Implementation notes. The package io.kvorum.records specifies the keys. A table is sound if each
 * row has its index entries; an entry that no row confirms is ignored. So adding the missing keys
 * of a sound state to a sound table is safe, as long as the schema is the same and no unique entry
 * now belongs to another row. Reverting only the keys of a span of time is not: it would delete
 * entries that a newer row still needs. The keys of a queue refer to each other, and never mix.
 *
 * Every write of a table reads its schema. A Closure in it keeps out the writers, which could
 * otherwise take a unique value between two batches of the undo.
 */
/**
 * A table or a work queue. An undo treats it as a whole: it adds the missing keys, or resets all of
 * them, and the table is closed meanwhile.
 *
 * @param kind "table" or "queue"
 */
record Table(String kind, String name) {

  private static final byte[] SCHEMA = "/schema".getBytes(UTF_8);
  private static final JsonFactory JSON = new JsonFactory();

  /**
   * The tables with this prefix in any of the states, in the order of their keys.
   *
   * @throws InvalidInputException if the prefix is a part of a table
   */
  static List<Table> under(byte[] prefix, State... states) throws IOException {
    NavigableMap<byte[], Table> found = new TreeMap<>(Arrays::compareUnsigned);
    try (Progress progress = new Progress("searching", "keys", -1)) {
      long keys = 0;
      for (State state : states) {
        checkOutside(prefix, state);
        try (State.Walk walk = state.walk(KeyRange.prefix(prefix))) {
          for (Version version; (version = walk.next()) != null; progress.reached(++keys)) {
            Table table = of(version);
            if (table != null) {
              found.put(table.key(""), table);
            }
          }
        }
      }
    }
    List<Table> outermost = new ArrayList<>();
    for (Table table : found.values()) {
      if (outermost.isEmpty()
          || !outermost.get(outermost.size() - 1).range().contains(table.key(""))) {
        outermost.add(table);
      }
    }
    return outermost;
  }

  private static void checkOutside(byte[] prefix, State state) throws IOException {
    for (int i = 1; i < Math.min(prefix.length - 1, MvccStore.MAX_KEY_BYTES - SCHEMA.length); i++) {
      Table table =
          prefix[i] == '/'
              ? of(
                  state.get(
                      ByteBuffer.allocate(i + SCHEMA.length).put(prefix, 0, i).put(SCHEMA).array()))
              : null;
      if (table != null) {
        throw new InvalidInputException(
            "the prefix is a part of "
                + table
                + ", whose keys belong together; use --prefix "
                + Shown.text(table.name)
                + "/");
      }
    }
  }

  /* Null unless the version is a schema. */
  private static @Nullable Table of(@Nullable Version version) throws IOException {
    if (version == null || version.entry().isLarge()) {
      return null;
    }
    byte[] key = version.key();
    int length = key.length - SCHEMA.length;
    if (length < 1 || !Arrays.equals(key, length, key.length, SCHEMA, 0, SCHEMA.length)) {
      return null;
    }
    Map<String, String> fields = new HashMap<>();
    try (JsonParser json = JSON.createParser(version.entry().value())) {
      if (json.nextToken() == JsonToken.START_OBJECT) {
        for (String field; (field = json.nextFieldName()) != null; json.skipChildren()) {
          json.nextToken();
          fields.put(field, json.getText());
        }
      }
    } catch (JacksonException | CharConversionException notJson) {
      return null;
    }
    String kind = fields.getOrDefault("kind", "");
    return fields.keySet().containsAll(List.of("format", "id", "row"))
            && (kind.equals("table") || kind.equals("queue"))
        ? new Table(kind, new String(key, 0, length, UTF_8))
        : null;
  }

  private byte[] key(String rest) {
    return (name + "/" + rest).getBytes(UTF_8);
  }

  KeyRange range() {
    return KeyRange.prefix(key(""));
  }

  byte[] schemaKey() {
    return key("schema");
  }

  boolean isQueue() {
    return kind.equals("queue");
  }

  /**
   * Refuses a state that an undo has left half done.
   *
   * @param schema the finding about the schema, with the closures
   */
  void checkClosures(Comparison.Finding schema, boolean overwrites) {
    Closure old = Closure.of(schema.wanted());
    if (old == Closure.RESET || (old == Closure.MERGE && isQueue())) {
      throw new InvalidInputException(
          this + " was being undone at that moment; choose an earlier one");
    } else if (Closure.of(schema.present()) == Closure.RESET && !overwrites) {
      throw new InvalidInputException(refusal("an undo with --overwrite was interrupted"));
    }
  }

  /** Why this key forbids adding old keys beside the newer ones; null if it does not. */
  @Nullable String conflict(Comparison.Finding finding, State now) throws IOException {
    Version wanted = finding.wanted();
    Version present = finding.present();
    if (finding.verdict() != Verdict.KEEP_NEWER) {
      return null;
    } else if (KeyRange.prefix(key("build/")).contains(finding.key())) {
      return "an index is being built"; // it has passed rows that would come without entries
    } else if (Arrays.equals(finding.key(), schemaKey())) {
      return "its schema has changed, or it was created anew";
    } else if (isQueue()) {
      return "it has been used since";
    }
    return wanted != null
            && present != null
            && KeyRange.prefix(key("index/")).contains(finding.key())
            && !wanted.hasValueOf(present)
            && now.get(rowKey(wanted.entry().value())) == null // else that row does not come back
        ? "another row has taken a unique value"
        : null;
  }

  private byte[] rowKey(byte[] primaryKey) {
    byte[] rows = key("row/");
    return ByteBuffer.allocate(rows.length + primaryKey.length).put(rows).put(primaryKey).array();
  }

  /** The refusal of an undo because of a {@link #conflict}. */
  String refusal(String conflict) {
    return this
        + " cannot be merged with its old state: "
        + conflict
        + ". --overwrite resets all of it, and drops what was written since";
  }

  @Override
  public String toString() {
    return kind + " " + Shown.text(name);
  }
}
