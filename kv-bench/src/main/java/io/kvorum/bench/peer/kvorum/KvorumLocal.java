// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.peer.kvorum;

import io.kvorum.api.ReadOptions;
import io.kvorum.api.SyncMode;
import io.kvorum.bench.driver.Target;
import io.kvorum.bench.peer.Place;
import io.kvorum.bench.peer.TargetFactory;
import io.kvorum.raft.KvNode;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * Starts a replica in mode nowal with local reads. It reads once a second by itself, so that it
 * holds a read lease in cases without reads too.
 */
public final class KvorumLocal implements TargetFactory {

  @Override
  public Target start(Path folder, Place place) {
    return start(folder, place, SyncMode.NOWAL);
  }

  /** The same in mode sync. */
  public static final class Sync implements TargetFactory {

    @Override
    public Target start(Path folder, Place place) {
      return KvorumLocal.start(folder, place, SyncMode.SYNC);
    }
  }

  private static Target start(Path folder, Place place, SyncMode mode) {
    KvNode.Builder builder = KvNode.builder().insecureTransport().localReads(true);
    ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
    KvorumReplica replica =
        new KvorumReplica(folder, place, mode, builder) {
          @Override
          public void close() {
            timer.shutdownNow();
            super.close();
          }

          @Override
          public Map<String, String> settings() {
            Map<String, String> settings = super.settings();
            settings.put("other settings", "local reads; reads in the driver's thread");
            return settings;
          }
        };
    Future<?> _ = timer.scheduleWithFixedDelay(() -> read(replica), 0, 1, TimeUnit.SECONDS);
    return replica;
  }

  /* Its result is of no interest: a replica without a leader fails the cases themselves. */
  private static void read(KvorumReplica replica) {
    var _ = replica.kv().getAsync(new byte[1], ReadOptions.lease());
  }
}
