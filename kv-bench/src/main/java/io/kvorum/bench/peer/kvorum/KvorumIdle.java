// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.peer.kvorum;

import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.SyncMode;
import io.kvorum.bench.driver.KeySpace;
import io.kvorum.bench.driver.Target;
import io.kvorum.bench.peer.Place;
import io.kvorum.bench.peer.TargetFactory;
import io.kvorum.raft.KvGroup;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Starts a replica of many groups. It also runs with the jars of the last release. */
public final class KvorumIdle implements TargetFactory {

  /** The system property with the number of groups, the first one included. */
  public static final String GROUPS = "kv.bench.groups";

  private static final Duration PATIENCE = Duration.ofMinutes(1);

  @Override
  public Target start(Path folder, Place place) {
    return new Replica(folder, place);
  }

  private static final class Replica extends KvorumReplica {

    private final List<KvGroup> additional = new ArrayList<>();

    Replica(Path folder, Place place) {
      super(folder, place, SyncMode.SYNC);
      int count = Integer.getInteger(GROUPS, 1);
      for (int i = 1; i < count; i++) {
        additional.add(node().groups().add("g" + i, members(place)));
      }
    }

    @Override
    public Map<String, String> settings() {
      return Map.of("version", jar());
    }

    /*
     * A write starts the threads that a group only starts when it needs them. It waits for the
     * first elections of all groups.
     */
    @Override
    public void beforeRound() {
      for (KvGroup group : additional) {
        group.kv().withTimeout(PATIENCE).put(KeySpace.key(0), new byte[KeySpace.VALUE_BYTES]);
      }
    }

    @Override
    protected ReplicatedKv kv() {
      return super.kv().withTimeout(PATIENCE);
    }
  }
}
