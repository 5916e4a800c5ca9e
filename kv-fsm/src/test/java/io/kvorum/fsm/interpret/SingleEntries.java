// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.interpret;

import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.LogPosition;
import io.kvorum.api.RaftBatch;
import io.kvorum.fsm.wire.Command;
import io.kvorum.fsm.wire.Outcome;
import io.kvorum.fsm.wire.Request;
import java.util.List;

/** A log in which each request has an entry and a batch of its own. The clock stands still. */
final class SingleEntries {

  private long index;

  Outcome apply(CheckpointableStore store, Request request) {
    try (RaftBatch batch = store.openRaftBatch()) {
      LogPosition position = new LogPosition(1, ++index);
      List<Outcome> outcomes =
          new Interpreter(batch).interpret(position, new Command(1L << 40, List.of(request)));
      batch.commit(position);
      return outcomes.getFirst();
    }
  }

  /** Applies a request that must commit, and returns its timestamp. */
  long commit(CheckpointableStore store, Request request) {
    return ((Outcome.Committed) apply(store, request)).commitTs();
  }
}
