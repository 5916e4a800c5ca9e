// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import io.kvorum.raft.internal.client.Router;

/** Gives the tests of other packages the router of a node. */
public final class Routers {

  private Routers() {}

  public static Router of(KvNode node) {
    return node.first().replica().router();
  }
}
