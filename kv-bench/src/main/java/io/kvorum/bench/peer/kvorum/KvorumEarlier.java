// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.peer.kvorum;

import io.kvorum.api.SyncMode;
import io.kvorum.bench.driver.Target;
import io.kvorum.bench.peer.Place;
import io.kvorum.bench.peer.TargetFactory;
import java.nio.file.Path;
import java.util.Map;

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

    @Override
    public Map<String, String> settings() {
      Map<String, String> settings = super.settings();
      settings.put("version", jar());
      return settings;
    }
  }
}
