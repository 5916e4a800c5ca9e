// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.chaos;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.LockLostException;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.raft.KvNode;
import io.kvorum.testkit.history.BasicKv;
import io.kvorum.testkit.history.Effect;
import io.kvorum.testkit.history.History;
import io.kvorum.testkit.history.WatchRun;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Each judge accepts a right result, and finds a wrong one. */
@Timeout(300)
class JudgesTest {

  @TempDir Path dir;

  @Test
  void twoHoldersOfALockAreFound() {
    GuardedCounter counter = new GuardedCounter("lock");
    counter.acknowledged(30, 4);
    counter.acknowledged(10, 1); // answers come in any order, and some never
    assertThatThrownBy(() -> counter.acknowledged(40, 4)).hasMessageContaining("two holders");
    assertThatThrownBy(() -> counter.acknowledged(20, 5)).hasMessageContaining("two holders");
  }

  @Test
  void onlyAHealthyHolderMustKeepItsLock() {
    AtomicLong seconds = new AtomicLong();
    LockHolder holder = new LockHolder(() -> TimeUnit.SECONDS.toNanos(seconds.get()));
    try (KvNode node = open()) {
      ReplicatedKv kv = node.kv();
      holder.write(kv);
      seconds.addAndGet(20);
      kv.deletePrefix(bytes("kvorum.lock/"));
      assertThatThrownBy(() -> holder.write(kv)).isInstanceOf(LockLostException.class);

      for (int i = 0; i < 4; i++) {
        holder.write(kv);
        seconds.addAndGet(4);
      }
      kv.deletePrefix(bytes("kvorum.lock/"));
      assertThatThrownBy(() -> holder.write(kv)).hasMessageContaining("lost unexpectedly");
    }
  }

  @Test
  void aStoreOfAnotherMomentIsFound() {
    List<WatchRun.Event> events =
        List.of(
            new WatchRun.Event(0, 20, List.of(new Effect.Put("r/a", "r/a"))),
            new WatchRun.Event(0, 30, List.of(new Effect.DeletePrefix("r/a"))));
    Past past = new Past();
    past.add(new History(List.of(), List.of(new WatchRun("w", "r/", "r/~", 10, 30, events))));
    try (KvNode node = open()) {
      BasicKv kv = BasicKv.of(node.kv());
      Transfers.open(kv);
      past.check("it", kv, 9);
      node.kv().put(bytes("r/" + Round.FIRST), new byte[0]);
      node.kv().put(bytes("r/a"), bytes("r/a"));
      past.check("it", kv, 20);
      for (long other : List.of(19L, 30L)) {
        assertThatThrownBy(() -> past.check("it", kv, other)).hasMessageContaining("history says");
      }
    }
  }

  private KvNode open() {
    return KvNode.builder().dataDir(dir).requestTimeout(Duration.ofMinutes(1)).start();
  }

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }
}
