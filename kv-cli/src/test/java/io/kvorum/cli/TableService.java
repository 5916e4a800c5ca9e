// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KvEntry;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.records.Table;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Two versions of a service that share a table, and an oracle for its indexes. */
final class TableService {

  record User(long id, String email, String city) {}

  record Member(long id, String email, String town, int points, @Nullable String code) {}

  private TableService() {}

  static Table<Long, User> first(ReplicatedKv kv, String name) {
    return Table.builder(name, User.class, "id", Long.class).uniqueIndex("email", "email").open(kv);
  }

  static Table<Long, Member> second(ReplicatedKv kv, String name) {
    return Table.builder(name, Member.class, "id", Long.class)
        .renamed("city", "town")
        .added("points", 0)
        .added("code", null)
        .uniqueIndex("email", "email")
        .index("town", "town", "points")
        .uniqueIndex("code", "code")
        .open(kv);
  }

  static void fill(
      ReplicatedKv kv, Table<Long, User> table, int rows, Function<Integer, User> row) {
    kv.transact(tx -> {
      IntStream.range(0, rows).forEach(id -> table.in(tx).put(row.apply(id)));
      return null;
    });
  }

  static User user(int id) {
    return new User(id, id + "@", "Oslo");
  }

  static <R extends Record> List<R> rows(Table<Long, R> table) {
    return table.entries().map(KvEntry::getValue).stream().toList();
  }

  /** Each index has exactly the rows of a scan, in one snapshot. */
  static void assertSound(ReplicatedKv kv, String name, Table<Long, Member> table) {
    ReadOptions snapshot =
        ReadOptions.at(
            kv.readTimestamp(KeyRange.prefix(bytes(name + "/")), ReadOptions.linearizable()));
    List<Member> scan = table.entries().with(snapshot).map(KvEntry::getValue).stream().toList();
    Map.of(
            "email",
            Comparator.comparing(Member::email),
            "town",
            Comparator.comparing(Member::town).thenComparingInt(Member::points),
            "code",
            Comparator.comparing((Member row) -> Objects.toString(row.code(), "")))
        .forEach((index, order) ->
            assertThat(
                    table
                        .entriesBy(index)
                        .with(snapshot)
                        .map(KvEntry::getValue)
                        .page(null, scan.size() + 1)
                        .items())
                .as(index)
                .isEqualTo(scan.stream().sorted(order).toList()));
    assertThat(kv.entries(KeyRange.prefix(bytes(name + "/index/"))).with(snapshot).count())
        .isEqualTo(3L * scan.size());
  }

  static byte[] rowKey(String table, long id) {
    return bytes(String.format(Locale.ROOT, "%s/row/%019d", table, id));
  }

  static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }
}
