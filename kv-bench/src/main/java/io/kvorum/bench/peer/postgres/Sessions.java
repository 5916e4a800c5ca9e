// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.peer.postgres;

import java.io.IOException;
import java.sql.SQLException;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedDeque;

/** A pool of sessions with the primary, which grows to the number of callers. Thread-safe. */
final class Sessions implements AutoCloseable {

  private final Endpoint primary;
  private final List<String> settings;
  private final Deque<Session> idle = new ConcurrentLinkedDeque<>();

  Sessions(Endpoint primary) {
    this(primary, Session.SETTINGS);
  }

  Sessions(Endpoint primary, List<String> settings) {
    this.settings = settings;
    this.primary = primary;
  }

  <T> T with(Session.Body<T> body) {
    try {
      Session polled = idle.poll();
      Session session = polled != null ? polled : new Session(primary.connect(), settings);
      try {
        return body.run(session);
      } finally {
        idle.push(session);
      }
    } catch (SQLException | IOException e) {
      throw new IllegalStateException(e);
    }
  }

  void execute(String sql) {
    with(session -> {
      session.execute(sql);
      return sql;
    });
  }

  /** Runs a query as a transaction of its own. */
  <T> List<T> list(Session.RowReader<T> reader, String query, Object... parameters) {
    return with(own -> own.autoCommit(sql -> sql.list(reader, query, parameters)));
  }

  /** Runs a statement as a transaction of its own, and returns the number of changed rows. */
  int change(String statement, Object... parameters) {
    return with(own -> own.autoCommit(sql -> sql.update(statement, parameters)));
  }

  /** Whether this table exists. The process that loads the rows has created it for all others. */
  boolean exists(SqlTable<?> table) {
    String query = "SELECT to_regclass(?) IS NOT NULL";
    return with(session ->
        session.autoCommit(sql -> sql.one(row -> row.getBoolean(1), query, table.name())));
  }

  /** Inserts rows of one of these tables in one transaction. */
  void insert(List<SqlTable<?>> tables, List<? extends Record> rows) {
    SqlTable<?> table =
        tables.stream().filter(each -> each.type().isInstance(rows.get(0))).findAny().orElseThrow();
    with(session -> session.transact(false, () -> {}, sql -> sql.insert(table, rows)));
  }

  @Override
  public void close() {
    idle.forEach(Session::close);
  }
}
