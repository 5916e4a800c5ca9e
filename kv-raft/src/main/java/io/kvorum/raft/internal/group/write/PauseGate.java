// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.write;

import io.kvorum.fsm.wire.CommandPart;
import io.kvorum.fsm.wire.Request;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;

/**
 * Holds up the leader's commands while a caller reads several groups, see {@code WriteBarrier}.
 * Only for the owner of the pipeline.
 */
final class PauseGate {

  private static final Verdict STOPPED = Verdict.notYet("the replica has stopped");

  private final Queue<CompletableFuture<Verdict>> held = new ArrayDeque<>();
  private Predicate<Request> passes = request -> true;
  private int pauses;
  private boolean isStopped;

  /**
   * @param urgent tells which urgent requests pass all the same
   */
  void pause(Predicate<Request> urgent) {
    passes = urgent;
    pauses++;
  }

  /** The held commands reach the batcher within this call, and so before any later pause. */
  void resume() {
    pauses--;
    while (pauses <= 0 && !held.isEmpty()) {
      held.remove().complete(Verdict.PASS);
    }
  }

  /** No pause will end any more, so it refuses the commands that would wait. */
  void stop() {
    isStopped = true;
    while (!held.isEmpty()) {
      held.remove().complete(STOPPED);
    }
  }

  Verdict check(CommandPart command) {
    if (pauses <= 0 || Urgency.is(command.command(), passes)) {
      return Verdict.PASS;
    } else if (isStopped) {
      return STOPPED;
    }
    CompletableFuture<Verdict> resumed = new CompletableFuture<>();
    held.add(resumed);
    return new Verdict.Wait(resumed);
  }
}
