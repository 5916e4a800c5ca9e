// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.peer.kvorum;

import io.kvorum.api.Codec;
import io.kvorum.api.KeyRange;
import io.kvorum.api.Routes;
import io.kvorum.api.SyncMode;
import io.kvorum.bench.driver.Access;
import io.kvorum.bench.driver.Target;
import io.kvorum.bench.peer.Place;
import io.kvorum.bench.peer.TargetFactory;
import io.kvorum.bench.tpcc.KvorumDatabase;
import io.kvorum.raft.KvGroups;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Set;

/**
 * Starts a replica in mode sync whose store has three groups: stock, orders, and all other keys.
 */
public final class KvorumSharded implements TargetFactory {

  private static final Duration PATIENCE = Duration.ofMinutes(2);

  @Override
  public Target start(Path folder, Place place) {
    return new Replica(folder, place);
  }

  private static final class Replica extends KvorumReplica {
    Replica(Path folder, Place place) {
      super(folder, place, SyncMode.SYNC);
      KvorumDatabase.SHARDS.forEach(name -> node().groups().add(name, members(place)));
    }

    @Override
    public Set<Access> offers() {
      return Set.of(Access.TPCC);
    }

    @Override
    public Map<String, String> settings() {
      Map<String, String> settings = super.settings();
      settings.put("groups", "3, sharded by table; one node starts as the leader of all");
      return settings;
    }

    /* The first call comes before the load, at the leader. */
    @Override
    public void beforeRound() {
      KvGroups groups = node().groups();
      if (groups.routes().isEmpty()) {
        groups.route(Routes.all(KvGroups.FIRST));
        for (String name : KvorumDatabase.SHARDS) {
          groups.get(name).awaitLeader(PATIENCE);
          groups.get(name).transferLeadership(node().id(), PATIENCE);
          groups.move(KeyRange.prefix(Codec.utf8().encode(name)), name, PATIENCE);
        }
      }
    }
  }
}
