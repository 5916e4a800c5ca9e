// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.turns;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.Mutation;
import io.kvorum.fsm.wire.TransactionRequest;
import java.util.List;

/** Requests in a tail, for the tests of other packages. */
public final class Predicted {

  private Predicted() {}

  /** Admits a transaction that reads one key and deletes one. */
  public static PendingRequest admit(Tail tail, long sequence, String read, String written) {
    Mutation write = Mutation.delete(written.getBytes(UTF_8));
    PendingRequest request =
        new PendingRequest(
            new PendingRequest.RequestName(PendingRequest.Kind.ONE_PHASE, 1, sequence),
            new TransactionRequest(1, List.of(write), List.of(read.getBytes(UTF_8)), List.of()));
    tail.keep(true);
    assertThat(tail.enter(request, true)).isNull();
    return request;
  }
}
