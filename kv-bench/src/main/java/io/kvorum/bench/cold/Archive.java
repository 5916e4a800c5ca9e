// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.cold;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** A system's table of documents, with an index by owner and revision. Thread-safe. */
public interface Archive {

  /** The rows of a page. */
  int PAGE = 50;

  /** A row. */
  record Document(long id, int owner, long revision, String text) {}

  /** Inserts the documents in one transaction. */
  void insert(List<Document> documents);

  /** Called once, after the initial rows. */
  default void afterLoad() {}

  @Nullable Document get(long id);

  /** Gives documents a revision in one transaction. Returns how many there were. */
  int revise(List<Long> ids, long revision);

  /**
   * Gives a document the mean revision of others, rounded down, in one transaction. Returns how
   * many documents it has changed.
   */
  int derive(long id, List<Long> sources);

  /** The owner's first documents, by revision and id. */
  List<Document> page(int owner);
}
