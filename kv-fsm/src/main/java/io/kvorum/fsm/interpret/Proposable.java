// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.interpret;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.fsm.wire.Command;
import io.kvorum.fsm.wire.Request;
import io.kvorum.fsm.wire.TransactionRequest;

/**
 * What a leader refuses to propose although a log that holds it is carried out: a restore or
 * version 0.1 writes it, and all replicas must make the same of one log.
 */
public final class Proposable {

  private Proposable() {}

  /**
   * Checks a command that is to be proposed.
   *
   * @throws InvalidArgumentException if it prepares a transaction that has read and written
   *     nothing: no lock of it would ever be met, so nobody but its owner could end it. Also if it
   *     forks the history of a running group
   */
  public static void check(Command command) {
    for (Request request : command.requests()) {
      Request inner = request instanceof Request.Once once ? once.request() : request;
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
