// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.kvorum.api.KeyRange;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Routes;
import io.kvorum.api.Transaction;
import io.kvorum.api.internal.range.KeyCount;
import io.kvorum.fsm.interpret.InterpreterLimits;
import io.kvorum.raft.KvGroups;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.internal.client.txn.TransactionAttempt;
import io.kvorum.testkit.StableLeader;
import io.kvorum.testkit.ThrowawayGroup;
import io.kvorum.testkit.simulation.Simulated;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A body that only reads runs again if, and only if, newer commits would change its result. */
@Simulated
@Tag("slow")
class ReadOnlyRunsTest {
  private static byte[] b(String text) {
    return text.getBytes(UTF_8);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void onlyAChangeOfItsReadsRepeatsTheBody(boolean isSharded) {
    try (ThrowawayGroup group = ThrowawayGroup.start(1, StableLeader::patient)) {
      KvNode node = group.node();
      if (isSharded) {
        node.groups().route(Routes.all(KvGroups.FIRST));
        node.groups().add("other", group.cluster().group());
        node.groups().move(KeyRange.from(b("m")), "other", Duration.ofMinutes(1));
      }
      ReplicatedKv kv = node.kv();
      Runnable elsewhere = () -> List.of("b", "z").forEach(key -> kv.put(b(key), b("1")));
      Consumer<Transaction> reads =
          tx -> {
            tx.get(b("a"));
            tx.scan(KeyRange.prefix(b("r/")), 9);
          };
      elsewhere.run();

      assertThat(runs(kv, reads, elsewhere)).isEqualTo(1);
      assertThat(runs(kv, reads, () -> kv.put(b("a"), b("1")))).isEqualTo(2);
      assertThat(runs(kv, reads, () -> kv.delete(b("a")))).isEqualTo(2);
      assertThat(runs(kv, reads, () -> kv.put(b("r/1"), b("1")))).isEqualTo(2);
      assertThat(runs(kv, reads, () -> kv.deletePrefix(b("r")))).isEqualTo(2);
      assertThat(runs(kv, reads.andThen(Transaction::readTimestamp), elsewhere)).isEqualTo(2);
      assertThat(runs(kv, tx -> kv.get(b("a")), elsewhere)).isEqualTo(2);
      assertThat(runs(kv, ReadOnlyRunsTest::failedCount, () -> kv.delete(b("z"))))
          .as("a scan has thrown")
          .isEqualTo(2);
      for (String key : List.of("a", "r/2")) {
        kv.put(b(key), b("1"), Duration.ofSeconds(3));
        assertThat(
                runs(
                    kv,
                    reads,
                    () -> {
                      while (kv.get(b(key), ReadOptions.linearizable()) != null) {
                        LockSupport.parkNanos(100_000_000);
                      }
                    }))
            .as("%s expires", key)
            .isEqualTo(2);
      }
    }
  }

  private static void failedCount(Transaction tx) {
    byte[] tooLong = Arrays.copyOf(b("z"), (int) InterpreterLimits.TRANSACTION_BYTES);
    KeyCount query = new KeyCount(List.of(KeyRange.of(b("z"), tooLong)), false, 9);
    assertThat(catchThrowable(() -> ((TransactionAttempt) tx).count(query))).isNotNull();
  }

  private static int runs(ReplicatedKv kv, Consumer<Transaction> reads, Runnable meanwhile) {
    AtomicInteger runs = new AtomicInteger();
    return kv.transact(tx -> {
      reads.accept(tx);
      if (runs.incrementAndGet() == 1) {
        CompletableFuture.runAsync(meanwhile, task -> new Thread(task).start()).join();
      }
      return runs.get();
    });
  }
}
