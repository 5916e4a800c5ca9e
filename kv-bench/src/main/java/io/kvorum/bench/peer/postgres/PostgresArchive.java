// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.peer.postgres;

import io.kvorum.bench.cold.Archive;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The documents over JDBC. Each call is one statement and one round trip. */
final class PostgresArchive implements Archive, AutoCloseable {

  /**
   * The planner is free, so it may prefetch with a bitmap scan. No statement takes a predicate
   * lock.
   */
  static final List<String> SETTINGS =
      List.of("default_transaction_isolation='read committed'", "random_page_cost=1.1", "jit=off");

  private static final SqlTable<Document> TABLE = new SqlTable<>("documents", Document.class);
  private static final String REVISE = "UPDATE documents SET revision = ? WHERE id = ANY (?)";
  private static final String DERIVE =
      """
      UPDATE documents
      SET revision = (SELECT div(sum(revision), count(*)) FROM documents WHERE id = ANY (?))
      WHERE id = ?\
      """;
  private static final String PAGE_OF_OWNER =
      "SELECT * FROM documents WHERE owner = ? ORDER BY revision, id LIMIT " + PAGE;

  private final Sessions sessions;

  PostgresArchive(Endpoint primary) {
    sessions = new Sessions(primary, SETTINGS);
    if (!sessions.exists(TABLE)) {
      sessions.execute(TABLE.createStatement());
      sessions.execute("CREATE INDEX ON documents (owner, revision, id)");
    }
  }

  @Override
  public void insert(List<Document> documents) {
    sessions.insert(List.of(TABLE), documents);
  }

  @Override
  public void afterLoad() {
    sessions.execute("VACUUM ANALYZE documents");
    sessions.execute("CHECKPOINT");
  }

  @Override
  public @Nullable Document get(long id) {
    return sessions.list(TABLE::read, "SELECT * FROM documents WHERE id = ?", id).stream()
        .findAny()
        .orElse(null);
  }

  @Override
  public int revise(List<Long> ids, long revision) {
    return sessions.change(REVISE, revision, array(ids));
  }

  @Override
  public int derive(long id, List<Long> sources) {
    return sessions.change(DERIVE, array(sources), id);
  }

  @Override
  public List<Document> page(int owner) {
    return sessions.list(TABLE::read, PAGE_OF_OWNER, owner);
  }

  private static long[] array(List<Long> ids) {
    return ids.stream().mapToLong(Long::longValue).toArray();
  }

  @Override
  public void close() {
    sessions.close();
  }
}
