// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.interpret;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.fsm.wire.Command;
import io.kvorum.fsm.wire.Request;
import io.kvorum.fsm.wire.TransactionRequest;

/**
 * Requests that a leader refuses to propose, although they are applied if a log holds them: a
 * restore or version 0.1 writes them, and all replicas must interpret one log alike.
 */
public final class Proposable {

  private Proposable() {}

  /**
   * Checks a command that is to be proposed.
   *
   * @throws InvalidArgumentException if it prepares a transaction that has read and written
   *     nothing: no lock of that transaction would ever be met, so only its owner could end it.
   *     Also if the command forks the history of a running group
   */
  public static void check(Command command) {
    for (Request request : command.requests()) {
      Request inner = request.unnumbered();
      if (inner instanceof Request.BeginHistory begin && begin.forkAt() != 0) {
        throw new InvalidArgumentException("only a restore or a recovery forks a history");
      }
      if (inner instanceof Request.Prepare prepare && isEmpty(prepare.transaction())) {
        throw new InvalidArgumentException(
            "transaction "
                + prepare.id()
                + " has read and written nothing, so there is nothing to prepare: leave this group"
                + " out of it");
      }
    }
  }

  private static boolean isEmpty(TransactionRequest transaction) {
    return transaction.mutations().isEmpty()
        && transaction.updates().isEmpty()
        && transaction.readKeys().isEmpty()
        && transaction.readRanges().isEmpty();
  }
}
