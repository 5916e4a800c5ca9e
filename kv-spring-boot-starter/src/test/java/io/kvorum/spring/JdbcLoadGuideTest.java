// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.KvEntry;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.records.Table;
import io.kvorum.testkit.KvorumTest;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.OffsetDateTime;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The JDBC recipe of the guide to migrations. It is here because this module has a database. */
@KvorumTest
@Tag("slow")
class JdbcLoadGuideTest {

  record User(long id, String email) {}

  // guide: load
  static void load(Connection db, OffsetDateTime since, Table<Long, User> users)
      throws SQLException {
    db.setAutoCommit(false); // or PostgreSQL's driver reads all rows into memory
    try (PreparedStatement query =
        db.prepareStatement("select id, email from users where updated_at >= ?")) {
      query.setObject(1, since);
      query.setFetchSize(1_000);
      ResultSet rows = query.executeQuery();
      List<User> batch = new ArrayList<>();
      while (rows.next()) {
        batch.add(new User(rows.getLong("id"), rows.getString("email")));
        if (batch.size() == 1_000) {
          users.putAll(batch); // one transaction
          batch.clear();
        }
      }
      users.putAll(batch);
    }
    db.commit();
  }

  // guide ends

  @Test
  void aSecondPassLoadsTheWritesOfTheOldInstances(ReplicatedKv kv) throws SQLException {
    Table<Long, User> users = Table.builder("users", User.class, "id", Long.class).open(kv);
    try (Connection db = DriverManager.getConnection("jdbc:h2:mem:;MODE=PostgreSQL");
        Statement old = db.createStatement()) {
      old.execute("create table users(id bigint, email text, updated_at timestamp with time zone)");
      old.execute(
          "insert into users select \"X\", \"X\" || '@', '2020-01-01 00:00:00Z'"
              + " from system_range(1, 2500)");
      load(db, OffsetDateTime.parse("1970-01-01T00:00Z"), users);
      assertThat(users.entries().count()).isEqualTo(2_500);

      old.execute(
          "update users set email = 'new', updated_at = '2020-01-02 00:00:00Z' where id = 7");
      old.execute("insert into users values (2501, 'new', '2020-01-02 00:00:00Z')");
      load(db, OffsetDateTime.parse("2020-01-01T12:00Z"), users);
      assertThat(users.entries().map(KvEntry::getValue).stream())
          .hasSize(2_501)
          .filteredOn(user -> !user.email().equals(user.id() + "@"))
          .containsExactly(new User(7, "new"), new User(2_501, "new"));
    }
  }
}
