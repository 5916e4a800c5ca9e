// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Routes;
import io.kvorum.fsm.wire.Request;
import io.kvorum.raft.internal.node.replica.Replica;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/**
 * One node with the groups a, b and c. Each holds the keys from its own name on, so those of locks
 * are in c.
 */
final class ThreeGroups implements AutoCloseable {

  static final Duration BOUND = Duration.ofSeconds(60);
  static final List<String> NAMES = List.of("a", "b", "c");

  final KvNode node;
  final ReplicatedKv kv;

  ThreeGroups(Path dir) {
    this(dir, KvNode.builder());
  }

  private ThreeGroups(Path dir, KvNode.Builder builder) {
    node = builder.dataDir(dir).requestTimeout(BOUND).start();
    for (String group : NAMES) {
      var _ = node.groups().add(group, node.id() + "=" + address()).awaitLeader(BOUND);
    }
    node.groups().route(Routes.all("a").from(bytes("b"), "b").from(bytes("c"), "c"));
    kv = node.groups().sharded();
    for (String group : NAMES) {
      await()
          .atMost(BOUND)
          .pollDelay(Duration.ZERO)
          .until(() -> replica(group).level().has(Request.FOLLOW_LEVEL));
    }
  }

  /** Adds the route of the first group, and then those of a, b and c, to a list. */
  static ThreeGroups withFaults(Path dir, List<FaultyRoute> routes) {
    return new ThreeGroups(
        dir,
        new NodeBuilder()
            .route(real -> {
              FaultyRoute route = new FaultyRoute();
              routes.add(route);
              return route.apply(real);
            }));
  }

  static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }

  String address() {
    return node.members().values().iterator().next().address();
  }

  KvorumClient client() {
    return KvorumClient.builder().seeds(address()).requestTimeout(BOUND).start();
  }

  Replica replica(String group) {
    return node.groups().get(group).replica();
  }

  long timeOf(String group) {
    return replica(group).state().applied().lastCommitTs();
  }

  /** Has the log of a group carry out a request, without a session. */
  void carryOut(String group, Request request) {
    var _ = replica(group).urgently(request, Scheduler.SYSTEM.deadline(BOUND)).join();
  }

  /** Leaves a log as clocks would that were ahead, and have been set back. */
  void leap(String group, long ts) {
    carryOut(group, new Request.Clock(ts, Request.Clock.Kind.LEAP));
  }

  @Override
  public void close() {
    node.close();
  }
}
