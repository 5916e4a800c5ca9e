// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.txn;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.Codec;
import io.kvorum.api.Mutation;
import io.kvorum.api.Transaction;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.Routers;
import io.kvorum.raft.internal.client.Router;
import io.kvorum.raft.internal.client.txn.GroupBackend.Snapshot;
import io.kvorum.raft.internal.group.turns.KeyWaitQueue;
import io.kvorum.raft.internal.group.turns.TurnWrites;
import io.kvorum.raft.internal.runtime.Deadline;
import java.lang.ref.WeakReference;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
final class CallTurnsTest {

  private static final CompletableFuture<String> DONE = CompletableFuture.completedFuture("");

  private KvNode node;
  private Router router;
  private GroupBackend backend;
  private Deadline deadline;
  private CallTurns<Snapshot, OpenTransaction> turns;

  @BeforeEach
  void open(@TempDir Path dir) {
    node = KvNode.open(dir);
    router = Routers.of(node);
    backend = new GroupBackend(router.group(), Runnable::run);
    deadline = router.scheduler().deadline(Duration.ofSeconds(30));
    turns = new CallTurns<>(backend, deadline);
  }

  @AfterEach
  void close() {
    node.close();
  }

  /* The log names the first key in conflict: the event's, which is another one in each run. */
  @Test
  void aCallWhoseKeyFollowsFromACounterWaitsOnThatCounter() {
    node.kv().transact(tx -> increment(tx, "a stream"));

    OpenTransaction first = append();
    assertThat(turns.keyAfter(bytes("event1"), first)).isEqualTo(bytes("event1"));

    node.kv().transact(tx -> increment(tx, "offset"));
    OpenTransaction second = append();
    assertThat(turns.keyAfter(bytes("event2"), second)).isEqualTo(bytes("offset"));
    assertThat(turns.keyAfter(bytes("a stream"), second)).isEqualTo(bytes("a stream"));

    KeyWaitQueue.Waiter misled = join(bytes("event2"));
    assertThat(turns.contendedKey(second)).isEqualTo(bytes("offset"));
    misled.leave();
  }

  @Test
  void aFirstConflictOnAnUnreadKeyWaitsOnTheOnlyKeyThatWasReadAndWritten() {
    OpenTransaction run = backend.open(backend.begin(deadline).join(), deadline);
    byte[] event = bytes("event" + increment(run, "offset"));
    run.put(event, event);
    turns.bodyReturned(run);
    assertThat(turns.keyAfter(event, run)).isEqualTo(bytes("offset"));

    KeyWaitQueue.Waiter other = join(event);
    assertThat(turns.keyAfter(event, run)).as("others wait for it").isEqualTo(event);
    other.leave();

    turns.bodyReturned(run);
    assertThat(turns.keyAfter(event, run)).as("two runs have written it").isEqualTo(event);
    run.end();
  }

  @Test
  void aCallThatWaitsForItsTurnKeepsNoValueOfItsRun() {
    byte[] key = bytes("hot");
    List<KeyWaitQueue.Waiter> ahead = Stream.generate(() -> join(key)).limit(60).toList();
    List<WeakReference<byte[]>> values = new CopyOnWriteArrayList<>();
    CompletableFuture<Long> call =
        node.kv()
            .withTimeout(Duration.ofMinutes(5))
            .transactAsync(
                tx -> {
                  tx.put(bytes("event"), new byte[100_000]);
                  Mutation event = ((OpenTransaction) tx).request().mutations().get(0);
                  values.add(new WeakReference<>(((Mutation.Put) event).value()));
                  return increment(tx, "hot");
                });

    await()
        .until(
            () -> {
              System.gc();
              return !values.isEmpty() && values.get(0).refersTo(null);
            });
    assertThat(values).as("runs").hasSize(1);

    ahead.forEach(KeyWaitQueue.Waiter::leave);
    assertThat(call.join()).isEqualTo(1);
    assertThat(node.kv().get(bytes("event"))).hasSize(100_000);
  }

  @Test
  void aCallWaitsForPendingWritesThatItsLastRunCouldNotAssume() {
    assertThat(runsOn(briefAppend("event1"), briefAppend("event1"))).isFalse();
  }

  /* After a loss on pending writes, the caller before it writes the event of its last run. */
  @Test
  void appendsRunOnEachOtherAlsoAfterTheyHaveLostTogether() {
    assertThat(runsOn(briefAppend("event2"), briefAppend("event1"))).isTrue();
    assertThat(runsOn(briefAppend("event3"), briefAppend("event3"))).isTrue();
  }

  /* Whether the call gets the pending writes of the caller before it in its next turn. */
  private boolean runsOn(OpenTransaction before, OpenTransaction last) {
    byte[] key = bytes("offset");
    TurnWrites pending = TurnWrites.NONE.and(before.snapshotTs(), List.of(before.request()));
    turns.bodyReturned(last);
    // One caller holds a turn while both queue for the next.
    KeyWaitQueue.Waiter holder = turns.key() == null ? join(key) : null;
    KeyWaitQueue.Waiter place = join(key);
    CompletableFuture<Void> submitted = place.reached().thenRun(() -> place.leave(DONE, pending));
    CompletableFuture<?> start = turns.await(key, last);
    if (holder != null) {
      holder.reached().join();
      holder.leave(DONE, null);
    }
    CompletableFuture.allOf(submitted, start).join();
    return turns.isOnPending();
  }

  private OpenTransaction briefAppend(String event) {
    OpenTransaction run = backend.open(backend.begin(deadline).join(), deadline);
    increment(run, "offset");
    run.put(bytes(event), bytes(""), Duration.ofHours(1));
    run.end();
    return run;
  }

  private KeyWaitQueue.Waiter join(byte[] key) {
    long since = router.scheduler().nanos() - TimeUnit.MINUTES.toNanos(10); // before any call
    return router.group().writes().turns().join(key, since, any -> true, TimeUnit.HOURS.toNanos(1));
  }

  private OpenTransaction append() {
    OpenTransaction run = backend.open(backend.begin(deadline).join(), deadline);
    increment(run, "a stream");
    increment(run, "event" + increment(run, "offset"));
    turns.bodyReturned(run);
    run.end();
    return run;
  }

  private static long increment(Transaction tx, String key) {
    byte[] value = tx.get(bytes(key));
    long next = (value == null ? 0 : Codec.int64().decode(value)) + 1;
    tx.put(bytes(key), Codec.int64().encode(next));
    return next;
  }

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }
}
