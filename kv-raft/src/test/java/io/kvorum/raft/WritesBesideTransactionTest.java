// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.KeyRange;
import io.kvorum.api.Mutation;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Transaction;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** What a body does beside its transaction, and on other threads. */
@Timeout(60)
class WritesBesideTransactionTest {

  private static final byte[] KEY = bytes("k");
  private static final byte[] BESIDE = bytes("beside");

  @TempDir private static Path folder;
  private static KvNode node;
  private static KvNode stranger;

  @BeforeAll
  static void start() {
    node = KvNode.open(folder.resolve("node"));
    stranger = KvNode.open(folder.resolve("stranger"));
  }

  @AfterAll
  static void stop() {
    node.close();
    stranger.close();
  }

  @Test
  @SuppressWarnings("FutureReturnValueIgnored") // there is none
  void everyWriteToTheSameNodeIsRefusedAtOnce() {
    ReplicatedKv kv = node.kv();
    Map<String, Function<ReplicatedKv, Object>> writes =
        Map.ofEntries(
            Map.entry("put", store -> store.put(BESIDE, KEY)),
            Map.entry("delete", store -> store.delete(BESIDE)),
            Map.entry("deletePrefix", store -> store.deletePrefix(BESIDE)),
            Map.entry("write", store -> store.write(List.of(Mutation.put(BESIDE, KEY)))),
            Map.entry("putStream", store -> store.putStream(BESIDE, InputStream.nullInputStream())),
            Map.entry("transact", store -> store.transact(Transaction::readTimestamp)),
            Map.entry("putAsync", store -> store.putAsync(BESIDE, KEY)),
            Map.entry("deleteAsync", store -> store.deleteAsync(BESIDE)),
            Map.entry("deletePrefixAsync", store -> store.deletePrefixAsync(BESIDE)),
            Map.entry("writeAsync", store -> store.writeAsync(List.of(Mutation.delete(BESIDE)))),
            Map.entry("transactAsync", store -> store.transactAsync(Transaction::readTimestamp)));
    writes.forEach((name, write) -> {
      for (ReplicatedKv same : List.of(kv, kv.withTimeout(Duration.ofSeconds(5)))) {
        AtomicInteger runs = new AtomicInteger();
        Function<Transaction, Integer> body =
            tx -> {
              var _ = write.apply(same);
              tx.put(KEY, KEY);
              return runs.incrementAndGet();
            };
        assertThatThrownBy(() -> kv.transact(body), name)
            .isInstanceOf(IllegalStateException.class)
            .hasMessageStartingWith("a write without in(tx) is not allowed inside the body")
            .hasMessageContaining("map.in(tx).put");
        assertThatThrownBy(kv.transactAsync(body)::join)
            .hasRootCauseInstanceOf(IllegalStateException.class);
        assertThat(runs).hasValue(0);
      }
    });
    assertThat(kv.scan(KeyRange.all(), 9)).isEmpty();
  }

  /** Also when the other node's transaction stands in between, and once the body has returned. */
  @Test
  void anotherNodeMayBeWrittenAndThisOneMayBeRead() {
    ReplicatedKv kv = node.kv();
    byte[] read =
        kv.transact(tx -> {
          var _ = stranger.kv().put(BESIDE, KEY);
          assertThatThrownBy(() -> stranger.kv().transact(theirs -> kv.put(BESIDE, KEY)))
              .isInstanceOf(IllegalStateException.class);
          assertThat(kv.getAsync(BESIDE).join()).isNull();
          tx.onCommit(commit -> kv.put(bytes("after"), KEY));
          tx.put(KEY, KEY);
          return kv.get(KEY, ReadOptions.at(tx.readTimestamp()));
        });
    assertThat(read).isNull();
    assertThat(stranger.kv().get(BESIDE)).isEqualTo(KEY);
    assertThat(kv.get(bytes("after"))).isEqualTo(KEY);
    var _ = kv.deletePrefix(new byte[0]);
  }

  /** Even if nobody hears of what the other threads were told. */
  @Test
  void nothingOfATransactionThatOtherThreadsHaveCalledIsCommitted() {
    List<Function<Transaction, Integer>> bodies = new ArrayList<>();
    bodies.add(tx -> {
      tx.put(KEY, KEY);
      var _ = CompletableFuture.runAsync(() -> tx.put(BESIDE, KEY)).handle((v, e) -> 1).join();
      return 1;
    });
    bodies.add(tx -> {
      tx.put(KEY, KEY);
      var _ = CompletableFuture.supplyAsync(() -> tx.get(BESIDE)).handle((v, e) -> v).join();
      return 1;
    });
    bodies.add(tx -> {
      // Else the body's thread could do all of it before another one gets a processor.
      Thread own = Thread.currentThread();
      AtomicBoolean isShared = new AtomicBoolean();
      IntStream.range(0, 10_000)
          .parallel()
          .forEach(i -> {
            if (Thread.currentThread() != own) {
              isShared.set(true);
            } else if (!isShared.get()) {
              Awaitility.await().untilTrue(isShared);
            }
            tx.put(bytes("k" + i), KEY);
          });
      return 1;
    });
    for (Function<Transaction, Integer> body : bodies) {
      assertThatThrownBy(() -> node.kv().transact(body))
          .isInstanceOf(IllegalStateException.class)
          .hasMessageContaining("has called a transaction whose body runs in thread");
      assertThatThrownBy(node.kv().transactAsync(body)::join)
          .hasRootCauseInstanceOf(IllegalStateException.class);
    }
    assertThat(node.kv().scan(KeyRange.all(), 9)).isEmpty();
  }

  @Test
  void aTransactionThatWasKeptIsOfNoUse() {
    List<Transaction> kept = new ArrayList<>();
    node.kv()
        .transact(tx -> {
          kept.add(tx);
          return 1;
        });
    assertThatThrownBy(() -> kept.get(0).put(KEY, KEY))
        .isInstanceOf(IllegalStateException.class)
        .hasMessageContaining("body has returned");
    assertThat(node.kv().get(KEY)).isNull();
  }

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }
}
