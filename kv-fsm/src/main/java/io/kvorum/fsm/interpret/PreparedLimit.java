// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.interpret;

import io.kvorum.fsm.wire.Outcome;

/**
 * The refusals of a prepare by a group that has {@link InterpreterLimits#PREPARED_TRANSACTIONS}.
 * Unlike all other refusals that are {@link Outcome.Invalid}, these are transient. Sessions
 * remember their texts, which must be the same on replicas of each release: they never change.
 */
public final class PreparedLimit {

  private static final String PREPARED =
      " transactions are prepared, the limit; commit or abort one";
  private static final String UNSETTLED =
      " transactions wait for other groups, the limit; try again later";

  private PreparedLimit() {}

  static Outcome ofPrepared(int count) {
    return new Outcome.Invalid(count + PREPARED);
  }

  static Outcome ofUnsettled(int count) {
    return new Outcome.Invalid(count + UNSETTLED);
  }

  /** Whether this is such a refusal. */
  public static boolean isReasonOf(Outcome outcome) {
    return outcome instanceof Outcome.Invalid invalid
        && (invalid.why().endsWith(PREPARED) || invalid.why().endsWith(UNSETTLED));
  }
}
