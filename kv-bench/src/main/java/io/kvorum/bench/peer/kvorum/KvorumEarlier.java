// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.peer.kvorum;

import io.kvorum.api.SyncMode;
import io.kvorum.bench.driver.Access;
import io.kvorum.bench.driver.Target;
import io.kvorum.bench.peer.Place;
import io.kvorum.bench.peer.TargetFactory;
import io.kvorum.raft.KvNode;
import io.kvorum.records.Table;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/** Starts a replica in mode nowal, in a process that has the jars of an earlier release. */
public final class KvorumEarlier implements TargetFactory {

  @Override
  public Target start(Path folder, Place place) {
    return new Replica(folder, place, SyncMode.NOWAL);
  }

  /** The same in mode sync. */
  public static final class Sync implements TargetFactory {
    @Override
    public Target start(Path folder, Place place) {
      return new Replica(folder, place, SyncMode.SYNC);
    }
  }

  private static final class Replica extends KvorumReplica {
    Replica(Path folder, Place place, SyncMode mode) {
      super(folder, place, mode);
    }

    /* Without a kv-records of its own, the release would be measured with this tree's tables. */
    @Override
    public Set<Access> offers() {
      Set<Access> offers = EnumSet.copyOf(super.offers());
      if (!Objects.equals(origin(Table.class).getParent(), origin(KvNode.class).getParent())) {
        offers.removeAll(
            Set.of(
                Access.INSERT_ROW,
                Access.LOOK_UP_ROW,
                Access.WORK,
                Access.TPCC,
                Access.TATP,
                Access.TATP_READ,
                Access.COLD,
                Access.COLD_READ));
      }
      return offers;
    }

    @Override
    public Map<String, String> settings() {
      Map<String, String> settings = super.settings();
      settings.put("version", jar());
      return settings;
    }
  }
}
