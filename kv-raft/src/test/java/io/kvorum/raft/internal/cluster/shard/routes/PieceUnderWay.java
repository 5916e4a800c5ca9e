// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster.shard.routes;

import io.kvorum.api.KeyRange;
import io.kvorum.api.Routes;
import io.kvorum.fsm.interpret.StateReads;
import io.kvorum.fsm.wire.Request;
import io.kvorum.raft.internal.node.replica.Replica;

/** Writes into the catalog that keys are being moved, as a node does that is lost then. */
public final class PieceUnderWay {

  private PieceUnderWay() {}

  /** The command that defines routes, after which the groups are told what they hold. */
  public static Request defined(Routes routes) {
    return new Request.Routes(0, RouteFormat.encode(RouteTable.first(routes)));
  }

  /** The command that says so. */
  public static Request of(Replica first, KeyRange keys, int from, int to) {
    StateReads.Routes stored = StateReads.routes(first.state().store()).orElseThrow();
    RouteTable table = RouteFormat.decode(stored.version(), stored.content());
    return new Request.Routes(
        stored.version(),
        RouteFormat.encode(table.wanting(keys, to).moving(table.attempt(keys, from, to))));
  }
}
