// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation;

import io.kvorum.testkit.simulation.kernel.Kernel;
import io.kvorum.testkit.simulation.kernel.SimProcess;
import java.util.HashMap;
import java.util.Map;

/**
 * Knows when a transaction may keep losing without any fault: against plain writes, which pass
 * every reservation, and at the previous feature level, which has few reservations or none.
 */
final class Starvation {

  private static final String LOSS = "load: a transaction loses a run";
  private static final String RESERVED_LOSS = "load: a transaction loses despite its reservation";

  private final boolean holdsLevel;
  private final Map<String, Long> lastLoss = new HashMap<>(); // by process

  Starvation(Kernel kernel, boolean holdsLevel) {
    this.holdsLevel = holdsLevel;
    kernel.countCalls(LOSS, "ConflictRetries.conflict");
    kernel.countCalls(RESERVED_LOSS, "CallPriority.isReservedInVain");
    kernel.onCount(
        holdsLevel ? LOSS : RESERVED_LOSS,
        () -> lastLoss.put(SimProcess.current().name(), kernel.nanos()));
  }

  /** Whether such losses may have held up a call of this process that began at the given moment. */
  boolean excuses(SimProcess process, long began, boolean meetsPlainWrites) {
    return (holdsLevel || meetsPlainWrites) && lastLoss.getOrDefault(process.name(), -1L) >= began;
  }
}
