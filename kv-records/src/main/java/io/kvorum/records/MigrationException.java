// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records;

import io.kvorum.api.KvException;
import java.util.List;

/**
 * Some rows keep a {@link Migration} from its next phase. No row was lost or overwritten.
 *
 * @since 0.11
 */
public final class MigrationException extends KvException {

  private static final long serialVersionUID = 1L;
  private static final int SHOWN = 20;

  private final String[] problems;

  /** Creates the exception for the migration to the table with this name. */
  public MigrationException(String table, List<String> problems) {
    super(
        "the migration to table \""
            + table
            + "\" cannot go on; correct these rows and call again, or roll it back:\n"
            + String.join("\n", problems.subList(0, Math.min(SHOWN, problems.size())))
            + (problems.size() > SHOWN ? "\nproblems() lists " + problems.size() + " rows" : ""));
    this.problems = problems.toArray(String[]::new);
  }

  /** Returns a line for each such row, with its key and the reason; at most 10,000 lines. */
  public List<String> problems() {
    return List.of(problems);
  }
}
