// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.Counter;
import io.kvorum.api.KvEntry;
import io.kvorum.api.KvPage;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.records.DuplicateKeyException;
import io.kvorum.records.Table;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The JDBC recipe of the guide to migrations. It is here because this module starts databases. */
@Tag("slow")
@Timeout(600)
final class JdbcLoadGuideTest extends OneNodeFixture {

  record User(long id, String email) {}

  // guide: load
  /** Makes the table equal to a snapshot of the one in PostgreSQL. */
  static void load(String url, ReplicatedKv kv, Table<Long, User> users) throws SQLException {
    try (Connection db = DriverManager.getConnection(url);
        PreparedStatement some =
            db.prepareStatement("select id, email from users where id = any(?)");
        Statement all = db.createStatement()) {
      db.setTransactionIsolation(Connection.TRANSACTION_REPEATABLE_READ); // one snapshot
      db.setAutoCommit(false); // or the driver reads all rows into memory

      // Remove the deleted and the changed rows first, to free their unique values.
      String token = null;
      do {
        KvPage<User> page = users.entries().map(KvEntry::getValue).page(token, 1_000);
        some.setObject(1, page.items().stream().mapToLong(User::id).toArray());
        Set<User> current = new HashSet<>(nextBatch(some.executeQuery()));
        List<User> stale = page.items().stream().filter(row -> !current.contains(row)).toList();
        kv.transact(tx -> {
          stale.forEach(row -> users.in(tx).remove(row.id()));
          return null;
        });
        token = page.next();
      } while (token != null);

      all.setFetchSize(1_000);
      ResultSet rows = all.executeQuery("select id, email from users");
      for (List<User> batch = nextBatch(rows); !batch.isEmpty(); batch = nextBatch(rows)) {
        Set<Long> stored = users.getAll(batch.stream().map(User::id).toList()).keySet();
        users.insertAll(batch.stream().filter(row -> !stored.contains(row.id())).toList());
      }
    }
  }

  static List<User> nextBatch(ResultSet rows) throws SQLException {
    List<User> batch = new ArrayList<>();
    while (batch.size() < 1_000 && rows.next()) {
      batch.add(new User(rows.getLong("id"), rows.getString("email")));
    }
    return batch;
  }

  // guide ends

  // guide: ids
  /** The argument: select greatest(max(id), (select last_value from users_id_seq)) from users */
  static void continueIds(ReplicatedKv kv, long lastId) {
    Counter ids = kv.counter("ids/users"); // the name of your sequence
    kv.transact(tx -> {
      ids.add(tx, Math.max(0, lastId - ids.get(tx)));
      return null;
    });
  }

  // guide ends

  @Test
  void eachPassEndsWithTheRowsOfTheDatabase(@TempDir Path dir) throws Exception {
    Table<Long, User> users =
        Table.builder("users", User.class, "id", Long.class)
            .uniqueIndex("by-email", "email")
            .open(kv);
    try (DatabasePrograms psql = DatabasePrograms.postgres(dir)) {
      psql.query(
          "create table users (id bigserial primary key, email text);"
              + "insert into users (email) select n || '@' from generate_series(1, 2500) n;");
      load(psql.jdbcUrl(), kv, users);
      assertEqual(psql, users, 2_500);

      // A user registers again, two exchange their addresses, and the newest one leaves.
      psql.query(
          "delete from users where id in (7, 2400);"
              + "insert into users (email) values ('7@'), ('gone');"
              + "update users set email = (2002 - id) || '@' where id in (1, 2001);"
              + "update users set email = '2400@' where id = 2;"
              + "delete from users where email = 'gone';");
      load(psql.jdbcUrl(), kv, users);
      assertEqual(psql, users, 2_499);

      psql.query("update users set email = '9@' where id = 1500");
      assertThatThrownBy(() -> load(psql.jdbcUrl(), kv, users))
          .as("a duplicate in the database is no reason to drop a row")
          .isInstanceOf(DuplicateKeyException.class);
      psql.query("update users set email = null where id = 1500");
      load(psql.jdbcUrl(), kv, users);
      assertEqual(psql, users, 2_499);

      String last = "select greatest(max(id), (select last_value from users_id_seq)) from users";
      long lastId = Long.parseLong(Files.readString(psql.query(last, "-At")).strip());
      continueIds(kv, lastId);
      continueIds(kv, lastId);
      assertThat(kv.sequence("ids/users", 100).next()).isEqualTo(2_503);
      continueIds(kv, lastId);
      assertThat(kv.sequence("ids/users", 100).next()).isEqualTo(2_603);
    }
  }

  private static void assertEqual(DatabasePrograms psql, Table<Long, User> users, int rows)
      throws Exception {
    Path expected = psql.query("select id, email from users order by id", "-At", "-Pnull=null");
    assertThat(users.entries().map(row -> row.getKey() + "|" + row.getValue().email()).stream())
        .hasSize(rows)
        .isEqualTo(Files.readAllLines(expected));
  }
}
