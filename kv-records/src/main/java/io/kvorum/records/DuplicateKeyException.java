// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records;

import io.kvorum.api.KvException;
import io.kvorum.api.internal.text.CommandText;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Two rows of a {@link Table} would have the same primary key, or the same values in a unique
 * index. The call has changed no row, so a transaction may catch this exception and continue.
 */
public final class DuplicateKeyException extends KvException {

  private static final long serialVersionUID = 1L;

  private final String table;
  private final @Nullable String index;

  /**
   * Creates the exception for a primary key that is taken.
   *
   * @since 0.7
   */
  public DuplicateKeyException(String table, String key) {
    super("table \"" + table + "\" already has a row with the key " + key);
    this.table = table;
    this.index = null;
  }

  /**
   * Creates the exception for two rows, given by their keys, that violate a unique index.
   *
   * @since 0.7
   */
  public DuplicateKeyException(String table, String index, String key, String otherKey) {
    super(
        String.format(
            Locale.ROOT,
            "rows %s and %s of table \"%s\" have the same values in the unique index \"%s\"",
            key,
            otherKey,
            table,
            index));
    this.table = table;
    this.index = index;
  }

  /**
   * For the first pair of rows that stops the build of an index with these fields.
   *
   * @hidden
   */
  public DuplicateKeyException(DuplicateKeyException first, List<String> fields) {
    super(
        first.getMessage()
            + ", so it was not built; list all such rows "
            + CommandText.about("tables check", first.table, "--unique", String.join(",", fields)),
        first);
    this.table = first.table;
    this.index = first.index;
  }

  /** Returns the name of the table. */
  public String table() {
    return table;
  }

  /** Returns the name of the unique index; empty for the primary key. */
  public Optional<String> index() {
    return Optional.ofNullable(index);
  }
}
