// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.peer.kvorum;

import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Routes;
import io.kvorum.api.SyncMode;
import io.kvorum.bench.driver.KeySpace;
import io.kvorum.bench.driver.Target;
import io.kvorum.bench.peer.Place;
import io.kvorum.bench.peer.TargetFactory;
import io.kvorum.raft.KvGroups;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;

/** Starts a replica in mode sync that hosts four groups, each with a quarter of the keys. */
public final class KvorumGroups implements TargetFactory {

  private static final Duration PATIENCE = Duration.ofSeconds(30);
  private static final int GROUPS = 4;

  @Override
  public Target start(Path folder, Place place) {
    return new Replica(folder, place);
  }

  private static final class Replica extends KvorumReplica {

    private final int keys;

    Replica(Path folder, Place place) {
      super(folder, place, SyncMode.SYNC);
      this.keys = place.keys();
      for (int i = 0; i < GROUPS; i++) {
        var _ = node().groups().add(name(i), members(place));
      }
    }

    private static String name(int group) {
      return "g" + group;
    }

    @Override
    public Map<String, String> settings() {
      Map<String, String> settings = super.settings();
      settings.put("groups", GROUPS + " as one store, with all leaders at the driver");
      return settings;
    }

    /*
     * This method is called when the driver is to be chosen, and all groups have a majority by
     * then.
     */
    @Override
    public boolean leads() {
      boolean leads = super.leads();
      KvGroups groups = node().groups();
      if (leads && groups.routes().isEmpty()) {
        Routes routes = Routes.all(name(0));
        for (int i = 0; i < GROUPS; i++) {
          var _ = groups.get(name(i)).awaitLeader(PATIENCE);
          groups.get(name(i)).transferLeadership(node().id(), PATIENCE);
          if (i > 0) {
            routes = routes.from(KeySpace.key((long) keys * i / GROUPS), name(i));
          }
        }
        groups.route(routes);
      }
      return leads;
    }

    @Override
    protected ReplicatedKv kv() {
      return node().groups().sharded();
    }
  }
}
