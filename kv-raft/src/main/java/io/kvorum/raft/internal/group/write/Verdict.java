// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.write;

import io.kvorum.fsm.wire.Outcome;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** The answer of a gate of the {@link WritePipeline}. */
sealed interface Verdict {

  Verdict PASS = new Pass();

  /** The attempt goes on to the next gate. */
  record Pass() implements Verdict {}

  /** The gate answers later, within a bound. Other attempts go on meanwhile. */
  record Wait(CompletableFuture<Verdict> answer) implements Verdict {}

  /**
   * The attempt ends, and is in no log. The caller gets the error or the outcome. With neither, the
   * write is tried again until its deadline.
   */
  record Refuse(String why, @Nullable RuntimeException error, @Nullable Outcome outcome)
      implements Verdict {}

  static Verdict notYet(String why) {
    return new Refuse(why, null, null);
  }

  static Verdict refuse(RuntimeException error) {
    return new Refuse(String.valueOf(error.getMessage()), error, null);
  }
}
