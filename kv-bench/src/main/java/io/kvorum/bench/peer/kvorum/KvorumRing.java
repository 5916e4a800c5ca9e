// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.peer.kvorum;

import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Routes;
import io.kvorum.api.SyncMode;
import io.kvorum.api.UnknownGroupException;
import io.kvorum.bench.driver.KeySpace;
import io.kvorum.bench.driver.Target;
import io.kvorum.bench.peer.Place;
import io.kvorum.bench.peer.TargetFactory;
import io.kvorum.raft.KvGroup;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Starts a node of a store with as many groups as nodes, each with an equal share of the keys. A
 * group is led by the node of its number, and has two more replicas on the next nodes.
 */
public final class KvorumRing implements TargetFactory {

  private static final Duration PATIENCE = Duration.ofMinutes(1);
  private static final int REPLICAS = 3;

  @Override
  public Target start(Path folder, Place place) {
    return new Node(folder, place);
  }

  private static final class Node extends KvorumReplica {

    private final Place place;
    private boolean isRouted;

    Node(Path folder, Place place) {
      super(folder, place, SyncMode.SYNC);
      this.place = place;
      int count = place.ports().size();
      for (int i = 0; i < REPLICAS; i++) {
        int group = Math.floorMod(place.self() - i, count);
        String members =
            IntStream.range(group, group + REPLICAS)
                .map(node -> node % count)
                .sorted()
                .mapToObj(node -> id(node) + "=" + place.address(node))
                .collect(Collectors.joining(","));
        var _ = node().groups().add(name(group), members);
      }
    }

    private static String name(int group) {
      return "g" + group;
    }

    /* All nodes have added their groups by now. */
    @Override
    public void beforeRound() {
      KvGroup own = node().groups().get(name(place.self()));
      if (!own.awaitLeader(PATIENCE).equals(node().id())) {
        own.transferLeadership(node().id(), PATIENCE);
      }
      if (!isRouted) {
        int count = place.ports().size();
        Routes routes = Routes.all(name(0));
        for (int i = 1; i < count; i++) {
          routes = routes.from(KeySpace.key((long) place.keys() * i / count), name(i));
        }
        var _ = node().awaitLeader(PATIENCE);
        route(routes);
        isRouted = true;
      }
    }

    /* This node cannot await the leaders of the groups that it does not host. */
    private void route(Routes routes) {
      long end = System.nanoTime() + PATIENCE.toNanos();
      while (true) {
        try {
          node().groups().route(routes);
          return;
        } catch (UnknownGroupException e) {
          if (System.nanoTime() - end > 0) {
            throw e;
          }
        }
      }
    }

    @Override
    protected ReplicatedKv kv() {
      return node().groups().sharded();
    }
  }
}
