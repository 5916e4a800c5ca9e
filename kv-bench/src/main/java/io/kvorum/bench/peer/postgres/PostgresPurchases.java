// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.peer.postgres;

import io.kvorum.bench.whole.Purchases;
import java.nio.file.Path;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.List;

/**
 * The purchases over JDBC. Each job is one statement, and the server reads and writes the files.
 */
final class PostgresPurchases implements Purchases, AutoCloseable {

  private static final SqlTable<Purchase> TABLE = new SqlTable<>("purchases", Purchase.class);
  private static final String REVISE = "UPDATE purchases SET revision = revision + 1";
  private static final String PAGE_OF_CUSTOMER =
      "SELECT * FROM purchases WHERE customer = ? ORDER BY created LIMIT " + PAGE;

  private final Path folder;
  private final Sessions sessions;

  PostgresPurchases(Endpoint primary) {
    folder = primary.folder().toAbsolutePath();
    sessions = new Sessions(primary, PostgresArchive.SETTINGS);
    if (!sessions.exists(TABLE)) {
      sessions.execute(TABLE.createStatement());
      sessions.execute("CREATE UNIQUE INDEX ON purchases (receipt)");
      sessions.execute("CREATE INDEX ON purchases (customer, created)");
      sessions.execute("CREATE INDEX ON purchases (created)");
    }
  }

  @Override
  public Path folder() {
    return folder;
  }

  @Override
  public void importFrom(Path file) {
    copy("FROM", file);
  }

  @Override
  public void exportTo(Path file) {
    copy("TO", file);
  }

  private void copy(String direction, Path file) {
    String name = file.toString().replace("'", "''");
    sessions.execute("COPY purchases " + direction + " '" + name + "' (FORMAT csv, HEADER)");
  }

  @Override
  public long sumOfCents() {
    return sessions.list(row -> row.getLong(1), "SELECT sum(cents) FROM purchases").getFirst();
  }

  @Override
  public void addIndex() {
    sessions.execute("CREATE INDEX CONCURRENTLY by_email ON purchases (email)");
  }

  @Override
  public long backfill() {
    return sessions.change(REVISE);
  }

  @Override
  public long removeBefore(Instant time) {
    return sessions.change(
        "DELETE FROM purchases WHERE created < ?", time.atOffset(ZoneOffset.UTC));
  }

  @Override
  public void tidy() {
    sessions.execute("DROP INDEX IF EXISTS by_email");
    sessions.execute("VACUUM ANALYZE purchases");
  }

  @Override
  public boolean exists(long id) {
    return !sessions.list(TABLE::read, "SELECT * FROM purchases WHERE id = ?", id).isEmpty();
  }

  @Override
  public boolean revise(long id) {
    return sessions.change(REVISE + " WHERE id = ?", id) == 1;
  }

  @Override
  public List<Purchase> page(int customer) {
    return sessions.list(TABLE::read, PAGE_OF_CUSTOMER, customer);
  }

  @Override
  public void close() {
    sessions.close();
  }
}
