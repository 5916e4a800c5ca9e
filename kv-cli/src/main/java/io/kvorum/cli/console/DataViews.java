// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.console;

import static io.kvorum.cli.console.Answers.BRIEF;
import static io.kvorum.cli.console.Answers.FULL;
import static io.kvorum.cli.console.Answers.object;
import static io.kvorum.cli.console.Answers.text;
import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;

import io.kvorum.api.CodecException;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.KvListing;
import io.kvorum.api.KvPage;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReadTimestampCompactedException;
import io.kvorum.cli.data.MomentOptions;
import io.kvorum.cli.data.Times;
import io.kvorum.cli.entries.InvalidInputException;
import io.kvorum.raft.internal.tools.PrefixSize;
import io.kvorum.raft.internal.tools.Wording;
import io.kvorum.records.internal.Description;
import io.kvorum.records.internal.tools.Rows;
import java.nio.CharBuffer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Prefixes, keys, tables and rows. */
record DataViews(Connection connection) {
  private static final String RECORD = "record";

  /** A reader would not find a difference after so many characters. */
  private static final int FAR = 1_000;

  /** A row at one timestamp. It has no fields if it does not exist. */
  private record Version(Map<String, Object> fields, @Nullable Instant expiry) {}

  Object prefixes(Query query) {
    List<PrefixSize> sizes =
        connection.admin().sizes(query.prefix(), false).stream()
            .filter(size -> !size.isKey())
            .sorted(Comparator.comparingLong(PrefixSize::bytes).reversed())
            .toList();
    return Answers.list(
        sizes,
        true,
        size ->
            object()
                .with("prefix", Literal.ofBytes(size.prefix(), Answers.WHOLE))
                .with("keys", size.keys())
                .with("bytes", size.bytes())
                .with("isEstimate", size.isEstimate()));
  }

  Object keys(Query query) {
    KeyRange range = KeyRange.prefix(query.prefix());
    Snapshot snapshot = Snapshot.newest(connection.kv(), range);
    KvPage<KeyValue> page =
        Answers.read(query, connection.kv().entries(range).with(snapshot.options()));
    Map<byte[], Instant> expiries =
        snapshot.expiries(page.items().stream().map(KeyValue::key).toList());
    return Answers.page(page, entry -> describe(entry, expiries.get(entry.key()), BRIEF));
  }

  @Nullable Object value(Query query) {
    byte[] key = query.ref();
    Snapshot snapshot = Snapshot.newest(connection.kv(), KeyRange.only(key));
    List<KeyValue> found = connection.kv().getAll(List.of(key), snapshot.options());
    return found.isEmpty() ? null : describe(found.get(0), snapshot.expiry(key), query.length());
  }

  Object tables(Query query) {
    return connection.list(query, false, DataViews::describe);
  }

  Object schema(Query query) {
    return describe(table(query).description());
  }

  /** The number of rows and their bytes, from the samples of {@code kv sizes}. */
  Object size(Query query) {
    List<PrefixSize> parts =
        connection.admin().sizes(requireNonNull(table(query).range().start()), false);
    return object()
        .with("rows", parts.stream().mapToLong(PrefixSize::keys).sum())
        .with("bytes", parts.stream().mapToLong(PrefixSize::bytes).sum())
        .with("isEstimate", parts.stream().anyMatch(PrefixSize::isEstimate));
  }

  Object rows(Query query) {
    Rows table = table(query);
    Snapshot snapshot = Snapshot.newest(connection.kv(), table.description().keys());
    String index = query.optional("index");
    KvListing<Rows.Row> rows = index == null ? table.list() : table.listBy(index);
    long values = query.values().keySet().stream().filter(name -> name.matches("v\\d+")).count();
    for (int i = 0; index != null && i < values; i++) {
      String value = query.optional("v" + i);
      if (value == null) {
        throw new InvalidInputException(
            "cannot search the index: a field was skipped; fill in the fields from the left,"
                + " without gaps");
      }
      rows = rows.under(indexValue(table.description(), index, i, value));
    }
    KvPage<Rows.Row> page = Answers.read(query, rows.with(snapshot.options()));
    Function<byte[], @Nullable Instant> expiry =
        index == null
            ? snapshot.expiries(page.items().stream().map(Rows.Row::storeKey).toList())::get
            : snapshot::expiry;
    return Answers.page(
            page,
            row ->
                object()
                    .with("ref", Query.refOf(row.key()))
                    .with("key", keyText(table.description(), row))
                    .with("expiry", expiry.apply(row.storeKey()))
                    .with("cells", cells(table.description(), row)))
        .with("schema", describe(table.description()));
  }

  /** A row as it is now, and as it was at an earlier time. */
  Object row(Query query) {
    Rows table = table(query);
    Description schema = table.description();
    byte[] key =
        query.optional("ref") == null
            ? table.key(read(keyField(schema).type(), query.required("key")))
            : query.ref();
    Version now = version(schema, key, Snapshot.newest(connection.kv(), schema.keys()));
    Version earlier = now;
    Instant compared = null;
    String error = null;
    String at = query.optional("at");
    if (at != null) {
      try {
        long moment = MomentOptions.parse(at);
        long ts = connection.member().timestampOf(schema.keys(), moment);
        earlier = version(schema, key, new Snapshot(connection.kv(), ReadOptions.at(ts)));
        compared = Wording.time(moment);
      } catch (ReadTimestampCompactedException e) {
        error =
            "That time is outside the retention, which reaches back to "
                + Wording.time(e.oldestReadable());
      } catch (InvalidInputException | InvalidArgumentException | CodecException e) {
        error = e.getMessage();
      }
    }
    List<Object> fields = new ArrayList<>();
    for (String name : (now.fields().isEmpty() ? earlier : now).fields().keySet()) {
      Object value = now.fields().get(name);
      Object old = earlier.fields().get(name);
      int from = query.length() == FULL ? nearDifference(value, old) : 0;
      fields.add(
          object()
              .with("name", name)
              .with("now", part(value, from, query.length()))
              .with("earlier", part(old, from, query.length()))
              .with("differs", !Objects.equals(value, old)));
    }
    return object()
        .with("at", compared)
        .with("exists", !now.fields().isEmpty())
        .with("existed", !earlier.fields().isEmpty())
        .with("expiry", now.expiry())
        .with("earlierExpiry", earlier.expiry())
        .with("error", error)
        .with("fields", fields);
  }

  /** Where to begin showing two values, so that their first difference is in sight. */
  private static int nearDifference(@Nullable Object value, @Nullable Object old) {
    if (value == null || old == null) {
      return 0;
    }
    String text = Answers.plain(value);
    int differs = CharBuffer.wrap(text).mismatch(CharBuffer.wrap(Answers.plain(old)));
    return differs < FAR ? 0 : Answers.boundary(text, differs - BRIEF);
  }

  private static @Nullable String part(@Nullable Object value, int from, int length) {
    if (value == null || from == 0) {
      return Literal.ofValue(value, length);
    }
    String rest = Answers.ELLIPSIS + Answers.plain(value).substring(from);
    return value instanceof String ? Literal.of(rest, length) : text(rest, length);
  }

  private static Description.Field keyField(Description table) {
    return field(table.fields(), requireNonNull(table.keyField()));
  }

  private static Description.Field field(List<Description.Field> fields, String name) {
    return fields.stream()
        .filter(field -> field.name().equals(name))
        .findFirst()
        .orElseThrow(() -> new InvalidInputException("there is no field " + name));
  }

  private static @Nullable String keyText(Description table, Rows.Row row) {
    return keyField(table).type().equals(RECORD)
        ? text(row.keyText(), BRIEF)
        : Literal.of(row.keyText(), BRIEF);
  }

  private static @Nullable String indexValue(
      Description table, String index, int position, String shown) {
    String path =
        table.indexes().stream()
            .filter(each -> each.name().equals(index))
            .flatMap(each -> each.fields().stream().skip(position))
            .findFirst()
            .orElseThrow(() -> new InvalidInputException("the index has too few fields"));
    List<Description.Field> fields = table.fields();
    String type = "";
    for (String name : path.replaceAll("^lower\\(|\\)$|\\[]", "").split("\\.", -1)) {
      type = field(fields, name).type();
      fields = field(fields, name).fields();
    }
    return shown.strip().equals(Literal.NULL) ? null : read(type, shown);
  }

  /** A value of this type, or an element of it, as {@link Rows} takes it. */
  private static String read(String type, String shown) {
    if (type.equals(RECORD)) {
      return shown; // JSON has escapes of its own
    }
    return type.contains("Instant") && shown.contains("UTC")
        ? Times.parse(shown).toString()
        : Literal.read(shown);
  }

  /** The JSON of a composite key with its types in the place of values; null for a simple key. */
  private static @Nullable String formOf(Description.Field key) {
    if (!key.type().equals(RECORD)) {
      return null;
    }
    return key.fields().stream()
        .map(part -> '"' + part.name() + "\": " + requireNonNullElse(formOf(part), part.type()))
        .collect(Collectors.joining(", ", "{", "}"));
  }

  private Version version(Description table, byte[] key, Snapshot snapshot) {
    Rows rows = connection.schemas().with(snapshot.options()).rows(table.name());
    Rows.Row row = rows.getAll(List.of(key)).get(0);
    return row == null
        ? new Version(Map.of(), null)
        : new Version(renamed(table, row.fields()), snapshot.expiry(row.storeKey()));
  }

  /** The fields of an earlier row under their present names. */
  private static Map<String, Object> renamed(Description table, Map<String, Object> earlier) {
    Map<String, Object> row = new LinkedHashMap<>(earlier);
    for (Description.Field field : table.fields()) {
      field.formerNames().stream()
          .filter(earlier::containsKey)
          .forEach(former -> row.put(field.name(), row.remove(former)));
    }
    return row;
  }

  private Rows table(Query query) {
    return connection.schemas().rows(query.required("table"));
  }

  /** The fields other than the key; null if the row is damaged. */
  private static @Nullable List<?> cells(Description table, Rows.Row row) {
    try {
      Map<String, Object> fields = row.fields();
      return table.fields().stream()
          .map(Description.Field::name)
          .filter(name -> !name.equals(table.keyField()))
          .map(name -> Literal.ofValue(fields.get(name), BRIEF))
          .toList();
    } catch (CodecException damaged) {
      return null;
    }
  }

  private static Object describe(KeyValue entry, @Nullable Instant expiry, int length) {
    return object()
        .with("ref", Query.refOf(entry.key()))
        .with("key", Literal.ofBytes(entry.key(), length))
        .with("bytes", entry.valueLength())
        .with("expiry", expiry)
        .with("value", entry.isLarge() ? null : Literal.ofBytes(entry.value(), length));
  }

  private static Object describe(Description table) {
    List<?> fields =
        table.fields().stream()
            .map(field -> object().with("name", field.name()).with("type", field.type()))
            .toList();
    List<?> indexes =
        table.indexes().stream()
            .map(index ->
                object()
                    .with("name", index.name())
                    .with("fields", index.fields())
                    .with("isUnique", index.isUnique())
                    .with("isReady", index.isReady()))
            .toList();
    return object()
        .with("name", table.name())
        .with("migration", table.migration() == null ? null : table.migration().summary())
        .with("key", table.keyField())
        .with("keyForm", table.fields().isEmpty() ? null : formOf(keyField(table)))
        .with("isClosed", table.isClosed())
        .with("fields", fields)
        .with("indexes", indexes);
  }
}
