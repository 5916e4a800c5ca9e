// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.peer.postgres;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import io.kvorum.bench.cold.Archive;
import io.kvorum.bench.cold.KvorumArchive;
import io.kvorum.bench.driver.ColdDriver;
import io.kvorum.bench.driver.LoadCase;
import io.kvorum.bench.driver.Workload;
import io.kvorum.bench.peer.Place;
import io.kvorum.raft.KvNode;
import io.kvorum.testkit.FreePorts;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
final class PostgresArchiveTest {

  @Test
  void theSameCallsLeaveTheSameRowsInBothSystems(@TempDir Path folder) throws Exception {
    assumeThat(Path.of("/usr/lib/postgresql")).isDirectory();
    Path servers = Files.createDirectory(folder.resolve("postgres")).resolve("servers");
    List<Integer> ports = FreePorts.choose(2);
    try (Server _ = Server.start(servers, place(0, ports));
        Server _ = Server.start(servers, place(1, ports));
        PostgresArchive postgres = new PostgresArchive(Endpoint.of(servers, place(0, ports), 0));
        KvNode node = KvNode.open(folder.resolve("kvorum"))) {
      assertThat(pagesAfterEachCall(new KvorumArchive(node.kv())))
          .hasSize(10 * Archive.PAGE)
          .isEqualTo(pagesAfterEachCall(postgres));
    }
  }

  private static List<Archive.Document> pagesAfterEachCall(Archive archive) throws Exception {
    ColdDriver driver = new ColdDriver(() -> archive, 1_000, 1, 0);
    driver.load();
    for (Workload workload : Workload.values()) {
      if (workload.isCold()) {
        assertThat(driver.part(LoadCase.closed(workload, 1), 0).result().operations()).isOne();
      }
    }
    assertThat(archive.revise(List.of(1L, 2L), -4)).isEqualTo(2); // first on their pages
    assertThat(archive.derive(3, List.of(1L, 2L))).isOne();
    assertThat(archive.page(3).get(0).revision()).isEqualTo(-4);
    return IntStream.range(0, 10).mapToObj(archive::page).flatMap(List::stream).toList();
  }

  private static Place place(int self, List<Integer> ports) {
    return new Place(self, List.of("127.0.0.1", "127.0.0.1"), ports, List.of(), 64 << 20, 0);
  }
}
