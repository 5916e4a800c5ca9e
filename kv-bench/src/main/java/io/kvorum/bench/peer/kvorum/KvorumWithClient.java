// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.peer.kvorum;

import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.SyncMode;
import io.kvorum.bench.driver.Target;
import io.kvorum.bench.peer.Place;
import io.kvorum.bench.peer.TargetFactory;
import io.kvorum.raft.KvorumClient;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Starts a replica in mode nowal, or in the place behind the replicas their client. */
public final class KvorumWithClient implements TargetFactory {

  @Override
  public Target start(Path folder, Place place) {
    return place.self() < place.ports().size()
        ? new KvorumReplica(folder, place, SyncMode.NOWAL)
        : new Client(place);
  }

  private static final class Client extends KvTarget {

    private final KvorumClient client;

    Client(Place place) {
      String seeds =
          IntStream.range(0, place.ports().size())
              .mapToObj(place::address)
              .collect(Collectors.joining(","));
      client = KvorumClient.builder().seeds(seeds).start();
    }

    @Override
    public Map<String, String> settings() {
      return Map.of("callers", "all at one KvorumClient, in a process and on a host of its own");
    }

    @Override
    protected ReplicatedKv kv() {
      return client.kv();
    }

    @Override
    public void close() {
      closeLease();
      client.close();
    }
  }
}
