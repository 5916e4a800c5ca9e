// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.Commit;
import io.kvorum.api.CommitEvent;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.Mutation;
import io.kvorum.api.OutcomeUnknownException;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.RequestId;
import io.kvorum.api.RequestOutcome;
import io.kvorum.api.Routes;
import io.kvorum.api.UnavailableException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** What a store over two groups promises beyond what one group does. */
@Timeout(120)
@Tag("slow")
class SpreadStoreTest {

  private static final Duration PATIENCE = Duration.ofSeconds(30);
  private static final byte[] BORDER = bytes("m");
  private static final int WRITERS = 4;
  private static final int WRITES = 50;

  @TempDir Path dir;

  private KvNode node;
  private ReplicatedKv kv;

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }

  @BeforeEach
  void start() {
    node = KvNode.open(dir);
    String members = node.id() + "=" + node.members().values().iterator().next().address();
    for (String group : List.of("a", "b")) {
      var _ = node.groups().add(group, members).awaitLeader(PATIENCE);
    }
    node.groups().route(Routes.all("a").from(BORDER, "b"));
    kv = node.groups().sharded();
  }

  @AfterEach
  void stop() {
    node.close();
  }

  /** An entry of the group's own may come in between, so not each pair needs to follow. */
  @Test
  void aWriteOrTransactionInOneGroupIsOneEntry() {
    int followed = 0;
    for (int i = 0; i < 20; i++) {
      Commit write =
          kv.write(List.of(Mutation.put(bytes("a"), BORDER), Mutation.delete(bytes("b"))));
      AtomicReference<Commit> transaction = new AtomicReference<>();
      kv.transact(tx -> {
        tx.put(bytes("c"), Objects.requireNonNull(tx.get(bytes("a"))));
        tx.onCommit(transaction::set);
        return "";
      });
      long entries =
          Objects.requireNonNull(transaction.get()).position().index() - write.position().index();
      assertThat(entries).isPositive();
      followed += entries == 1 ? 1 : 0;
    }
    assertThat(followed).isGreaterThan(10);
  }

  @Test
  void whatBecameOfAWriteIsKnownAfterItsKeyHasMoved() {
    Map<RequestId, String> inDoubt = new HashMap<>();
    long end = System.nanoTime() + PATIENCE.toNanos();
    for (int i = 0; inDoubt.size() < 5; i++) {
      assertThat(System.nanoTime() - end).as("writes of a millisecond end in time").isNegative();
      String key = "n" + i;
      try {
        var _ = kv.withTimeout(Duration.ofMillis(1)).put(bytes(key), bytes("v"));
      } catch (OutcomeUnknownException e) {
        inDoubt.put(e.requestId().orElseThrow(), key);
      } catch (UnavailableException e) {
        assertThat(kv.get(bytes(key))).as("never proposed").isNull();
      }
    }
    node.groups().move(KeyRange.from(BORDER), "a", PATIENCE);
    inDoubt.forEach((id, key) -> {
      RequestOutcome outcome = kv.outcomeOf(id);
      assertThat(outcome)
          .isInstanceOfAny(RequestOutcome.Committed.class, RequestOutcome.NeverApplied.class);
      assertThat(kv.get(bytes(key)) != null)
          .as("%s, %s", key, outcome)
          .isEqualTo(outcome instanceof RequestOutcome.Committed);
    });
  }

  @Test
  void anExpiryInAnotherUnitIsRefusedInBothGroups() {
    long millis = System.currentTimeMillis() + 60_000;
    for (List<String> keys : List.of(List.of("a", "z"), List.of("z", "a"))) {
      Mutation expiring = Mutation.put(bytes(keys.get(0)), BORDER, millis);
      Mutation other = Mutation.put(bytes(keys.get(1)), BORDER);
      assertThatThrownBy(() -> kv.write(List.of(expiring, other)))
          .isInstanceOf(InvalidArgumentException.class)
          .hasMessageContaining("looks like milliseconds since 1970");
      assertThat(kv.get(bytes(keys.get(1)))).isNull();
    }
  }

  /** The newest snapshot of quiet groups is old; what a body counts from it must not be. */
  @Test
  void aTransactionOverBothGroupsCountsAnExpiryFromNow() {
    long first = kv.write(List.of(Mutation.put(bytes("a"), BORDER))).timestamp();
    Awaitility.await().until(() -> System.currentTimeMillis() > (first >>> 16) + 3_000);
    AtomicReference<Commit> commit = new AtomicReference<>();
    long expireAt =
        kv.transact(tx -> {
          long soon = tx.readTimestamp() + (Duration.ofSeconds(2).toMillis() << 16);
          tx.put(bytes("b"), BORDER);
          tx.put(bytes("z"), BORDER, soon);
          tx.onCommit(commit::set);
          return soon;
        });
    assertThat(Objects.requireNonNull(commit.get()).timestamp()).isLessThan(expireAt);
  }

  @Test
  void aWatchOfBothGroupsIsInTheOrderOfTimestamps() throws Exception {
    Timestamps seen = new Timestamps();
    kv.watch(KeyRange.all(), kv.readTimestamp()).subscribe(seen);
    List<CompletableFuture<Void>> writers = new ArrayList<>();
    for (int writer = 0; writer < WRITERS; writer++) {
      byte[] key = bytes(writer % 2 == 0 ? "a" : "z");
      writers.add(
          CompletableFuture.runAsync(() -> {
            for (int i = 0; i < WRITES; i++) {
              var _ = kv.put(key, bytes("v"));
            }
          }));
    }
    List<Long> taken = new ArrayList<>();
    for (int i = 0; i < WRITERS * WRITES; i++) {
      taken.add(seen.queue.poll(PATIENCE.toMillis(), TimeUnit.MILLISECONDS));
    }
    writers.forEach(CompletableFuture::join);
    assertThat(taken).doesNotContainNull().isSorted();
  }

  private static final class Timestamps implements Flow.Subscriber<CommitEvent> {

    final BlockingQueue<Long> queue = new LinkedBlockingQueue<>();

    @Override
    public void onSubscribe(Flow.Subscription subscription) {
      subscription.request(Long.MAX_VALUE);
    }

    @Override
    public void onNext(CommitEvent event) {
      event.changes().forEach(change -> queue.add(event.commitTs()));
    }

    @Override
    public void onError(Throwable error) {
      throw new AssertionError(error);
    }

    @Override
    public void onComplete() {}
  }
}
