// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import static io.kvorum.raft.ThreeGroups.bytes;
import static io.kvorum.raft.ThreeNodes.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.Mutation;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Routes;
import io.kvorum.raft.internal.client.txn.DistributedTransaction;
import io.kvorum.raft.internal.node.replica.LocalGroup;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A transaction over several groups, at a node that follows in all of them. */
@Timeout(240)
@Tag("slow")
class FollowerTransactionTest {

  private static final byte[] A = bytes("a");
  private static final byte[] B = bytes("b");
  private static final int CALLS = 30;

  @TempDir Path dir;

  @Test
  void beginsWithoutAskingTheLeadersAndReturnsNothingStale() throws IOException {
    try (ThreeNodes nodes = new ThreeNodes(dir)) {
      List<KvGroups> both =
          Stream.of(1, 2)
              .map(number ->
                  nodes
                      .described(number)
                      .electionTimeout(Duration.ofSeconds(2), Duration.ofSeconds(3))
                      .group(nodes.members(2)))
              .map(described -> nodes.start(described).groups())
              .toList();
      for (String name : List.of("a", "b")) {
        both.forEach(groups -> groups.add(name, nodes.members(2)));
      }
      both.get(0).all().values().forEach(group -> group.transferLeadership("n1", PATIENCE));
      both.get(0).route(Routes.all("a").from(B, "b"));
      ReplicatedKv leader = both.get(0).sharded();
      ReplicatedKv follower = both.get(1).sharded();
      follower.write(List.of(Mutation.put(A, bytes("0")), Mutation.put(B, bytes("0"))));
      AtomicInteger unasked = new AtomicInteger();

      for (int i = 0; i < CALLS; i++) {
        byte[] next = bytes(Integer.toString(i + 1));
        boolean wasAsked =
            follower.transact(tx -> {
              assertThat(tx.get(A)).isEqualTo(tx.get(B));
              tx.put(A, next);
              tx.put(B, next);
              var snapshots = ((DistributedTransaction) tx).snapshots();
              return snapshots.isConfirmed("a") || snapshots.isConfirmed("b");
            });
        unasked.addAndGet(wasAsked ? 0 : 1);
      }
      // One that misses the write before it runs again, and asks. So does one during an election.
      assertThat(unasked).hasValueGreaterThan(CALLS * 2 / 3);

      for (int i = 0; i < CALLS; i++) { // a first run sees each part of the node's own last write
        byte[] value = bytes("own " + i);
        follower.write(List.of(Mutation.put(A, value), Mutation.put(B, value)));
        for (String name : List.of("b", "a")) {
          LocalGroup group = new LocalGroup(both.get(1).get(name).replica());
          long ts = group.unconfirmedTimestamp(Scheduler.SYSTEM.deadline(PATIENCE)).join();
          assertThat(group.store().getAt(bytes(name), ts)).isEqualTo(value);
        }
      }

      for (int i = 0; i < CALLS; i++) {
        byte[] value = bytes("of the leader " + i);
        leader.write(List.of(Mutation.put(A, value), Mutation.put(B, value)));
        assertThat(follower.<byte[]>transact(tx -> tx.get(B))).isEqualTo(value);
        leader.put(A, B);
        assertThat(follower.<List<byte[]>>transact(tx -> List.of(tx.get(A), tx.get(B))))
            .containsExactly(B, value);
      }
    }
  }
}
