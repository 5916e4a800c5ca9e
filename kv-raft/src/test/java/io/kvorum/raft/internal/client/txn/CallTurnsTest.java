// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.txn;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.Codec;
import io.kvorum.api.Transaction;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.Routers;
import io.kvorum.raft.internal.client.Router;
import io.kvorum.raft.internal.client.txn.GroupBackend.Snapshot;
import io.kvorum.raft.internal.group.write.KeyWaitQueue;
import io.kvorum.raft.internal.runtime.Deadline;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
final class CallTurnsTest {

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

    KeyWaitQueue.Place misled =
        router.group().writes().turns().join(bytes("event2"), 0, true, deadline.remainingNanos());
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

    KeyWaitQueue.Place other =
        router.group().writes().turns().join(event, 0, true, deadline.remainingNanos());
    assertThat(turns.keyAfter(event, run)).as("others wait for it").isEqualTo(event);
    other.leave();

    turns.bodyReturned(run);
    assertThat(turns.keyAfter(event, run)).as("two runs have written it").isEqualTo(event);
    run.end();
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
