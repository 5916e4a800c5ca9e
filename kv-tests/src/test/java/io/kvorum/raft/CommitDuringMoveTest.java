// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.KeyRange;
import io.kvorum.api.Mutation;
import io.kvorum.api.Routes;
import io.kvorum.fsm.interpret.Holdings;
import io.kvorum.fsm.interpret.StateReads;
import io.kvorum.fsm.wire.Outcome;
import io.kvorum.fsm.wire.Request;
import io.kvorum.fsm.wire.TransactionId;
import io.kvorum.fsm.wire.TransactionRequest;
import io.kvorum.raft.internal.node.replica.Replica;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.testkit.LocalCluster;
import io.kvorum.testkit.simulation.Simulated;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.FutureTask;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A transaction that was prepared before a move closed its range may still commit there. */
@Timeout(120)
@Tag("slow")
@Simulated
final class CommitDuringMoveTest {

  private static final Duration BOUND = Duration.ofSeconds(60);
  private static final byte[] KEY = "n".getBytes(UTF_8);
  private static final byte[] VALUE = "committed last".getBytes(UTF_8);
  private static final KeyRange MOVED = KeyRange.prefix(KEY);

  @Test
  void itsWriteReachesTheTarget(@TempDir Path folder) throws Exception {
    try (LocalCluster cluster = LocalCluster.start(folder, 1)) {
      KvGroups groups = cluster.awaitLeader().groups();
      for (String group : List.of("a", "b")) {
        var _ = groups.add(group, cluster.group()).awaitLeader(BOUND);
      }
      groups.route(Routes.all("a").from("x".getBytes(UTF_8), "b"));
      Replica source = groups.get("a").replica();
      TransactionId id = TransactionId.decidedBy(source.server().group().getMostSignificantBits());
      long readTs = groups.sharded().put(KEY, KEY).timestamp();
      var write =
          new TransactionRequest(readTs, List.of(Mutation.put(KEY, VALUE)), List.of(), List.of());
      assertThat(apply(source, new Request.Prepare(id, write, BOUND.toMillis())))
          .isInstanceOf(Outcome.Prepared.class);

      FutureTask<Boolean> move = new FutureTask<>(() -> groups.move(MOVED, "b", BOUND), true);
      new Thread(move).start();
      // By then the move has copied all earlier commits, and only waits for the lock.
      Awaitility.await()
          .atMost(BOUND)
          .pollInterval(Duration.ofMillis(10))
          .during(Duration.ofMillis(300))
          .until(() -> isClosed(source));
      assertThat(apply(source, new Request.Commit(id))).isInstanceOf(Outcome.Committed.class);
      move.get();

      assertThat(groups.routes().orElseThrow().groupOf(KEY)).isEqualTo("b");
      assertThat(groups.sharded().get(KEY)).isEqualTo(VALUE);
    }
  }

  private static boolean isClosed(Replica group) {
    return StateReads.held(group.state().store()).holdings().stream()
        .flatMap(held -> held.within(MOVED).stream())
        .anyMatch(part -> part.state() == Holdings.State.CLOSING);
  }

  private static Outcome apply(Replica group, Request request) {
    return group
        .writes()
        .carryOut(request, Scheduler.SYSTEM.deadline(BOUND))
        .reply()
        .join()
        .outcomes()
        .get(0);
  }
}
