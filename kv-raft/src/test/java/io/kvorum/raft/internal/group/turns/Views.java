// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.turns;

import io.kvorum.fsm.wire.TransactionRequest;
import java.util.List;

/** Views of a tail, for the tests of other packages. */
public final class Views {

  private Views() {}

  /** The writes of these transactions, the oldest first. */
  public static TailView of(List<TransactionRequest> transactions) {
    WriteTree writes = null;
    long place = 0;
    for (TransactionRequest one : transactions) {
      var id = new PendingRequest.RequestName(PendingRequest.Kind.ONE_PHASE, 1, ++place);
      writes = WriteTree.with(writes, new PendingRequest(id, one), place);
    }
    return new TailView(writes, 0, Long.MAX_VALUE);
  }
}
