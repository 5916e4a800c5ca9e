// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.peer.postgres;

import static java.util.stream.Collectors.joining;
import static java.util.stream.Collectors.toMap;

import io.kvorum.bench.lists.Blog;
import io.kvorum.bench.lists.Blog.Article;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.OffsetDateTime;
import java.util.List;
import java.util.Map;

/** The lists over JDBC. Each call is one statement and one round trip. */
final class PostgresBlog implements Blog, AutoCloseable {

  /** The planner is free. A single statement reads one snapshot without predicate locks. */
  static final List<String> SETTINGS =
      List.of("default_transaction_isolation='read committed'", "random_page_cost=1.1", "jit=off");

  private static final String SCHEMA =
      """
      CREATE TABLE articles (
        id bigint PRIMARY KEY, author bigint, created timestamptz, tags text[], body text);
      CREATE INDEX ON articles (created, id);
      CREATE INDEX ON articles (author, created, id);
      CREATE TABLE tags (article bigint, tag text, PRIMARY KEY (article, tag));
      CREATE INDEX ON tags (tag, article)\
      """;
  private static final String INSERT =
      """
      WITH added AS (
        INSERT INTO articles
        SELECT id, author, to_timestamp(created), string_to_array(tags, ','), body
        FROM unnest(?::bigint[], ?::bigint[], ?::bigint[], ?::text[], ?::text[])
          AS given (id, author, created, tags, body)
        RETURNING id, tags)
      INSERT INTO tags SELECT id, unnest(tags) FROM added\
      """;
  private static final String REMOVE =
      "WITH untagged AS (DELETE FROM tags WHERE article = ?) DELETE FROM articles WHERE id = ?";
  private static final String NEWEST_FIRST = " ORDER BY created DESC, id DESC";

  private final Sessions sessions;

  PostgresBlog(Endpoint primary) {
    sessions = new Sessions(primary, SETTINGS);
    sessions.execute(SCHEMA);
  }

  @Override
  public void insert(List<Article> articles) {
    change(
        INSERT,
        articles.stream().mapToLong(Article::id).toArray(),
        articles.stream().mapToLong(Article::author).toArray(),
        articles.stream().mapToLong(each -> each.created().getEpochSecond()).toArray(),
        articles.stream().map(each -> String.join(",", each.tags())).toArray(String[]::new),
        articles.stream().map(Article::body).toArray(String[]::new));
  }

  @Override
  public void remove(long id) {
    change(REMOVE, id, id);
  }

  @Override
  public void afterLoad() {
    sessions.execute("VACUUM ANALYZE");
  }

  @Override
  public long total() {
    return count("");
  }

  @Override
  public long totalOf(List<Long> authors) {
    return count(where(authors));
  }

  @Override
  public List<Article> newest() {
    return page(NEWEST_FIRST);
  }

  @Override
  public List<Article> newestOf(List<Long> authors) {
    return page(where(authors) + NEWEST_FIRST);
  }

  @Override
  public List<Article> pageAt(int offset) {
    return page(" ORDER BY created, id OFFSET " + offset);
  }

  @Override
  public Map<String, Long> usesOfTags() {
    String query = "SELECT tag, count(*) FROM tags GROUP BY tag";
    return list(row -> Map.entry(row.getString(1), row.getLong(2)), query).stream()
        .collect(toMap(Map.Entry::getKey, Map.Entry::getValue));
  }

  /* With constants, the prepared statement keeps the best plan for these very authors. */
  private static String where(List<Long> authors) {
    return authors.stream().map(String::valueOf).collect(joining(",", " WHERE author IN (", ")"));
  }

  private long count(String clauses) {
    return list(row -> row.getLong(1), "SELECT count(*) FROM articles" + clauses).get(0);
  }

  private List<Article> page(String clauses) {
    return list(PostgresBlog::article, "SELECT * FROM articles" + clauses + " LIMIT " + PAGE);
  }

  private static Article article(ResultSet row) throws SQLException {
    return new Article(
        row.getLong(1),
        row.getLong(2),
        row.getObject(3, OffsetDateTime.class).toInstant(),
        List.of((String[]) row.getArray(4).getArray()),
        row.getString(5));
  }

  private <T> List<T> list(Session.RowReader<T> reader, String query) {
    return sessions.with(sql -> sql.list(reader, query));
  }

  private void change(String statement, Object... parameters) {
    sessions.with(sql -> sql.update(statement, parameters));
  }

  @Override
  public void close() {
    sessions.close();
  }
}
