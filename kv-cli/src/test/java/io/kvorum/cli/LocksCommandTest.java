// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.LockLostException;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Routes;
import io.kvorum.api.internal.ProcessName;
import io.kvorum.api.internal.lock.LockKeys;
import io.kvorum.api.lock.HeldLock;
import io.kvorum.api.lock.Lease;
import io.kvorum.fsm.interpret.LogTime;
import io.kvorum.raft.KvGroups;
import io.kvorum.raft.KvNode;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(180)
final class LocksCommandTest {

  private static final Duration PATIENCE = Duration.ofMinutes(2);

  private static final String PROCESS = ProcessName.own().label();

  @TempDir Path folder;

  private static List<String> processes(String... options) {
    Run run =
        Run.of(
            Stream.concat(Stream.of("locks", "list", "--process"), Stream.of(options))
                .toArray(String[]::new));
    return run.out().lines().map(line -> line.replaceAll("\t(holds|waits)[^\t]*", "")).toList();
  }

  @Test
  void eachClaimHasItsProcess() {
    try (KvNode node = KvNode.open(folder);
        Lease lease = Lease.open(node.kv().withTimeout(PATIENCE), Lease.LONGEST);
        HeldLock leader = lease.lead("chief", "ann", PATIENCE)) {
      ReplicatedKv kv = node.kv().withTimeout(PATIENCE);
      String at = "--at=" + node.members().values().iterator().next().address();
      try (Lease byTransactions = Lease.open(kv.guardedBy(leader), Lease.LONGEST)) {
        var _ = byTransactions.lock("job", PATIENCE);
        var _ = byTransactions.lockAsync("job", PATIENCE);
        var _ = lease.lockAsync("chief", PATIENCE);
        await().atMost(PATIENCE).until(() -> kv.scan(LockKeys.TICKETS, 9).size() == 2);

        assertThat(processes(at))
            .containsExactly(
                "chief\tann\t" + PROCESS,
                "chief\tn1\t" + PROCESS,
                "job\tn1\t" + PROCESS,
                "job\tn1\t" + PROCESS);
        assertThat(lease.leader("chief")).contains("ann");
      }
      assertThat(kv.scan(LockKeys.ALL, 9))
          .noneMatch(left -> LockKeys.claimOfOrigin(left.key()) != null);
    }
  }

  @Test
  @Tag("slow")
  void theProcessIsFoundInTheGroupOfTheLocks() {
    try (KvNode node = KvNode.builder().dataDir(folder).requestTimeout(PATIENCE).start()) {
      String address = node.members().values().iterator().next().address();
      node.groups().add("a", "n1=" + address).awaitLeader(PATIENCE);
      node.groups().route(Routes.all(KvGroups.FIRST));
      node.groups().move(LockKeys.ALL, "a", PATIENCE);
      try (Lease lease = Lease.open(node.kv(), Lease.LONGEST)) {
        var _ = lease.lock("job", PATIENCE);
        assertThat(processes("--at=" + address)).containsExactly("job\tn1\t" + PROCESS);
        assertThat(processes("--at=" + address, "--group=a"))
            .containsExactly("job\tn1\t" + PROCESS);
      }
    }
  }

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
                  + "\",\"holder\":\"n1\",\"process\":\""
                  + PROCESS
                  + "\"}");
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
