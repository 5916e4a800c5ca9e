// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal;

import io.kvorum.api.KeyValue;
import io.kvorum.api.ReadOptions;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Optional;

/** Finds the tables and queues of a store. Thread-safe, and holds no resources. */
public interface Catalog {

  /**
   * The result of a search.
   *
   * @param found in the order of their keys
   * @param isComplete false if the search has stopped at its limit
   */
  record Search(List<Description> found, boolean isComplete) {}

  /** This catalog with other reads than linearizable ones, such as at an earlier timestamp. */
  Catalog with(ReadOptions options);

  /** All tables and queues, see {@link #search}. */
  default List<Description> list() {
    return search(Integer.MAX_VALUE).found();
  }

  /**
   * Searches for tables and queues. A scan skips all keys that share their text up to the first
   * slash, so most stores need few scans. Many keys without a common prefix need one scan for every
   * few hundred.
   */
  Search search(int maxScans);

  /** The table or queue with this name. */
  Optional<Description> describe(String name);

  /** The table or queue whose schema this entry is, as in a file or a backup. Reads nothing. */
  Optional<Description> describe(KeyValue entry);

  /** The name of the only table or queue that could own this key. Reads nothing. */
  Optional<String> nameOf(byte[] key);

  /** The key of the schema of a table or queue with this name. Reads nothing. */
  byte[] schemaKey(String name);

  /** The tables and queues that own any of these keys, in one read. */
  List<Description> owners(Collection<byte[]> keys);

  /** The indexes of a table that are not ready, and whose build has been idle for a minute. */
  List<String> stoppedBuilds(Description table, Instant now);

  /**
   * The rows of a table. A closed table can be read, but not through an index.
   *
   * @throws io.kvorum.api.InvalidArgumentException if there is no such table
   */
  Rows rows(String table);

  /** The rows of the table whose schema this entry is, as in a file. Reads nothing. */
  Rows rows(KeyValue schema);

  /**
   * The jobs of a queue. A closed queue can be read.
   *
   * @throws io.kvorum.api.InvalidArgumentException if there is no such queue
   */
  Jobs queue(String name);

  /**
   * Compares the ready indexes of a table with its rows, while the application may write. Memory
   * does not grow with the table.
   *
   * @return the number of rows
   */
  long check(String table, Defect.Listener listener);

  /**
   * As {@link #check}, but corrects the index entries, and completes unfinished builds.
   *
   * @param reopens whether to take a closed table over from its undo, and open it as it is
   */
  long repair(String table, boolean reopens, Defect.Listener listener);

  /** Plans the undo of a table or queue. Reads nothing. */
  Reversal reversal(String name, Reversal.History schemas, boolean overwrites);

  /** Prepares the import of the table or queue whose schema this entry is. Reads nothing. */
  Reservation reservation(KeyValue schema);
}
