// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.history;

import java.util.List;

/**
 * The result of a {@link HistoryChecker}.
 *
 * <p>Example: {@link HistoryChecker}.
 */
public sealed interface Verdict {

  /** Throws unless the history is valid: an AssertionError whose message is the finding. */
  default void orThrow() {
    if (this instanceof Violation violation) {
      throw new AssertionError(violation.toString());
    } else if (this instanceof Undecided undecided) {
      throw new AssertionError(
          "the consistency check of the test history was inconclusive: " + undecided.why());
    }
  }

  /**
   * A correct store could have given these responses.
   *
   * @param judged the number of operations and watches that were checked
   */
  record Valid(int judged) implements Verdict {}

  /**
   * No correct store could have given these responses.
   *
   * @param words the first promise that was broken
   * @param operations the operations that show the violation, beginning with the operation that
   *     broke the promise
   */
  record Violation(String words, List<Operation> operations) implements Verdict {
    public Violation {
      operations = List.copyOf(operations);
    }

    @Override
    public String toString() {
      StringBuilder text = new StringBuilder(words);
      operations.forEach(op -> text.append("\n  ").append(HistoryFile.line(op)));
      return text.toString();
    }
  }

  /** The search for an order was given up: too many calls had an unknown outcome. */
  record Undecided(String why) implements Verdict {}
}
