// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster.shard.routes;

import io.kvorum.api.UnavailableException;
import io.kvorum.raft.internal.client.group.GroupClient;
import io.kvorum.raft.internal.runtime.CallThreads;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.util.List;

/** The groups of a store, as this process knows and reaches them. Thread-safe. */
public interface ShardDirectory {

  /**
   * Which group holds which keys, as far as this process knows.
   *
   * @throws UnavailableException if no routes are defined
   */
  RouteTable table();

  /** One of the groups. A replica that has failed may have been started again since. */
  Shard get(String name);

  /** The groups that have routes. */
  List<Shard> all();

  /** The group that holds the catalog. */
  GroupClient first();

  Catalog catalog();

  Scheduler scheduler();

  CallThreads threads();
}
