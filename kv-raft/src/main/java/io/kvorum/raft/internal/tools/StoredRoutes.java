// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.tools;

import io.kvorum.api.KeyRange;
import io.kvorum.api.StoreReader;
import io.kvorum.raft.internal.cluster.shard.Sharding;
import java.util.List;

/** Reads the routes in a store of the first group. */
public final class StoredRoutes {

  private StoredRoutes() {}

  /** The groups that hold a range; none without routes. */
  public static List<String> groupsOf(StoreReader first, KeyRange range) {
    return Sharding.groupsOf(first, range);
  }

  /** The additional groups that hold keys. */
  public static List<String> groupsWithKeys(StoreReader first) {
    return Sharding.groupsWithKeys(first);
  }
}
