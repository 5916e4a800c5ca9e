// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.compare;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import io.kvorum.bench.delay.DelayProgram;
import io.kvorum.bench.driver.LoadCase;
import io.kvorum.bench.driver.Workload;
import io.kvorum.bench.tpcc.Counts;
import io.kvorum.bench.tpcc.Kind;
import io.kvorum.bench.tpcc.Scale;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;

final class PlacementTest {

  private static final List<String> HOSTS = List.of("leader", "second", "third", "client");

  @ParameterizedTest
  @CsvSource({
    "TPCC, leader",
    "TPCC_FOLLOWERS, second third",
    "TPCC_SPREAD, leader second third",
    "TPCC_CLIENT, client",
    "TATP, leader second third",
    "TATP_GET, leader second third",
    "TATP_CLIENT, client",
    "COLD_UPDATE, second",
    "COLD_GET_CLIENT, client"
  })
  void postgresIsCalledLikeKvorumOnlyIfItsTerminalsAreColocated(Workload workload, String hosts) {
    assertThat(hosts(PeerSystem.KVORUM, false, workload)).isEqualTo(hosts);
    assertThat(hosts(PeerSystem.KVORUM, true, workload)).isEqualTo(hosts);
    assertThat(hosts(PeerSystem.POSTGRES, true, workload)).isEqualTo(hosts);
    assertThat(hosts(PeerSystem.POSTGRES, false, workload)).isEqualTo("client");
  }

  private static String hosts(PeerSystem system, boolean colocate, Workload workload) {
    Placement placement = new Placement(system, false, colocate);
    return placement.usesClient(workload)
        ? "client"
        : String.join(" ", placement.replicas(workload, HOSTS.get(0), HOSTS.subList(1, 3)));
  }

  /* Each terminal makes at least one call, so three busy hosts have one of three terminals each. */
  @Test
  @Tag("slow")
  void colocatedTerminalsRunOnTheHostsOfRealServersAndShareTheirTables(@TempDir Path folder)
      throws Exception {
    assumeThat(Path.of("/usr/lib/postgresql")).isDirectory();
    CompareCommand command = new CompareCommand();
    new CommandLine(command)
        .parseArgs(
            "--colocate",
            "--workloads=tpcc,tpcc-client,tatp,cold-update",
            "--warehouses=1",
            "--rows=1",
            "--keys=1000");
    Path logs = Files.createDirectory(folder.resolve("logs"));

    try (DelayProgram program = new DelayProgram();
        RunningSystem postgres = command.start(PeerSystem.POSTGRES, program, folder, logs)) {
      assertThat(busyHosts(postgres, Workload.TPCC_SPREAD, 3)).isEqualTo("leader second third");
      assertThat(busyHosts(postgres, Workload.TPCC_SPREAD, 2)).isEqualTo("leader second");
      assertThat(busyHosts(postgres, Workload.TPCC, 3)).isEqualTo("leader");
      assertThat(busyHosts(postgres, Workload.TPCC_FOLLOWERS, 2)).isEqualTo("second third");
      assertThat(busyHosts(postgres, Workload.TPCC_CLIENT, 3)).isEqualTo("client");
      round(postgres, Workload.TATP, 3);
      round(postgres, Workload.COLD_UPDATE, 1);

      TpccResult check = Objects.requireNonNull(postgres.checkTpcc(new Scale(1, 1)));
      assertThat(check.violations()).isEmpty();
    }
  }

  /** The hosts whose processes run transactions in a round. */
  private static String busyHosts(RunningSystem system, Workload workload, int terminals)
      throws Exception {
    round(system, Workload.TATP_GET, 1); // every process has now reported its counts
    List<Counts> before = system.countsByHost();
    round(system, workload, terminals);
    List<Counts> after = system.countsByHost();
    return String.join(
        " ",
        IntStream.range(0, HOSTS.size())
            .filter(host ->
                after.get(host).of(Kind.values()).runs()
                    > before.get(host).of(Kind.values()).runs())
            .mapToObj(HOSTS::get)
            .toList());
  }

  private static void round(RunningSystem system, Workload workload, int terminals)
      throws Exception {
    assertThat(system.round(LoadCase.closed(workload, terminals), 0.2).result().firstError())
        .isNull();
  }
}
