// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.txn;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.ConflictKind;
import io.kvorum.api.KeyRange;
import io.kvorum.api.Mutation;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Transaction;
import io.kvorum.fsm.wire.Commands;
import io.kvorum.fsm.wire.Outcome;
import io.kvorum.fsm.wire.Request;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.Routers;
import io.kvorum.raft.internal.client.KvClient;
import io.kvorum.raft.internal.group.turns.Tail;
import java.io.ByteArrayInputStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** The tail shows a write that never commits, as after a truncation. Nothing may come of it. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class LostPendingWriteTest {

  private static final byte[] KEY = {1};
  private static final byte[] COPY = {2};
  private static final byte[] STORED = {3};
  private static final byte[] LOST = {4};

  private KvNode node;
  private ReplicatedKv kv;
  private Tail tail;

  @BeforeAll
  void open(@TempDir Path dir) {
    node = KvNode.open(dir);
    kv = node.kv();
    tail = Routers.of(node).group().writes().arbiter().tail();
  }

  @AfterAll
  void close() {
    node.close();
  }

  /* Returns the step that takes the write out of the tail. */
  private Runnable showWrite() {
    Request lost = new Request.Once(1, 1, 0, new Request.Write(List.of(Mutation.put(KEY, LOST))));
    tail.carriedOut(0, List.of(lost), List.of(new Outcome.Conflict(ConflictKind.READ, KEY)));
    long next = kv.put(KEY, STORED).position().index() + 1;
    tail.appended(next + 10, Commands.of(lost));
    await().until(() -> tail.viewAt(kv.readTimestamp()).has(KEY));
    return () -> tail.carriedOut(next, List.of(lost), List.of(new Outcome.Fenced()));
  }

  /* The write is lost while the first run is under way. */
  private byte[] call(Function<Transaction, byte[]> read, Function<Transaction, ?> rest) {
    Runnable lose = showWrite();
    List<byte[]> seen = new ArrayList<>();
    byte[] result =
        kv.transact(tx -> {
          byte[] value = read.apply(tx);
          seen.add(value);
          lose.run();
          tx.onCommit(commit -> assertThat(value).isEqualTo(STORED));
          var _ = rest.apply(tx);
          return value;
        });
    assertThat(seen).containsExactly(LOST, STORED);
    return result;
  }

  private static byte[] get(Transaction tx) {
    return Objects.requireNonNull(tx.get(KEY));
  }

  private static byte[] scan(Transaction tx) {
    return tx.scan(KeyRange.prefix(KEY), 1).get(0).value();
  }

  private static boolean copy(Transaction tx) {
    tx.put(COPY, COPY);
    return true;
  }

  @Test
  void aResultWithoutACommitComesFromCommittedState() {
    assertThat(call(LostPendingWriteTest::get, tx -> true)).isEqualTo(STORED);
    assertThat(call(LostPendingWriteTest::scan, tx -> true)).isEqualTo(STORED);
  }

  @Test
  void itFailsNoConditionOutsideABody() {
    Runnable lose = showWrite();
    long since = kv.readTimestamp();
    try {
      ((KvClient) kv)
          .putStreamIfUnchanged(
              new Mutation.Put(KEY, new byte[0], 0), new ByteArrayInputStream(COPY), () -> since);
    } finally {
      lose.run();
    }
    assertThat(kv.get(KEY)).isEqualTo(COPY);
  }

  @Test
  void anExceptionAboutItIsDropped() {
    assertThat(call(LostPendingWriteTest::get, tx -> assertThat(get(tx)).isEqualTo(STORED)))
        .isEqualTo(STORED);
  }

  @Test
  void aRunThatHasReadItDoesNotCommit() {
    assertThat(call(LostPendingWriteTest::get, LostPendingWriteTest::copy)).isEqualTo(STORED);
    assertThat(call(LostPendingWriteTest::scan, LostPendingWriteTest::copy)).isEqualTo(STORED);
  }
}
