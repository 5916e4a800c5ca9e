// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.remote;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.internal.StoredEntry;
import io.kvorum.raft.internal.client.txn.OpenTransaction;
import io.kvorum.raft.internal.net.protocol.NodeProto.CallProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.EntryProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.ReadProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.ResultProto;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.ManualClock;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.store.ArgumentChecks;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** What the reads of a client ask of a member. Each key has itself as its value. */
@Timeout(30)
final class RemoteKeysTest {

  private static final long TS = 7;
  private static final List<byte[]> KEYS =
      IntStream.range(0, 5).mapToObj(i -> new byte[] {(byte) i}).toList();
  private static final List<KeyValue> ALL =
      KEYS.stream().map(key -> new KeyValue(key, key)).toList();

  private final Scheduler scheduler = new ManualClock().scheduler();
  private final List<CallProto> asked = new ArrayList<>();
  private final Failover members = ThreeMembers.that(this::answer, scheduler);
  private final Deadline deadline = scheduler.deadline(Duration.ofSeconds(10));

  /** The keys of a list that fit into an answer. */
  private int page = KEYS.size();

  private CompletableFuture<PeerAnswer> answer(String member, CallProto call) {
    asked.add(call);
    ResultProto.Builder result = ResultProto.newBuilder().setTimestamp(TS);
    if (call.hasGet()) {
      call.getGet().getKeyListList().stream()
          .limit(page)
          .forEach(key -> result.addEntries(EntryProto.newBuilder().setKey(key).setValue(key)));
      result.setKeysRead(result.getEntriesCount());
    }
    return CompletableFuture.completedFuture(new PeerAnswer.Result(result.build()));
  }

  private List<KeyValue> getAll() {
    return StoredEntry.plain(
        new RemoteKeys(members, KEYS, deadline)
            .read(
                new RemoteTimestamps(members, ReadProto.Scope.SHARD, (options, until) -> {}),
                ReadOptions.linearizable()));
  }

  private OpenTransaction transaction() {
    return new OpenTransaction(
        new RemoteStore(members, Duration.ofSeconds(5)), new ArgumentChecks(100), TS, scheduler);
  }

  @Test
  void aListTakesOneRoundTrip() {
    assertThat(getAll()).isEqualTo(ALL);
    assertThat(transaction().getAll(KEYS)).isEqualTo(ALL);
    assertThat(asked).hasSize(2);
  }

  @Test
  void aTransactionFetchesEachKeyOnceAndHandsOutCopies() {
    OpenTransaction tx = transaction();
    tx.getAll(KEYS).forEach(entry -> Arrays.fill(entry.value(), (byte) 9));
    Arrays.fill(tx.get(KEYS.get(1)), (byte) 9);

    assertThat(tx.getAll(KEYS)).isEqualTo(ALL);
    assertThat(asked).hasSize(1);
  }

  @Test
  void prefetchedKeysDoNotJoinTheReadSet() {
    OpenTransaction tx = transaction();
    tx.prefetch(() -> KEYS.subList(0, 2), KEYS.subList(2, 3));
    tx.prefetch(() -> KEYS.subList(0, 2), KEYS);

    assertThat(tx.get(KEYS.get(2))).isEqualTo(KEYS.get(2));
    assertThat(tx.request().readKeys()).containsExactly(KEYS.get(2));
    assertThat(asked).hasSize(1);
  }

  @Test
  void aTransactionEvictsTheKeysThatItHasUsedLeastRecently() {
    OpenTransaction tx = transaction();
    for (int i = 0; i < 3_000; i++) {
      tx.get(KEYS.get(0));
      tx.get(ByteBuffer.allocate(1_000).putInt(i).array());
    }
    assertThat(asked).hasSize(3_001);

    assertThat(tx.get(new byte[1_000])).hasSize(1_000);
    assertThat(asked).hasSize(3_002);
  }

  @Test
  void laterPagesAreReadAtTheTimestampOfTheFirst() {
    page = 2;
    assertThat(getAll()).isEqualTo(ALL);
    assertThat(asked).extracting(call -> call.getGet().getValue()).containsExactly(0L, TS, TS);
  }

  @Test
  void theScanOfATransactionNamesItsLimit() {
    assertThat(transaction().scan(KeyRange.all(), 1)).isEmpty();
    assertThat(asked).extracting(call -> call.getScan().getLimit()).containsExactly(1);
  }
}
