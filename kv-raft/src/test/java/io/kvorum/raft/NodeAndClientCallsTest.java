// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import static io.kvorum.raft.ThreeGroups.BOUND;
import static io.kvorum.raft.ThreeGroups.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.Codec;
import io.kvorum.api.Commit;
import io.kvorum.api.Guard;
import io.kvorum.api.KeyValue;
import io.kvorum.api.Mutation;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Sequence;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.Update;
import io.kvorum.api.UpdateResult;
import io.kvorum.api.internal.lock.LockKeys;
import io.kvorum.api.lock.HeldLock;
import io.kvorum.api.lock.Lease;
import io.kvorum.fsm.interpret.LogTime;
import io.kvorum.fsm.wire.Request;
import io.kvorum.fsm.wire.TransactionId;
import io.kvorum.fsm.wire.TransactionRequest;
import io.kvorum.raft.internal.client.Router;
import io.kvorum.raft.internal.client.txn.OpenTransaction;
import io.kvorum.raft.internal.client.txn.TransactionPart;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.IntConsumer;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Updates beside adds, lists of keys and deadlines, on a node and a client, in one group and three.
 */
@Timeout(120)
@Tag("slow")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@SuppressWarnings("NullAway.Init")
class NodeAndClientCallsTest {

  private static final Duration HOUR = Duration.ofHours(1);

  private final List<FaultyRoute> routes = new CopyOnWriteArrayList<>();
  private final AtomicInteger keys = new AtomicInteger();
  private ThreeGroups groups;
  private KvorumClient client;

  @BeforeAll
  void start(@TempDir Path dir) {
    groups = ThreeGroups.withFaults(dir, routes);
    client = groups.client();
    for (ReplicatedKv kv : stores()) { // so that the client knows the feature levels
      ThreeGroups.NAMES.forEach(group -> kv.putStream(key(group), InputStream.nullInputStream()));
    }
  }

  @AfterAll
  void stop() {
    client.close();
    groups.close();
  }

  private List<ReplicatedKv> stores() {
    return List.of(groups.node.kv(), groups.kv, client.kv(), client.sharded());
  }

  private byte[] key(String group) {
    return bytes(group + keys.incrementAndGet());
  }

  /* Another caller adds 10 in each run, after the run has read the group. */
  private static Guard adding(ReplicatedKv kv, byte[] key, IntConsumer afterRun) {
    AtomicInteger runs = new AtomicInteger();
    return tx -> {
      var _ = tx.get(Arrays.copyOf(key, key.length + 1));
      CompletableFuture.runAsync(
              () -> {
                var _ = kv.update(Update.add(key, 10));
                afterRun.accept(runs.incrementAndGet());
              })
          .join();
    };
  }

  @Test
  void guardedUpdatesOverGroupsPassAddsAndTellTheirNumbers() {
    for (ReplicatedKv kv : stores()) {
      for (boolean isHotFirst : List.of(true, false)) {
        byte[] hot = key(isHotFirst ? "a" : "b");
        byte[] other = key(isHotFirst ? "b" : "a");
        UpdateResult result =
            kv.guardedBy(adding(kv, hot, run -> assertThat(run).isOne()))
                .write(
                    List.of(),
                    List.of(Update.add(hot, 1), Update.add(other, 5), Update.min(hot, 7)));
        assertThat(result.numbers()).containsExactly(11L, 5L, 7L);
        assertThat(kv.get(hot, ReadOptions.atLeast(result.commit().orElseThrow().timestamp())))
            .isEqualTo(Codec.int64().encode(7L));
      }
    }
  }

  @Test
  void aGuardedUpdateThatChangesNothingHasNoCommit() {
    for (ReplicatedKv kv : stores()) {
      byte[] hot = key("a");
      UpdateResult result =
          kv.guardedBy(adding(kv, hot, run -> {})).updateAsync(Update.max(hot, 3)).join();
      assertThat(result.numbers()).containsExactly(10L);
      assertThat(result.commit()).isEmpty();
    }
  }

  @Test
  void aNumberThatExpiresAtTheCommitCountsAsAbsent() {
    byte[] key = key("c");
    ReplicatedKv kv = groups.node.kv(); // the time of this log reaches no other group
    long end = LogTime.after(kv.put(key, key).timestamp(), 180_000);
    var _ = kv.write(List.of(Mutation.put(key, Codec.int64().encode(40L), end)));
    Router router = groups.node.groups().first().router();
    var _ =
        router
            .group()
            .urgently(
                new Request.Clock(end, Request.Clock.Kind.LEAP), router.scheduler().deadline(BOUND))
            .join();
    for (long appliedTs : List.of(end - 1, end)) {
      OpenTransaction open =
          new OpenTransaction(
              router.group().store(), router.group().writes().checks(), end, router.scheduler());
      Supplier<Mutation> met = open.defer(List.of(Update.add(key, 2)));
      var _ =
          new TransactionPart(router.group(), open, Runnable::run)
              .readNumbers(appliedTs, router.scheduler().deadline(BOUND))
              .join();
      assertThat(met.get())
          .isInstanceOf(appliedTs == end ? Mutation.Delete.class : Mutation.Put.class);
    }
  }

  @Test
  void aGuardedExpiryPassesAdds() {
    for (ReplicatedKv kv : stores()) {
      byte[] hot = key("a");
      var _ = kv.update(Update.add(hot, 1));
      UpdateResult result =
          kv.guardedBy(adding(kv, hot, run -> assertThat(run).isLessThan(3)))
              .write(List.of(Mutation.delete(key("b"))), List.of(Update.expireAfter(hot, HOUR)));
      assertThat(result.isApplied()).isTrue();
      assertThat(result.numbers()).isEmpty();
      assertThat(kv.get(hot)).isEqualTo(Codec.int64().encode(21L));
      assertThat(kv.expiryOf(hot)).isPresent();
    }
  }

  @Test
  void aGuardedExpiryDoesNotBringADeletedNumberBack() {
    for (ReplicatedKv kv : stores()) {
      for (boolean isAsync : List.of(true, false)) {
        byte[] hot = key("a");
        var _ = kv.update(Update.add(hot, 1));
        ReplicatedKv guarded =
            kv.guardedBy(
                adding(
                    kv,
                    hot,
                    run -> {
                      if (run > 1) {
                        var _ = kv.delete(hot);
                      }
                    }));
        Update expire = Update.expireAfter(hot, HOUR);
        assertThat(
                (isAsync ? guarded.updateAsync(expire).join() : guarded.update(expire)).isApplied())
            .isFalse();
        assertThat(kv.get(hot)).isNull();
      }
    }
  }

  @Test
  void theLogRenewsAShortValueAndATransactionALongOne() {
    Queue<Request> seen = routes.get(1).seen;
    for (int length : List.of(8, 100_000)) {
      byte[] key = key("a");
      var _ = groups.kv.put(key, new byte[length]);
      seen.clear();
      assertThat(groups.kv.update(Update.expireAfter(key, HOUR)).isApplied()).isTrue();
      assertThat(groups.kv.updateAsync(Update.expireAfter(key, HOUR)).join().isApplied()).isTrue();
      assertThat(
              seen.stream()
                  .filter(Request.Once.class::isInstance)
                  .map(once -> ((Request.Once) once).request()))
          .hasSize(2)
          .hasOnlyElementsOfType(length == 8 ? Request.Write.class : Request.OnePhase.class);
      assertThat(groups.kv.expiryOf(key)).isPresent();
    }
  }

  @Test
  void aCounterAtZeroIsDeletedByASecondCall() {
    byte[] key = key("a");
    Update deleteAtZero = Update.compareAndDelete(key, Codec.int64().encode(0L));
    var _ = groups.kv.update(Update.add(key, 2));
    for (long left : List.of(1L, 0L)) {
      assertThat(groups.kv.update(Update.add(key, -1)).numbers()).containsExactly(left);
      assertThat(groups.kv.update(deleteAtZero).isApplied()).isEqualTo(left == 0);
    }
  }

  @Test
  void listsOfKeysKeepTheirOrderAndShowOwnWrites() {
    for (ReplicatedKv kv : stores()) {
      byte[] a = key("a");
      byte[] b = key("b");
      byte[] own = key("a");
      var _ = kv.write(List.of(Mutation.put(a, new byte[1 << 20]), Mutation.put(b, b)));
      KeyValue first = new KeyValue(a, new byte[1 << 20]);
      assertThat(kv.getAll(List.of(a, own, a))).containsExactly(first, first);
      assertThat(kv.getAll(List.of(b, own, a, b)))
          .containsExactly(new KeyValue(b, b), first, new KeyValue(b, b));
      List<KeyValue> seen =
          kv.transact(tx -> {
            tx.put(own, own);
            tx.delete(a);
            return tx.getAll(List.of(b, a, own));
          });
      assertThat(seen).containsExactly(new KeyValue(b, b), new KeyValue(own, own));
    }
  }

  @Test
  void aListOfKeysCountsAsRead() {
    for (ReplicatedKv kv : stores()) {
      byte[] hot = key("a");
      AtomicInteger runs = new AtomicInteger();
      List<KeyValue> seen =
          kv.transact(tx -> {
            List<KeyValue> found = tx.getAll(List.of(hot));
            if (runs.incrementAndGet() == 1) {
              CompletableFuture.runAsync(() -> kv.put(hot, hot)).join();
            }
            tx.delete(key("a"));
            return found;
          });
      assertThat(seen).hasSize(1);
    }
  }

  @Test
  void aReadInTheBodyOfAClientEndsAtTheDeadlineOfTheCall() {
    Duration timeout = Duration.ofMillis(500);
    for (ReplicatedKv kv : List.of(client.kv(), client.sharded())) {
      AtomicReference<byte[]> late = new AtomicReference<>();
      byte[] key = key("a");
      var _ = kv.put(key, key);
      assertThatThrownBy(() ->
              kv.withTimeout(timeout)
                  .transact(tx -> {
                    var _ = tx.get(key);
                    await().pollDelay(timeout).until(() -> true); // the deadline has passed
                    return late.getAndSet(tx.get(key));
                  }))
          .isInstanceOf(UnavailableException.class);
      assertThat(late.get()).isNull();
    }
  }

  @Test
  void aWriteThatIsSentAgainKeepsTheBytesOfItsCall() {
    byte[] key = key("a");
    TransactionId holder = TransactionId.decidedBy(1);
    Commit before = groups.kv.put(key, key);
    groups.carryOut(
        "a",
        new Request.Prepare(
            holder,
            new TransactionRequest(
                before.timestamp(), List.of(Mutation.delete(key)), List.of(), List.of()),
            0));
    byte[] value = {1};
    Queue<Request> seen = routes.get(1).seen;
    CompletableFuture<Commit> put = groups.kv.putAsync(key, value);
    value[0] = 2;
    seen.clear();
    await()
        .atMost(BOUND)
        .until(() -> seen.stream().filter(Request.Once.class::isInstance).count() > 1);
    groups.carryOut("a", new Request.Abort(holder));
    assertThat(groups.kv.get(key, ReadOptions.atLeast(put.join().timestamp()))).containsExactly(1);
  }

  @Test
  void aSequenceReservesABlockInsideABody() {
    Sequence ids = groups.kv.sequence("a/ids", 1);
    long sum =
        groups.kv.transact(tx -> {
          long both = ids.next() + ids.next();
          assertThatThrownBy(() -> groups.kv.delete(key("a")))
              .isInstanceOf(IllegalStateException.class);
          return both;
        });
    assertThat(sum).isEqualTo(3);
  }

  /** The next renewal would come after twenty minutes. */
  @Test
  void aWaiterFollowsItsLockToAnotherGroup() throws Exception {
    try (Lease holder = Lease.open(groups.kv, HOUR);
        Lease waiter = Lease.open(groups.kv, HOUR)) {
      HeldLock held = holder.lock("job", BOUND);
      CompletableFuture<HeldLock> next =
          CompletableFuture.supplyAsync(() -> waiter.lock("job", HOUR));
      await().atMost(BOUND).until(() -> groups.kv.scan(LockKeys.ALL, 9).size() == 2);
      groups.node.groups().move(LockKeys.ALL, "b", BOUND);
      held.close();
      assertThat(next.get(BOUND.toSeconds(), TimeUnit.SECONDS).isHeld()).isTrue();
    }
  }
}
