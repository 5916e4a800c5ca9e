// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.txn;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.UnavailableException;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.Routers;
import io.kvorum.raft.internal.client.Router;
import io.kvorum.raft.internal.client.group.GroupWrites;
import io.kvorum.raft.internal.client.txn.GroupBackend.Snapshot;
import io.kvorum.raft.internal.runtime.Deadline;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
final class TransactionCallTest {

  private static final byte[] KEY = {1};

  @Test
  void aClientThatClosesRightAfterTheCommitWasSentReportsNoRefusal(@TempDir Path dir) {
    try (KvNode node = KvNode.open(dir)) {
      Router router = Routers.of(node);
      AtomicInteger runs = new AtomicInteger();
      var call =
          new TransactionCall<>(
              new ClosesAtSecondCommit(new GroupBackend(router.group(), Runnable::run)),
              tx -> {
                byte[] unused = tx.get(KEY);
                if (runs.incrementAndGet() == 1) { // a conflict, so the second run has a turn
                  node.kv().put(KEY, KEY);
                }
                tx.put(KEY, new byte[] {2});
                return "done";
              },
              router.scheduler().deadline(Duration.ofSeconds(30)),
              router.threads(),
              router.observation().counts(),
              router.scheduler());

      assertThat(call.start().join().end().get()).isEqualTo("done");
      assertThat(runs).hasValue(2);
      assertThat(node.kv().get(KEY)).containsExactly(2);
    }
  }

  /** Refuses questions about a run once a second commit is on its way. */
  private static final class ClosesAtSecondCommit
      implements TransactionBackend<Snapshot, OpenTransaction> {

    private final GroupBackend group;
    private final AtomicInteger commits = new AtomicInteger();

    ClosesAtSecondCommit(GroupBackend group) {
      this.group = group;
    }

    @Override
    public Committer<OpenTransaction> committer() {
      return (run, request, deadline) -> {
        commits.incrementAndGet();
        return group.committer().commit(run, request, deadline);
      };
    }

    @Override
    public Map<GroupWrites, OpenTransaction> parts(OpenTransaction run) {
      if (commits.get() > 1) {
        throw new UnavailableException("the client is closed", null);
      }
      return group.parts(run);
    }

    @Override
    public CompletableFuture<Snapshot> begin(Deadline deadline) {
      return group.begin(deadline);
    }

    @Override
    public Snapshot at(byte[] key, long readTs) {
      return group.at(key, readTs);
    }

    @Override
    public GroupWrites groupOf(byte[] key) {
      return group.groupOf(key);
    }

    @Override
    public OpenTransaction open(Snapshot start, Deadline deadline) {
      return group.open(start, deadline);
    }

    @Override
    public CompletableFuture<Optional<Snapshot>> confirm(
        Snapshot start, OpenTransaction run, Deadline deadline) {
      return group.confirm(start, run, deadline);
    }
  }
}
