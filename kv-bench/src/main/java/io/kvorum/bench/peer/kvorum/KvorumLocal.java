// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.peer.kvorum;

import io.kvorum.api.SyncMode;
import io.kvorum.bench.driver.Target;
import io.kvorum.bench.peer.Place;
import io.kvorum.bench.peer.TargetFactory;
import io.kvorum.raft.KvNode;
import java.nio.file.Path;
import java.util.Map;

/** Starts a replica in mode nowal with local reads. */
public final class KvorumLocal implements TargetFactory {

  @Override
  public Target start(Path folder, Place place) {
    KvNode.Builder builder = KvNode.builder().insecureTransport().localReads(true);
    return new KvorumReplica(folder, place, SyncMode.NOWAL, builder) {
      @Override
      public Map<String, String> settings() {
        Map<String, String> settings = super.settings();
        settings.put("other settings", "local reads; reads in the driver's thread");
        return settings;
      }
    };
  }
}
