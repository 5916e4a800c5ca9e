// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.peer.kvorum;

import io.kvorum.api.SyncMode;
import io.kvorum.bench.driver.Target;
import io.kvorum.bench.peer.Place;
import io.kvorum.bench.peer.TargetFactory;
import io.kvorum.bench.tls.SelfSigned;
import io.kvorum.raft.KvNode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;

/** Starts a replica in mode nowal with mutual TLS. The certificate lies beside its folder. */
public final class KvorumTls implements TargetFactory {

  @Override
  public Target start(Path folder, Place place) throws IOException {
    KvNode.Builder builder = KvNode.builder().tls(SelfSigned.read(folder.resolve("..")));
    return new KvorumReplica(folder, place, SyncMode.NOWAL, builder) {
      @Override
      public Map<String, String> settings() {
        Map<String, String> settings = super.settings();
        settings.put("transport", "mutual TLS");
        return settings;
      }
    };
  }
}
