// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.lists;

import java.time.Instant;
import java.util.List;
import java.util.Map;

/** A system's table of articles. Lists are ordered by time. Thread-safe. */
public interface Blog {

  /** The rows of a page. */
  int PAGE = 20;

  /** A row. Its tags are distinct. */
  record Article(long id, long author, Instant created, List<String> tags, String body) {}

  /** Inserts the articles in one transaction. */
  void insert(List<Article> articles);

  void remove(long id);

  /** Called once, after the initial rows. */
  default void afterLoad() {}

  /** Makes the system forget the counts that it remembers, if any. */
  default void forgetCounts() {}

  long total();

  long totalOf(List<Long> authors);

  List<Article> newest();

  List<Article> newestOf(List<Long> authors);

  /** The page behind so many of the oldest articles. */
  List<Article> pageAt(int offset);

  Map<String, Long> usesOfTags();
}
