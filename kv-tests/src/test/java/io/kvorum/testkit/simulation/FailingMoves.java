// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation;

import io.kvorum.api.UnavailableException;
import io.kvorum.testkit.simulation.kernel.Kernel;
import java.util.ArrayList;
import java.util.List;

/**
 * Fails attempts of moves after their copy, as a step that times out does. The target keeps the
 * copy, and the product repeats the move. Faults hardly ever hit that moment.
 */
final class FailingMoves {

  private static final String FAILED = "rare: a move fails after its copy";

  // Methods of RangeMigration.
  private static final String BEGINS = "bringOver";
  private static final String HAS_COPIED = "catchUp";
  private static final String HAS_CLOSED = "give";

  private record Cue(String step, Runnable action) {}

  private final Kernel kernel = Kernel.current();
  private final List<Cue> script = new ArrayList<>();

  FailingMoves() {
    kernel.expect(FAILED);
    for (String step : List.of(BEGINS, HAS_COPIED, HAS_CLOSED)) {
      kernel.countCalls(
          "step: " + step + " of a move", "RangeMigration." + step, _ -> reached(step));
    }
  }

  /** Runs a move whose first attempt fails. The move waits for the writes. */
  void failOnce(Runnable move, Runnable writesBeforeRetry, Runnable writesAfterSecondCopy) {
    script.add(new Cue(kernel.random().nextBoolean() ? HAS_COPIED : HAS_CLOSED, this::fail));
    script.add(new Cue(BEGINS, writesBeforeRetry));
    script.add(new Cue(HAS_COPIED, writesAfterSecondCopy));
    move.run();
    script.clear();
  }

  /** As {@link #failOnce}, for a move under load. */
  void failNowAndThen(Runnable move) {
    if (kernel.random().nextInt(6) == 0) {
      failOnce(move, () -> {}, () -> {});
    } else {
      move.run();
    }
  }

  private void reached(String step) {
    if (!script.isEmpty() && script.get(0).step.equals(step)) {
      script.remove(0).action.run();
    }
  }

  private void fail() {
    kernel.note("FAULT a move fails after its copy");
    kernel.count(FAILED);
    throw new UnavailableException("a step of the move has timed out", null);
  }
}
