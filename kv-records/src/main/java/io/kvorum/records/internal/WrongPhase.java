// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal;

import io.kvorum.api.internal.call.ApplicationCode;
import io.kvorum.records.SchemaException;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;

/**
 * The cause of a refusal that says that this instance does not fit the phase of a migration. So a
 * worker can tell it from a failure of its job, even if the handler has wrapped it.
 */
public final class WrongPhase extends Exception {
  private static final long serialVersionUID = 1L;

  /** A chain of causes may be a cycle. */
  private static final int MAX_CAUSES = 32;

  private WrongPhase() {
    super("this instance does not fit the phase of the migration", null, false, false);
  }

  public static SchemaException refusal(String table, String problem) {
    SchemaException refusal = new SchemaException(table, problem);
    refusal.initCause(new WrongPhase());
    return refusal;
  }

  /** Whether this is among the causes. Their methods are the application's code, and may throw. */
  public static boolean isBehind(Throwable failure) {
    AtomicBoolean isFound = new AtomicBoolean();
    var _ =
        ApplicationCode.failureOf(() ->
            isFound.set(
                Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
                    .limit(MAX_CAUSES)
                    .anyMatch(WrongPhase.class::isInstance)));
    return isFound.get();
  }
}
