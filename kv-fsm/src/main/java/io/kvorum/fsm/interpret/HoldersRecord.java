// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.interpret;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.api.RaftBatch;
import io.kvorum.api.StoreReader;
import io.kvorum.fsm.wire.Outcome;
import io.kvorum.fsm.wire.Request;
import java.util.List;

/** The replicas that may hold a read lease, as the log has last named them. */
public final class HoldersRecord {
  private static final byte[] KEY = {RecordKeys.LEASE_HOLDERS};

  /** No id of a replica contains it. */
  private static final String SEPARATOR = " ";

  private HoldersRecord() {}

  public static List<String> of(StoreReader store) {
    byte[] record = store.getRecord(KEY);
    return record == null ? List.of() : List.of(new String(record, UTF_8).split(SEPARATOR, -1));
  }

  static Outcome replace(RaftBatch batch, Request.ReadLeaseHolders request, long term, long now) {
    if (request.term() != term) {
      return new Outcome.Invalid("the leader of term " + request.term() + " was replaced");
    } else if (request.replicas().isEmpty()) {
      batch.deleteRecord(KEY);
    } else {
      batch.putRecord(KEY, String.join(SEPARATOR, request.replicas()).getBytes(UTF_8));
    }
    batch.advanceTo(now);
    return new Outcome.Committed(now);
  }
}
