// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.records;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KvSnapshot;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReadTimestampCompactedException;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Routes;
import io.kvorum.raft.KvGroups;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.KvorumClient;
import io.kvorum.records.Table;
import io.kvorum.testkit.LocalCluster;
import io.kvorum.testkit.StableLeader;
import io.kvorum.testkit.process.Hosts;
import io.kvorum.testkit.process.ProcessCluster;
import io.kvorum.testkit.process.ReplicaProgram;
import io.kvorum.testkit.simulation.Simulated;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A report reads four tables for five times the retention, beside writes and a lost leader. */
@Timeout(300)
@Tag("slow")
@Simulated
class SnapshotReportTest {

  private static final Duration RETENTION = Duration.ofSeconds(2);
  private static final Duration PATIENCE = Duration.ofSeconds(60);
  private static final int ACCOUNTS = 5;

  record Account(int id, long cents) {}

  @TempDir Path folder;

  @ParameterizedTest
  @CsvSource({"false, false", "true, false", "false, true", "true, true"})
  void itsSumsBalance(boolean isAtClient, boolean isSharded) {
    try (LocalCluster cluster =
            LocalCluster.start(folder, 3, node -> StableLeader.patient(node.retention(RETENTION)));
        KvorumClient client = client(cluster.ids().stream().map(cluster::address))) {
      KvNode node = cluster.awaitFollower();
      if (isSharded) {
        cluster.running().forEach(each -> each.groups().add("more", cluster.group()));
        var _ = node.groups().get("more").awaitLeader(PATIENCE);
        node.groups().route(Routes.all(KvGroups.FIRST));
        node.groups().move(KeyRange.from("c".getBytes(UTF_8)), "more", PATIENCE);
      }
      ReplicatedKv kv = isAtClient ? client.kv() : node.kv();
      if (isSharded) {
        assertThatThrownBy(() -> kv.snapshot(Instant.now()))
            .isInstanceOf(InvalidArgumentException.class)
            .hasMessageContaining("readTimestamp()");
      }
      report(
          kv,
          () -> {
            if (isSharded) { // the old holder of these keys must keep them
              node.groups().move(KeyRange.prefix("b".getBytes(UTF_8)), "more", PATIENCE);
            }
            String leader =
                cluster.ids().stream()
                    .filter(id -> !id.equals(node.id()))
                    .findFirst()
                    .orElseThrow();
            node.transferLeadership(leader, PATIENCE);
            cluster.stop(leader);
          });
    }
  }

  @Test
  @Simulated(false)
  void theyBalanceWhenTheLeadersProcessIsKilled() {
    Hosts hosts = Hosts.loopback(3);
    List<String> settings = List.of("retention=" + RETENTION.toMillis(), "election=1000-2000");
    try (ProcessCluster cluster =
            ProcessCluster.start(folder, hosts, 3, ReplicaProgram.class.getName(), settings);
        KvorumClient client = client(hosts.addresses().values().stream())) {
      cluster.awaitEveryLog();
      report(client.kv(), () -> cluster.kill(cluster.awaitLeader()));
    }
  }

  private static KvorumClient client(Stream<String> addresses) {
    return KvorumClient.builder()
        .seeds(addresses.collect(Collectors.joining(",")))
        .requestTimeout(PATIENCE)
        .start();
  }

  private static void report(ReplicatedKv kv, Runnable fault) {
    Ledger ledger = new Ledger(kv);
    IntStream.range(0, 20).forEach(i -> ledger.transfer());
    List<List<Account>> expected = ledger.read(ReadOptions.linearizable());
    ReadOptions then;
    try (KvSnapshot snapshot = kv.snapshot()) {
      then = snapshot.options();
      for (int retentions = 0; retentions < 5; retentions++) {
        await()
            .during(RETENTION)
            .atMost(PATIENCE)
            .pollInterval(Duration.ofMillis(250))
            .until(ledger::transfer);
        List<List<Account>> found = ledger.read(then);
        assertThat(found.stream().flatMap(List::stream).mapToLong(Account::cents).sum()).isZero();
        assertThat(found).isEqualTo(expected);
        assertThat(kv.counter("transfers").get(then)).isEqualTo(20);
        if (retentions == 1) {
          fault.run();
        }
      }
      assertThat(ledger.read(ReadOptions.linearizable())).isNotEqualTo(expected);
    }
    // Well before a hold would end by itself.
    for (Table<Integer, Account> table : ledger.tables) {
      await()
          .atMost(Duration.ofSeconds(40))
          .pollInterval(Duration.ofMillis(250))
          .until(() ->
              ledger.transfer()
                  && catchThrowable(() -> table.get(0, then))
                      instanceof ReadTimestampCompactedException);
    }
  }

  private static final class Ledger {
    private final ReplicatedKv kv;
    private final List<Table<Integer, Account>> tables;
    private final Random random = new Random(1);

    Ledger(ReplicatedKv kv) {
      this.kv = kv;
      this.tables =
          Stream.of("assets", "banks", "cards", "debts")
              .map(name -> Table.builder(name, Account.class, "id", Integer.class).open(kv))
              .toList();
    }

    /** The first table pays each of the others. */
    boolean transfer() {
      int id = random.nextInt(ACCOUNTS);
      long cents = 1L + random.nextInt(100);
      return kv.transact(tx -> {
        for (int i = 0; i < tables.size(); i++) {
          Account old = tables.get(i).in(tx).get(id);
          long before = old == null ? 0 : old.cents();
          tables.get(i).in(tx).put(new Account(id, before + (i == 0 ? -3 * cents : cents)));
        }
        kv.counter("transfers").add(tx, 1);
        return true;
      });
    }

    List<List<Account>> read(ReadOptions options) {
      return tables.stream()
          .map(table -> table.with(options).entries().stream().map(row -> row.getValue()).toList())
          .toList();
    }
  }
}
