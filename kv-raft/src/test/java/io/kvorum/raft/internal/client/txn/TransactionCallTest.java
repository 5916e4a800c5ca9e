// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.txn;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.Mutation;
import io.kvorum.api.Transaction;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.WriteConflictException;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.Routers;
import io.kvorum.raft.internal.client.Router;
import io.kvorum.raft.internal.client.group.GroupWrites;
import io.kvorum.raft.internal.client.txn.GroupBackend.Snapshot;
import io.kvorum.raft.internal.group.turns.Arbiter;
import io.kvorum.raft.internal.group.turns.CallPriority;
import io.kvorum.raft.internal.group.turns.Standing;
import io.kvorum.raft.internal.group.turns.Turns;
import io.kvorum.raft.internal.runtime.Deadline;
import java.lang.ref.WeakReference;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
final class TransactionCallTest {

  private static final byte[] KEY = {1};
  private static final Duration TIMEOUT = Duration.ofSeconds(2);

  @Test
  void aClientThatClosesRightAfterTheCommitWasSentReportsNoRefusal(@TempDir Path dir) {
    try (KvNode node = KvNode.open(dir)) {
      Router router = Routers.of(node);
      AtomicInteger runs = new AtomicInteger();
      var call =
          new TransactionCall<>(
              new ClosesAtSecondCommit(new GroupBackend(router.group(), Runnable::run)),
              tx -> {
                var _ = tx.get(KEY);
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

  @Test
  void aBodyThatUsesUpTheTimeoutIsNamed(@TempDir Path dir) {
    try (KvNode node = KvNode.open(dir)) {
      node.kv().put(KEY, KEY);
      assertThatThrownBy(
              () -> node.kv().withTimeout(TIMEOUT).transact(TransactionCallTest::outlast))
          .isInstanceOf(UnavailableException.class)
          .hasMessageContainingAll("timeout of 2000 ms", "its body took")
          .hasMessageNotContaining("leader");
      assertThat(node.kv().get(KEY)).isEqualTo(KEY);
    }
  }

  @Test
  void aConflictAtTheEndOfTheTimeoutNamesItAndTheKey(@TempDir Path dir) {
    try (KvNode node = KvNode.open(dir)) {
      byte[] hot = "hot".getBytes(UTF_8);
      node.kv().put(hot, KEY);
      AtomicInteger runs = new AtomicInteger();
      Function<Transaction, Boolean> losesOnce =
          tx -> {
            var _ = tx.get(hot);
            if (runs.incrementAndGet() > 1) {
              return outlast(tx);
            }
            CompletableFuture.runAsync(() -> node.kv().put(hot, hot), t -> new Thread(t).start())
                .join();
            tx.put(hot, KEY);
            return true;
          };
      assertThatThrownBy(() -> node.kv().withTimeout(TIMEOUT).transact(losesOnce))
          .isInstanceOf(WriteConflictException.class)
          .hasMessageContainingAll("timeout of 2000 ms", "\"hot\"");
    }
  }

  @Test
  void aCallThatWaitsForItsTurnKeepsNoValueOfItsRun(@TempDir Path dir) {
    try (KvNode node = KvNode.open(dir)) {
      Router router = Routers.of(node);
      Deadline deadline = router.scheduler().deadline(Duration.ofMinutes(5));
      Standing starving = Standing.FRESH.afterLoss(100_000_000, false, false);
      List<ByteString> keys = List.of(ByteString.copyFrom(KEY));
      List<Turns.Turn> ahead =
          Stream.generate(
                  () -> router.group().writes().arbiter().join(keys, starving, deadline, null))
              .limit(60)
              .toList();
      List<WeakReference<byte[]>> values = new CopyOnWriteArrayList<>();
      CompletableFuture<Boolean> call =
          node.kv()
              .withTimeout(Duration.ofMinutes(5))
              .transactAsync(tx -> {
                tx.put(KEY, new byte[100_000]);
                Mutation write = ((OpenTransaction) tx).request().mutations().get(0);
                return values.add(new WeakReference<>(((Mutation.Put) write).value()));
              });

      await()
          .until(() -> {
            System.gc();
            return !values.isEmpty() && values.get(0).refersTo(null);
          });
      assertThat(call).isNotDone();
      ahead.forEach(Turns.Turn::leave);
      assertThat(call.join()).isTrue();
    }
  }

  private static boolean outlast(Transaction tx) {
    tx.put(KEY, new byte[] {2});
    long end = System.nanoTime() + TIMEOUT.toNanos();
    while (System.nanoTime() - end <= 0) {
      LockSupport.parkNanos(1_000_000);
    }
    return true;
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
      Committer<OpenTransaction> real = group.committer();
      return new Committer<>() {
        @Override
        public GroupWrites.Submitted commit(OpenTransaction run, Deadline deadline) {
          commits.incrementAndGet();
          return real.commit(run, deadline);
        }

        @Override
        public CallPriority priority() {
          return real.priority();
        }
      };
    }

    @Override
    public Map<Arbiter, OpenTransaction> parts(OpenTransaction run) {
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
    public CompletableFuture<Snapshot> beginFirst(Deadline deadline) {
      return group.beginFirst(deadline);
    }

    @Override
    public Snapshot at(byte[] key, long readTs) {
      return group.at(key, readTs);
    }

    @Override
    public Arbiter groupOf(byte[] key) {
      return group.groupOf(key);
    }

    @Override
    public OpenTransaction open(Snapshot start, boolean seesTail, Deadline deadline) {
      return group.open(start, seesTail, deadline);
    }

    @Override
    public CompletableFuture<Optional<Snapshot>> confirm(
        Snapshot start, OpenTransaction run, Deadline deadline) {
      return group.confirm(start, run, deadline);
    }
  }
}
