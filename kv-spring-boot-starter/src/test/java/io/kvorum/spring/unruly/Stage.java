// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring.unruly;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.Codec;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KvMap;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Routes;
import io.kvorum.api.StoreOptions;
import io.kvorum.raft.KvGroups;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.KvorumClient;
import io.kvorum.raft.ReplicaHash;
import io.kvorum.spring.KvorumLockRegistry;
import io.kvorum.store.DurableFiles;
import io.kvorum.testkit.GeneratedValue;
import io.kvorum.testkit.LocalCluster;
import io.kvorum.testkit.process.SameHash;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Three nodes with two groups, a client, and the data that no play changes. */
final class Stage implements AutoCloseable {

  static final Duration PATIENCE = Duration.ofMinutes(2);

  // The beginnings of names. The fixed map lies between them, in both groups.
  static final String IN_FIRST_GROUP = "a";
  static final String IN_SECOND_GROUP = "z";
  static final String SECOND_GROUP = "second";

  static final List<String> FIXED_KEYS =
      IntStream.range(0, 3_000).mapToObj(i -> String.format(Locale.ROOT, "%04d", i)).toList();
  static final KeyRange FIXED_RANGE = KeyRange.prefix(bytes("fixed/"));

  /** One value whose bytes are in the store, and one in blobs. */
  static final Map<String, GeneratedValue> LARGE =
      Map.of("chunks", new GeneratedValue(1, 3 << 20), "blobs", new GeneratedValue(2, 9 << 20));

  final Path folder;
  final KvorumClient client;
  final KvorumLockRegistry registry;
  private final LocalCluster cluster;

  Stage(Path folder) {
    this.folder = folder;
    this.cluster =
        LocalCluster.start(
            folder.resolve("cluster"),
            3,
            node ->
                node.electionTimeout(Duration.ofSeconds(3), Duration.ofSeconds(6))
                    .requestTimeout(PATIENCE)
                    .storeOptions(StoreOptions.defaults().withMaxValueBytes(1 << 20))
                    .retention(Duration.ofMinutes(2)));
    KvNode leader = cluster.awaitLeader();
    leader.groups().route(Routes.all(KvGroups.FIRST));
    nodes().forEach(node -> node.groups().add(SECOND_GROUP, cluster.group()));
    leader.groups().move(KeyRange.of(bytes("fixed/1500"), null), SECOND_GROUP, PATIENCE);
    fixed(leader.kv())
        .putAll(FIXED_KEYS.stream().collect(Collectors.toMap(Function.identity(), Stage::valueOf)));
    LARGE.forEach((key, value) -> leader.kv().putStream(bytes(key), value.stream()));
    this.client = newClient();
    this.registry = new KvorumLockRegistry(leader.kv(), PATIENCE);
  }

  List<KvNode> nodes() {
    return cluster.running();
  }

  /** The leader and the follower are those of the first group. */
  List<ReplicatedKv> leaderFollowerAndClient() {
    return List.of(cluster.awaitLeader().kv(), cluster.awaitFollower().kv(), client.kv());
  }

  KvorumClient newClient() {
    return KvorumClient.builder()
        .seeds(cluster.address(cluster.ids().get(0)))
        .requestTimeout(PATIENCE)
        .maxValueBytes(1 << 20)
        .start();
  }

  static KvMap<String, String> fixed(ReplicatedKv kv) {
    return kv.map("fixed/", Codec.utf8(), Codec.utf8());
  }

  static String valueOf(String key) {
    return key.repeat(20);
  }

  static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }

  static void delete(Path folder) throws IOException {
    DurableFiles.deleteTree(folder);
  }

  void checkHealth() {
    for (KvNode node : nodes()) {
      assertThat(node.failure()).isEmpty();
      assertThat(node.live().isYes()).as("%s", node.live()).isTrue();
      assertThat(node.ready().isYes()).as("%s", node.ready()).isTrue();
      assertThat(node.lockWaiters()).isZero();
    }
    checkHashes(KvGroups.FIRST, KvNode::hash);
    checkHashes(SECOND_GROUP, node -> node.groups().get(SECOND_GROUP).hash());
  }

  private void checkHashes(String group, Function<KvNode, ReplicaHash> hashOf) {
    var _ =
        SameHash.await(
            cluster.ids(),
            id -> {
              long begun = System.nanoTime();
              ReplicaHash hash = hashOf.apply(cluster.node(id));
              Duration took = Duration.ofNanos(System.nanoTime() - begun);
              System.out.println(group + " at " + id + ": " + hash + " in " + took);
              return hash;
            },
            PATIENCE);
  }

  @Override
  public void close() {
    registry.close();
    client.close();
    cluster.close();
  }
}
