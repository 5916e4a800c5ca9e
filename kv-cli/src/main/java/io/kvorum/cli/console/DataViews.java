// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.console;

import static io.kvorum.cli.console.Answers.BRIEF;
import static io.kvorum.cli.console.Answers.FULL;
import static io.kvorum.cli.console.Answers.object;
import static io.kvorum.cli.console.Answers.text;

import io.kvorum.api.CodecException;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.KvListing;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReadTimestampCompactedException;
import io.kvorum.cli.data.MomentOptions;
import io.kvorum.cli.entries.InvalidInputException;
import io.kvorum.cli.text.Shown;
import io.kvorum.raft.internal.backup.format.CommitTimes;
import io.kvorum.raft.internal.cluster.admin.PrefixSize;
import io.kvorum.records.internal.Description;
import io.kvorum.records.internal.tools.Rows;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Prefixes, keys, tables and rows. */
record DataViews(Connection connection) {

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
                .with("prefix", Shown.bytes(size.prefix()))
                .with("keys", size.keys())
                .with("bytes", size.bytes())
                .with("isEstimate", size.isEstimate()));
  }

  Object keys(Query query) {
    KvListing<KeyValue> entries = connection.kv().entries(KeyRange.prefix(query.prefix()));
    return Answers.page(
        query,
        entries::page,
        entry -> entry.key().length + (entry.isLarge() ? 0 : entry.valueLength()),
        entry -> describe(entry, BRIEF));
  }

  @Nullable Object value(Query query) {
    List<KeyValue> found = connection.kv().getAll(List.of(query.ref()));
    return found.isEmpty() ? null : describe(found.get(0), FULL);
  }

  Object tables() {
    return connection.list(false, DataViews::describe);
  }

  Object schema(Query query) {
    return describe(table(query).description());
  }

  Object rows(Query query) {
    Rows table = table(query);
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
      rows = rows.under(value);
    }
    return Answers.page(
            query,
            rows::page,
            Rows.Row::bytes,
            row ->
                object()
                    .with("ref", Query.refOf(row.key()))
                    .with("key", text(row.keyText(), BRIEF))
                    .with("cells", cells(table.description(), row)))
        .with("schema", describe(table.description()));
  }

  /** A row as it is now, and as it was at an earlier time. */
  Object row(Query query) {
    Rows table = table(query);
    List<byte[]> key =
        List.of(query.optional("ref") == null ? table.key(query.required("key")) : query.ref());
    Map<String, Object> now = fields(table.getAll(key).get(0));
    Map<String, Object> earlier = now;
    String error = null;
    String at = query.optional("at");
    if (at != null) {
      try {
        long ts =
            connection.member().timestampOf(table.description().keys(), MomentOptions.parse(at));
        Rows then = connection.schemas().with(ReadOptions.at(ts)).rows(table.description().name());
        earlier = renamed(table.description(), fields(then.getAll(key).get(0)));
      } catch (ReadTimestampCompactedException e) {
        error =
            "That time is outside the retention, which reaches back to "
                + CommitTimes.time(e.oldestReadable());
      } catch (InvalidInputException | InvalidArgumentException | CodecException e) {
        error = e.getMessage();
      }
    }
    List<Object> fields = new ArrayList<>();
    for (String name : (now.isEmpty() ? earlier : now).keySet()) {
      fields.add(
          object()
              .with("name", name)
              .with("now", text(now.get(name), FULL))
              .with("earlier", text(earlier.get(name), FULL))
              .with("differs", !Objects.equals(now.get(name), earlier.get(name))));
    }
    return object()
        .with("clock", connection.member().millis())
        .with("exists", !now.isEmpty())
        .with("existed", !earlier.isEmpty())
        .with("error", error)
        .with("fields", fields);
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

  private static Map<String, Object> fields(Rows.@Nullable Row row) {
    return row == null ? Map.of() : row.fields();
  }

  /** The fields other than the key; null if the row is damaged. */
  private static @Nullable List<?> cells(Description table, Rows.Row row) {
    try {
      Map<String, Object> fields = row.fields();
      return table.fields().stream()
          .map(Description.Field::name)
          .filter(name -> !name.equals(table.keyField()))
          .map(name -> text(fields.get(name), BRIEF))
          .toList();
    } catch (CodecException damaged) {
      return null;
    }
  }

  private static Object describe(KeyValue entry, int length) {
    return object()
        .with("ref", Query.refOf(entry.key()))
        .with("key", Answers.bytes(entry.key(), length))
        .with("bytes", entry.valueLength())
        .with("value", entry.isLarge() ? null : Answers.bytes(entry.value(), length));
  }

  private static Object describe(Description table) {
    List<?> fields =
        table.fields().stream()
            .map(field -> object().with("name", field.name()).with("type", field.type()))
            .toList();
    List<?> indexes =
        table.indexes().stream()
            .map(
                index ->
                    object()
                        .with("name", index.name())
                        .with("fields", index.fields())
                        .with("isUnique", index.isUnique())
                        .with("isReady", index.isReady()))
            .toList();
    return object()
        .with("name", table.name())
        .with("key", table.keyField())
        .with("isClosed", table.isClosed())
        .with("fields", fields)
        .with("indexes", indexes);
  }
}
