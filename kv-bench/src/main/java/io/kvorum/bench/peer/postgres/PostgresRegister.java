// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.peer.postgres;

import io.kvorum.bench.tatp.Register;
import io.kvorum.bench.tatp.Register.Facility;
import io.kvorum.bench.tatp.Register.Forwarding;
import io.kvorum.bench.tatp.Register.NetworkAccess;
import io.kvorum.bench.tatp.Register.ServiceKey;
import io.kvorum.bench.tatp.Register.Subscriber;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The workload derived from TATP over JDBC. Each call is one statement and one round trip. */
final class PostgresRegister implements Register, AutoCloseable {

  private static final SqlTable<Subscriber> SUBSCRIBERS =
      new SqlTable<>("subscribers", Subscriber.class);
  private static final SqlTable<NetworkAccess> ACCESSES =
      new SqlTable<>("accesses", NetworkAccess.class);
  private static final List<SqlTable<?>> TABLES =
      List.of(
          SUBSCRIBERS,
          ACCESSES,
          new SqlTable<>("facilities", Facility.class),
          new SqlTable<>("forwardings", Forwarding.class));

  private static final String DESTINATIONS =
      """
      SELECT destination FROM facilities JOIN forwardings USING (subscriber, kind)
      WHERE subscriber = ? AND kind = ? AND active AND startHour <= ? AND endHour > ?
      ORDER BY startHour\
      """;
  private static final String CONFIGURE =
      """
      WITH flagged AS (UPDATE subscribers SET flags = ? WHERE id = ?)
      UPDATE facilities SET setting = ? WHERE subscriber = ? AND kind = ?\
      """;
  private static final String OWNER = "(SELECT id FROM subscribers WHERE number = ?)";
  private static final String FORWARD =
      "INSERT INTO forwardings SELECT subscriber, kind, ?, ?, ? FROM facilities WHERE subscriber = "
          + OWNER
          + " AND kind = ? ON CONFLICT DO NOTHING";
  private static final String STOP_FORWARDING =
      "DELETE FROM forwardings WHERE subscriber = " + OWNER + " AND kind = ? AND startHour = ?";

  private final Sessions sessions;

  /**
   * Creates the tables, unless they exist. Free space in the pages lets updates leave the indexes
   * alone.
   */
  PostgresRegister(Endpoint primary) {
    sessions = new Sessions(primary);
    if (!sessions.exists(TABLES.get(0))) {
      TABLES.forEach(
          table -> sessions.execute(table.createStatement() + " WITH (fillfactor = 85)"));
      sessions.execute("CREATE UNIQUE INDEX ON subscribers (number)");
    }
  }

  @Override
  public void insert(List<? extends Record> rows) {
    sessions.insert(TABLES, rows);
  }

  @Override
  public void afterLoad() {
    sessions.execute("VACUUM ANALYZE");
  }

  @Override
  public @Nullable Subscriber subscriber(int id) {
    return row(SUBSCRIBERS, "SELECT * FROM subscribers WHERE id = ?", id);
  }

  @Override
  public @Nullable Subscriber subscriberWith(String number) {
    return row(SUBSCRIBERS, "SELECT * FROM subscribers WHERE number = ?", number);
  }

  @Override
  public @Nullable NetworkAccess networkAccess(ServiceKey key) {
    return row(
        ACCESSES,
        "SELECT * FROM accesses WHERE subscriber = ? AND kind = ?",
        key.subscriber(),
        key.kind());
  }

  @Override
  public List<String> destinations(ServiceKey key, int startHour, int endHour) {
    return call(sql ->
        sql.list(
            row -> row.getString(1),
            DESTINATIONS,
            key.subscriber(),
            key.kind(),
            startHour,
            endHour));
  }

  @Override
  public boolean configure(ServiceKey key, int flags, int setting) {
    return change(CONFIGURE, flags, key.subscriber(), setting, key.subscriber(), key.kind());
  }

  @Override
  public boolean relocate(String number, long location) {
    return change("UPDATE subscribers SET location = ? WHERE number = ?", location, number);
  }

  @Override
  public boolean forward(String number, int kind, int startHour, int endHour, String destination) {
    return change(FORWARD, startHour, endHour, destination, number, kind);
  }

  @Override
  public boolean stopForwarding(String number, int kind, int startHour) {
    return change(STOP_FORWARDING, number, kind, startHour);
  }

  private <R extends Record> @Nullable R row(
      SqlTable<R> table, String query, Object... parameters) {
    List<R> rows = call(sql -> sql.list(table::read, query, parameters));
    return rows.isEmpty() ? null : rows.get(0);
  }

  private boolean change(String statement, Object... parameters) {
    return call(sql -> sql.update(statement, parameters)) > 0;
  }

  private <T> T call(Session.Body<T> statement) {
    return sessions.with(session -> session.autoCommit(statement));
  }

  @Override
  public void close() {
    sessions.close();
  }
}
