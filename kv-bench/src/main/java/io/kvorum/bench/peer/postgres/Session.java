// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.peer.postgres;

import static java.util.stream.Collectors.joining;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * A connection whose transactions are serializable, unless its settings say otherwise. The driver
 * caches its prepared statements. Not thread-safe.
 */
final class Session implements AutoCloseable {

  /**
   * Every statement has one good plan, made of index lookups. On small tables the planner would
   * prefer scans, whose predicate locks cover the table and multiply the retries.
   */
  static final List<String> SETTINGS =
      List.of(
          "enable_seqscan=off",
          "enable_hashjoin=off",
          "enable_mergejoin=off",
          "plan_cache_mode=force_generic_plan",
          "random_page_cost=1.1",
          "jit=off");

  private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(10);
  private static final int FETCH_ROWS = 10_000;

  /** The SQL states of a serialization failure and of a deadlock. */
  private static final Set<String> CONFLICTS = Set.of("40001", "40P01");

  interface Body<T> {
    T run(Session session) throws SQLException;
  }

  interface RowReader<T> {
    T read(ResultSet row) throws SQLException;
  }

  private final Connection connection;

  Session(Connection connection, List<String> settings) throws SQLException {
    this.connection = connection;
    connection.setTransactionIsolation(Connection.TRANSACTION_SERIALIZABLE);
    execute(settings.stream().map(setting -> "SET " + setting).collect(joining("; ")));
  }

  /** Runs and commits the body, and retries it after conflicts. */
  <T> T transact(boolean readOnly, Runnable onRun, Body<T> body) throws SQLException {
    long begin = System.nanoTime();
    connection.setAutoCommit(false);
    connection.setReadOnly(readOnly);
    while (true) {
      onRun.run();
      try {
        T result = body.run(this);
        connection.commit();
        return result;
      } catch (SQLException e) {
        throwUnlessRetried(e, begin);
      } finally {
        if (!connection.isClosed()) {
          connection.rollback(); // sends nothing after a commit
        }
      }
    }
  }

  /** Runs one statement as a transaction in one round trip, and retries it after conflicts. */
  <T> T autoCommit(Body<T> statement) throws SQLException {
    long begin = System.nanoTime();
    connection.setAutoCommit(true);
    while (true) {
      try {
        return statement.run(this);
      } catch (SQLException e) {
        throwUnlessRetried(e, begin);
      }
    }
  }

  private static void throwUnlessRetried(SQLException e, long begin) throws SQLException {
    if (!CONFLICTS.contains(String.valueOf(e.getSQLState()))
        || System.nanoTime() - begin > RETRY_NANOS) {
      throw e;
    }
  }

  /** Executes statements outside of {@link #transact}. */
  void execute(String sql) throws SQLException {
    connection.setAutoCommit(true);
    try (Statement statement = connection.createStatement()) {
      statement.execute(sql);
    }
  }

  /** Returns the number of changed rows. */
  int update(String sql, Object... parameters) throws SQLException {
    try (PreparedStatement statement = prepare(sql, parameters)) {
      return statement.executeUpdate();
    }
  }

  /** Inserts the rows in one round trip, and returns their number. */
  int insert(SqlTable<?> table, List<? extends Record> rows) throws SQLException {
    try (PreparedStatement statement = prepare(table.insertStatement())) {
      for (Record row : rows) {
        table.bind(statement, row);
        statement.addBatch();
      }
      return statement.executeBatch().length;
    }
  }

  <T> T one(RowReader<T> reader, String sql, Object... parameters) throws SQLException {
    return list(reader, sql, parameters).get(0);
  }

  <T> List<T> list(RowReader<T> reader, String sql, Object... parameters) throws SQLException {
    try (PreparedStatement statement = prepare(sql, parameters);
        ResultSet result = statement.executeQuery()) {
      List<T> rows = new ArrayList<>();
      while (result.next()) {
        rows.add(reader.read(result));
      }
      return rows;
    }
  }

  /** Reads a table of any size, outside of {@link #transact}. */
  void scan(SqlTable<?> table, Consumer<Record> action) throws SQLException {
    connection.setAutoCommit(false); // a cursor needs a transaction
    try (PreparedStatement statement = prepare("SELECT * FROM " + table.name())) {
      statement.setFetchSize(FETCH_ROWS);
      ResultSet result = statement.executeQuery();
      while (result.next()) {
        action.accept(table.read(result));
      }
    }
    connection.commit();
  }

  private PreparedStatement prepare(String sql, Object... parameters) throws SQLException {
    PreparedStatement statement = connection.prepareStatement(sql);
    for (int i = 0; i < parameters.length; i++) {
      statement.setObject(i + 1, parameters[i]);
    }
    return statement;
  }

  @Override
  public void close() {
    try {
      connection.close();
    } catch (SQLException e) {
      throw new IllegalStateException("a connection could not be closed: " + e, e);
    }
  }
}
