// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.peer.rheakv;

import com.alipay.sofa.jraft.option.NodeOptions;
import com.alipay.sofa.jraft.option.RaftOptions;
import com.alipay.sofa.jraft.rhea.client.DefaultRheaKVStore;
import com.alipay.sofa.jraft.rhea.options.RheaKVStoreOptions;
import com.alipay.sofa.jraft.rhea.options.RocksDBOptions;
import com.alipay.sofa.jraft.rhea.options.configured.PlacementDriverOptionsConfigured;
import com.alipay.sofa.jraft.rhea.options.configured.RheaKVStoreOptionsConfigured;
import com.alipay.sofa.jraft.rhea.options.configured.StoreEngineOptionsConfigured;
import com.alipay.sofa.jraft.rhea.storage.StorageType;
import com.alipay.sofa.jraft.util.Endpoint;
import io.kvorum.bench.driver.Target;
import io.kvorum.bench.peer.Place;
import io.kvorum.bench.peer.TargetFactory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Starts a store. */
public final class RheaKv implements TargetFactory {

  @Override
  public Target start(Path folder, Place place) throws Exception {
    String group =
        IntStream.range(0, place.ports().size())
            .mapToObj(place::address)
            .collect(Collectors.joining(","));
    DefaultRheaKVStore store = new DefaultRheaKVStore();
    if (!store.init(options(folder, place, group))) {
      throw new IOException("RheaKV could not be started on port " + place.port());
    }
    return new RheaKvTarget(store);
  }

  private static RheaKVStoreOptions options(Path folder, Place place, String group)
      throws IOException {
    RaftOptions raft = new RaftOptions();
    raft.setSync(true); // an entry is fsynced before it counts
    NodeOptions node = new NodeOptions();
    node.setRaftOptions(raft);
    RocksDBOptions database = new RocksDBOptions();
    database.setDbPath(Files.createDirectories(folder.resolve("db")).toString());
    database.setSync(false); // its default: the log has it
    return RheaKVStoreOptionsConfigured.newConfigured()
        .withClusterName("bench")
        .withInitialServerList(group)
        .withPlacementDriverOptions(
            PlacementDriverOptionsConfigured.newConfigured().withFake(true).config())
        .withStoreEngineOptions(
            StoreEngineOptionsConfigured.newConfigured()
                .withStorageType(StorageType.RocksDB)
                .withRocksDBOptions(database)
                .withRaftDataPath(Files.createDirectories(folder.resolve("raft")).toString())
                .withServerAddress(new Endpoint(place.host(), place.port()))
                .withCommonNodeOptions(node)
                .config())
        .config();
  }
}
