// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster.shard.routes;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.api.MvccStore;
import io.kvorum.api.Routes;
import io.kvorum.api.StoreOptions;
import io.kvorum.api.SyncMode;
import io.kvorum.store.rocks.RelaxedStores;
import io.kvorum.store.rocks.RocksMvccStore;
import io.kvorum.testkit.powerloss.Acknowledgements;
import java.nio.file.Path;

/** Saves one version of the routes after the other, and acknowledges each. */
public final class RouteCopyChild {

  private static final int VERSIONS = 12;

  private RouteCopyChild() {}

  /** Root, sync mode, whether the direct writes are synced. */
  public static void main(String[] args) throws Exception {
    SyncMode mode = SyncMode.valueOf(args[1]);
    boolean synced = Boolean.parseBoolean(args[2]);
    try (Acknowledgements acks = Acknowledgements.open()) {
      RouteCopy copy = new RouteCopy(folder(Path.of(args[0])), path -> open(path, mode, synced));
      for (int version = 1; version <= VERSIONS; version++) {
        Routes routes = Routes.all("a").from(("border " + version).getBytes(UTF_8), "b");
        copy.save(RouteFormat.decode(version, RouteFormat.encode(RouteTable.first(routes))));
        acks.record(Integer.toString(version));
      }
      Runtime.getRuntime().halt(0); // as a crash: no orderly close that would sync anything
    }
  }

  private static Path folder(Path root) {
    return root.resolve("routes");
  }

  private static MvccStore open(Path folder, SyncMode mode, boolean synced) {
    StoreOptions options = StoreOptions.defaults().withFsmSyncMode(mode);
    return synced ? RocksMvccStore.open(folder, options) : RelaxedStores.open(folder, options);
  }

  /** The version that is found after a crash; 0: none. */
  public static long found(Path root, SyncMode mode) {
    try (RouteCopy copy = new RouteCopy(folder(root), path -> open(path, mode, true))) {
      return copy.load().map(RouteTable::version).orElse(0L);
    }
  }
}
