// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.peer.kvorum;

import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.StoreOptions;
import io.kvorum.api.SyncMode;
import io.kvorum.bench.peer.Place;
import io.kvorum.bench.whole.KvorumPurchases;
import io.kvorum.bench.whole.Purchases;
import io.kvorum.raft.KvNode;
import java.io.File;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** One replica, with the defaults of {@link KvNode}. */
class KvorumReplica extends KvTarget {

  private final SyncMode mode;
  private final KvNode node;
  private final String address;
  private final Path besideData;

  KvorumReplica(Path folder, Place place, SyncMode mode) {
    // Plain text, as all systems here; the hosts are loopback or our own namespaces.
    this(folder, place, mode, KvNode.builder().insecureTransport());
  }

  /** With a builder whose transport is chosen. */
  KvorumReplica(Path folder, Place place, SyncMode mode, KvNode.Builder builder) {
    this.mode = mode;
    this.address = place.address(place.self());
    this.besideData = folder.resolve("..").normalize();
    this.node =
        builder
            .dataDir(folder)
            .peer(id(place.self()))
            .group(members(place))
            .founding(true)
            .storeOptions(StoreOptions.defaults().withMemoryBudget(place.memoryBytes()))
            .fsmSyncMode(mode)
            .start();
  }

  /** The file from which this process has loaded Kvorum. */
  static String jar() {
    return new File(KvNode.class.getProtectionDomain().getCodeSource().getLocation().getPath())
        .getName();
  }

  static String members(Place place) {
    return IntStream.range(0, place.ports().size())
        .mapToObj(i -> id(i) + "=" + place.address(i))
        .collect(Collectors.joining(","));
  }

  final KvNode node() {
    return node;
  }

  static String id(int number) {
    return "n" + (number + 1);
  }

  @Override
  public Map<String, String> settings() {
    Map<String, String> settings = new LinkedHashMap<>();
    settings.put("version", version());
    settings.put("durability", "Raft log fsynced; FSM_SYNC_MODE " + mode.text());
    settings.put("other settings", "defaults of KvNode; reads by lease in the driver's thread");
    return settings;
  }

  @Override
  public boolean leads() {
    return node.isLeader();
  }

  @Override
  protected ReplicatedKv kv() {
    return node.kv();
  }

  @Override
  public Purchases openPurchases() {
    return new KvorumPurchases(kv(), address, besideData);
  }

  @Override
  public void close() {
    closeLease();
    node.close();
  }
}
