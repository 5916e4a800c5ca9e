// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.turns;

import io.kvorum.fsm.wire.TransactionRequest;
import java.util.ArrayList;
import java.util.List;

/** Views of a tail, for the tests of other packages. */
public final class Views {

  private Views() {}

  /** The writes of these transactions, the oldest first. */
  public static TailView of(List<TransactionRequest> transactions) {
    List<PendingRequest> newestFirst = new ArrayList<>();
    for (TransactionRequest one : transactions) {
      var id = new PendingRequest.RequestName(PendingRequest.Kind.ONE_PHASE, 1, newestFirst.size());
      newestFirst.add(0, new PendingRequest(id, one));
    }
    return new TailView(newestFirst);
  }
}
