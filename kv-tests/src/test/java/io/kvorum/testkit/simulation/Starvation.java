// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation;

import io.kvorum.testkit.simulation.kernel.Kernel;
import io.kvorum.testkit.simulation.kernel.SimProcess;
import java.util.ArrayList;
import java.util.List;

/**
 * Knows when a transaction may keep losing without any fault: against plain writes, which a
 * reservation delays only once.
 *
 * <p>A transaction belongs to the call in whose thread it began, and its losses excuse only that
 * call. A transaction that began in another thread, such as after a change of routes, may serve any
 * call of its process.
 */
final class Starvation {

  private static final String RESERVED_LOSS = "load: a transaction loses despite its reservation";

  private final List<Call> open = new ArrayList<>();

  Starvation(Kernel kernel) {
    kernel.countCalls("load: a transaction begins", "TransactionCall.start", this::began);
    kernel.countCalls("load: a transaction loses a run", "TransactionCall.again", this::lost);
    kernel.countCalls(RESERVED_LOSS, "Reserving.afterVainRun");
    kernel.onCount(
        RESERVED_LOSS, () -> ofThisProcess().forEach(call -> call.sawReservedLoss = true));
  }

  /** Begins a call of the current thread. */
  Call begin(SimProcess process) {
    Call call = new Call(process);
    open.add(call);
    return call;
  }

  private void began(Object transaction) {
    for (Call call : open) {
      if (call.thread.equals(Thread.currentThread())) {
        call.transactions.add(transaction);
      }
    }
  }

  private void lost(Object transaction) {
    List<Call> owners =
        open.stream().filter(call -> call.transactions.contains(transaction)).toList();
    for (Call call : owners.isEmpty() ? ofThisProcess() : owners) {
      call.hasLost = true;
    }
  }

  private List<Call> ofThisProcess() {
    String name = SimProcess.current().name();
    return open.stream().filter(call -> call.process.name().equals(name)).toList();
  }

  /** The losses of one call of the load. */
  final class Call {
    private final SimProcess process;
    private final Thread thread = Thread.currentThread();
    private final List<Object> transactions = new ArrayList<>();
    private boolean hasLost;
    private boolean sawReservedLoss; // in its process: a reservation does not know its call

    private Call(SimProcess process) {
      this.process = process;
    }

    boolean isExcused(boolean meetsPlainWrites) {
      return meetsPlainWrites && hasLost && sawReservedLoss;
    }

    void end() {
      open.remove(this);
    }
  }
}
