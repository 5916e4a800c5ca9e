// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.peer.postgres;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import io.kvorum.bench.driver.LoadCase;
import io.kvorum.bench.driver.RoundResult;
import io.kvorum.bench.driver.WholeTableDriver;
import io.kvorum.bench.driver.Workload;
import io.kvorum.bench.peer.Place;
import io.kvorum.bench.whole.KvorumPurchases;
import io.kvorum.bench.whole.Purchases;
import io.kvorum.raft.KvNode;
import io.kvorum.testkit.FreePorts;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
final class PostgresPurchasesTest {

  @Test
  void theSameJobsLeaveTheSameRowsInBothSystems(@TempDir Path folder) throws Exception {
    assumeThat(Path.of("/usr/lib/postgresql")).isDirectory();
    Path servers = Files.createDirectory(folder.resolve("postgres")).resolve("servers");
    List<Integer> ports = FreePorts.choose(3);
    String address = "127.0.0.1:" + ports.get(2);
    try (Server _ = Server.start(servers, place(0, ports));
        Server _ = Server.start(servers, place(1, ports));
        PostgresPurchases postgres =
            new PostgresPurchases(Endpoint.of(servers, place(0, ports), 0));
        KvNode node =
            KvNode.builder().dataDir(folder.resolve("kvorum")).peer("n1", address).start()) {
      assertThat(rowsAfterEachJob(new KvorumPurchases(node.kv(), address, folder)))
          .isEqualTo(rowsAfterEachJob(postgres));
    }
  }

  private static List<Purchases.Purchase> rowsAfterEachJob(Purchases table) throws Exception {
    WholeTableDriver driver = new WholeTableDriver(() -> table, 1_000, true);
    List<Long> operations = new ArrayList<>();
    for (Workload workload : Workload.values()) {
      if (workload.isWhole()) {
        driver.prepare(workload);
        RoundResult result = driver.part(LoadCase.closed(workload, 1), 0).result();
        assertThat(result.firstError()).isNull();
        assertThat(result.latency().p99()).isPositive();
        operations.add(result.operations());
      }
    }
    assertThat(operations).containsExactly(500L, 1_000L, 1_000L, 1_000L, 1_000L, 500L, 1L);
    assertThat(table.backfill()).isEqualTo(1_000);

    // The writers have changed the newer half.
    List<Purchases.Purchase> older =
        IntStream.range(0, 40)
            .mapToObj(table::page)
            .flatMap(page -> page.stream().limit(12))
            .toList();
    assertThat(older).hasSize(40 * 12).allMatch(row -> row.revision() == 1);
    return older;
  }

  private static Place place(int self, List<Integer> ports) {
    return new Place(
        self, List.of("127.0.0.1", "127.0.0.1"), ports.subList(0, 2), List.of(), 64 << 20, 0);
  }
}
