// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.peer.kvorum;

import io.kvorum.api.GroupMember;
import io.kvorum.api.KeyRange;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Routes;
import io.kvorum.bench.driver.Access;
import io.kvorum.bench.driver.LoadFailedException;
import io.kvorum.bench.driver.Target;
import io.kvorum.bench.peer.Place;
import io.kvorum.bench.peer.TargetFactory;
import io.kvorum.raft.KvGroups;
import io.kvorum.raft.KvNode;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Starts a node of a store in which each three nodes host one group, with an equal share of the
 * tenants. A store of three nodes is not sharded. In a larger one the first group holds no tenant,
 * because the cluster chooses its voters. Each request gets a tenant's prefix.
 */
public final class KvorumTenants implements TargetFactory {

  public static final int REPLICAS = 3;

  private static final int TENANTS_OF_A_GROUP = 16;
  private static final Duration PATIENCE = Duration.ofMinutes(2);

  /** The tenants of a node's requests. */
  public enum Reach {
    /** One tenant of the node's own group. */
    OWN,
    /** The same, but each tenth transaction has one key of a tenant of the next group. */
    TENTH_ACROSS,
    /** One tenant of any group. */
    ANY
  }

  @Override
  public Target start(Path folder, Place place) {
    return new Node(folder, place);
  }

  private static final class Node extends KvTarget {
    private final Place place;
    private final int groups;
    private final int own;
    private final KvNode node;
    private final Random random;
    private volatile Reach reach = Reach.OWN;
    private boolean isSetUp;

    Node(Path folder, Place place) {
      this.place = place;
      this.groups = place.ports().size() / REPLICAS;
      this.own = place.self() / REPLICAS;
      this.random = new Random(place.self());
      this.node =
          KvNode.builder()
              .insecureTransport()
              .founding(true)
              .dataDir(folder)
              .peer(KvorumReplica.id(place.self()), place.address(place.self()))
              .seeds(listOf(0, place::address))
              .replicas(REPLICAS)
              // Many nodes on few cores must not cause elections.
              .electionTimeout(Duration.ofSeconds(2), Duration.ofSeconds(4))
              .startTimeout(PATIENCE)
              .start();
    }

    private static String listOf(int group, IntFunction<String> member) {
      return IntStream.range(group * REPLICAS, (group + 1) * REPLICAS)
          .mapToObj(member)
          .collect(Collectors.joining(","));
    }

    @Override
    public void beforeRound() throws InterruptedException {
      if (!isSetUp) {
        setUp();
      }
      if (groups > 1 && !node.groups().all().keySet().equals(Set.of("g" + own))) {
        throw new LoadFailedException(
            "the cluster has moved a replica to or from " + node.id(), null);
      }
    }

    /* All nodes run by now. The first node of each additional group fetches its tenants. */
    private void setUp() throws InterruptedException {
      awaitVoters();
      if (groups > 1) {
        String name = "g" + own;
        String members = listOf(own, i -> KvorumReplica.id(i) + "=" + place.address(i));
        var _ = node.groups().add(name, members).awaitLeader(PATIENCE);
        if (place.self() % REPLICAS == 0) {
          node.groups().route(Routes.all(KvGroups.FIRST));
          node.groups().move(KeyRange.prefix(new byte[] {'t', (byte) own}), name, PATIENCE);
        }
      }
      isSetUp = true;
    }

    private void awaitVoters() throws InterruptedException {
      long end = System.nanoTime() + PATIENCE.toNanos();
      while (!node.ready().isYes()
          || node.members().values().stream()
                  .filter(member -> member.role() == GroupMember.Role.VOTER)
                  .count()
              < REPLICAS) {
        if (System.nanoTime() - end > 0) {
          throw new LoadFailedException("the first group has not got its voters", null);
        }
        TimeUnit.MILLISECONDS.sleep(200);
      }
    }

    @Override
    public void choose(String variant) {
      reach = Reach.valueOf(variant);
    }

    @Override
    public Set<Access> offers() {
      return Set.of(Access.PUT, Access.COMPARE_AND_SET);
    }

    @Override
    public Map<String, String> settings() {
      return Map.of("version", version());
    }

    @Override
    public CompletableFuture<?> put(byte[] key, byte[] value) {
      return super.put(ofTenants(List.of(key)).get(0), value);
    }

    @Override
    public CompletableFuture<?> compareAndSet(List<byte[]> keys, byte[] value) {
      return super.compareAndSet(ofTenants(keys), value);
    }

    private List<byte[]> ofTenants(List<byte[]> keys) {
      int group = reach == Reach.ANY ? random.nextInt(groups) : own;
      int tenant = random.nextInt(TENANTS_OF_A_GROUP);
      List<byte[]> placed = new ArrayList<>();
      keys.forEach(key -> placed.add(key(group, tenant, key)));
      if (reach == Reach.TENTH_ACROSS && random.nextInt(10) == 0) {
        placed.set(0, key((group + 1) % groups, (tenant + 1) % TENANTS_OF_A_GROUP, keys.get(0)));
      }
      return placed;
    }

    private static byte[] key(int group, int tenant, byte[] rest) {
      return ByteBuffer.allocate(3 + rest.length)
          .put((byte) 't')
          .put((byte) group)
          .put((byte) tenant)
          .put(rest)
          .array();
    }

    @Override
    protected ReplicatedKv kv() {
      return node.kv();
    }

    @Override
    public void close() {
      closeLease();
      node.close();
    }
  }
}
