// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation;

import io.kvorum.testkit.simulation.kernel.Kernel;
import io.kvorum.testkit.simulation.kernel.SimProcess;
import java.util.HashMap;
import java.util.Map;
import java.util.function.BooleanSupplier;

/**
 * Knows when a transaction may keep losing without any fault: against plain writes, which pass
 * every reservation, and at the previous feature level, which has few reservations or none.
 */
final class Starvation {

  private static final String LOSS = "load: a transaction loses a run";
  private static final String RESERVED_LOSS = "load: a transaction loses despite its reservation";

  // by process
  private final Map<String, Long> lastLossAtOldLevel = new HashMap<>();
  private final Map<String, Long> lastReservedLoss = new HashMap<>();

  Starvation(Kernel kernel, BooleanSupplier isAtOldLevel) {
    kernel.countCalls(LOSS, "ConflictRetries.conflict");
    kernel.countCalls(RESERVED_LOSS, "CallPriority.isReservedInVain");
    kernel.onCount(
        LOSS,
        () -> {
          if (isAtOldLevel.getAsBoolean()) {
            lastLossAtOldLevel.put(SimProcess.current().name(), kernel.nanos());
          }
        });
    kernel.onCount(
        RESERVED_LOSS, () -> lastReservedLoss.put(SimProcess.current().name(), kernel.nanos()));
  }

  /**
   * Whether such losses may have held up a call of this process that began at the given moment. The
   * probes do not know the call, so the loss may be that of another call of the process.
   */
  boolean excuses(SimProcess process, long began, boolean meetsPlainWrites) {
    return lastLossAtOldLevel.getOrDefault(process.name(), -1L) >= began
        || (meetsPlainWrites && lastReservedLoss.getOrDefault(process.name(), -1L) >= began);
  }
}
