// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.LockLostException;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.internal.lock.LockKeys;
import io.kvorum.api.lock.HeldLock;
import io.kvorum.api.lock.Lease;
import io.kvorum.fsm.interpret.LogTime;
import io.kvorum.raft.KvNode;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(180)
final class LocksCommandTest {

  private static final Duration PATIENCE = Duration.ofMinutes(2);

  @TempDir Path folder;

  @Test
  void listsHoldersAndWaitersAndForcesARelease() {
    try (KvNode node = KvNode.open(folder);
        Lease lease = Lease.open(node.kv().withTimeout(PATIENCE), Lease.LONGEST)) {
      await().atMost(PATIENCE).until(() -> node.featureLevel() >= 3);
      ReplicatedKv kv = node.kv().withTimeout(PATIENCE);
      String at = "--at=" + node.members().values().iterator().next().address();
      HeldLock leader = lease.lead("a\njob", "host-1", PATIENCE);
      CompletableFuture<HeldLock> next = lease.lockAsync("a\njob", PATIENCE);
      HeldLock first = lease.permit("pool", 2, PATIENCE);
      HeldLock second = lease.permit("pool", 2, PATIENCE);
      assertThat(kv.scan(LockKeys.ALL, 9)).hasSize(4);

      assertThat(Run.of("locks", "list", at).out().lines())
          .satisfiesExactly(
              line -> assertThat(line).isEqualTo("a\\njob\thost-1\tholds permit 0"),
              line -> assertThat(line).startsWith("a\\njob\tn1\twaits since 20"),
              line -> assertThat(line).isEqualTo("pool\tn1\tholds permit 0"),
              line -> assertThat(line).isEqualTo("pool\tn1\tholds permit 1"));

      Instant since = Instant.ofEpochMilli(LogTime.millisOf(second.token()));
      assertThat(Run.of("locks", "list", "--since", at).out().lines())
          .endsWith("pool\tn1\tholds permit 1 since " + since);

      assertThat(Run.of("locks", "release", "a\\njob", at).code()).isZero();
      byte[] key = {1};
      assertThatThrownBy(() -> kv.guardedBy(leader).put(key, key))
          .isInstanceOf(LockLostException.class);
      assertThat(next.join().token()).isGreaterThan(leader.token());

      assertThat(Run.of("locks", "release", "pool", "--permit=0", at).code()).isZero();
      assertThat(Run.of("locks", "list", "--prefix=p", "--json", at).out().lines())
          .containsExactly(
              "{\"lock\":\"pool\",\"state\":\"holds\",\"permit\":1,\"held_since\":\""
                  + since
                  + "\",\"holder\":\"n1\"}");
      assertThatThrownBy(() -> kv.guardedBy(first).put(key, key))
          .isInstanceOf(LockLostException.class);
      assertThat(kv.guardedBy(second).put(key, key).timestamp()).isGreaterThan(second.token());

      assertThat(Run.of("locks", "release", "free", at).code()).isEqualTo(1);
      assertThat(Run.of("locks", "release", "pool", "--permit=100", at).code()).isEqualTo(2);
      assertThat(Run.of("locks", "release", "a\\q", at).code()).isEqualTo(2);
      assertThat(Run.of("locks", "list").code()).isEqualTo(2);
    }
  }
}
