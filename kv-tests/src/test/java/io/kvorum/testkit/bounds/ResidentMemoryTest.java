// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.bounds;

import static io.kvorum.testkit.bounds.ResidentMemoryChild.BUDGET;
import static io.kvorum.testkit.bounds.ResidentMemoryChild.MEAN_ROW_BYTES;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.kvorum.testkit.process.Hosts;
import io.kvorum.testkit.process.ProcessCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Three processes hold ten times as much data as their block caches, and the threads of a pool take
 * turns at reading much of it. Each heap is resident from the start, so all growth is beside it.
 */
@Tag("slow")
final class ResidentMemoryTest {
  private static final double MOST_BUDGETS = 1.25;
  private static final int FIRST_ROWS = 200;
  private static final int ROUNDS = 20;
  private static final int FEW_ROUNDS = 3;
  private static final Duration LIMIT = Duration.ofMinutes(10);

  @TempDir Path folder;
  private long baseline;
  private double grown;
  private int rows;
  private int cachedRows;
  private int rounds;
  private int notes;

  @BeforeAll
  static void needsArenasOfGlibc() throws IOException {
    Path maps = Path.of("/proc/self/maps");
    assumeTrue(Files.exists(maps) && Files.readString(maps).contains("/libc.so.6"), "needs glibc");
    assumeTrue(System.getenv("MALLOC_ARENA_MAX") == null, "needs the default arenas");
  }

  @Test
  void nodesStayWithinTheirBudgetThroughAKillAndANewReplica() {
    try (ProcessCluster cluster = start(true)) {
      fill(cluster);
      runRounds(cluster, List.of("n1"), ROUNDS);
      runRounds(cluster, cluster.others("n1"), FEW_ROUNDS);

      String killed = cluster.awaitLeader();
      CompletableFuture<?> load =
          CompletableFuture.runAsync(
              () -> runRounds(cluster, cluster.others(killed), 1),
              task -> new Thread(task).start());
      cluster.kill(killed);
      load.join();
      cluster.restart(killed);
      cluster.join("n4");
      cluster.awaitEveryLog();
      runRounds(cluster, List.of(killed, "n4"), FEW_ROUNDS);

      assertThat(cluster.process("n4").ask("VERIFY", LIMIT)).isEqualTo(rows + " " + notes);
      var unused = cluster.awaitSameHash();
      measure(cluster, cluster.ids());
      assertThat(grown).isLessThanOrEqualTo(MOST_BUDGETS);
    }
  }

  /** The control. It also shows that a JVM without the command for a trim still works. */
  @Test
  void withoutATrimTheyOutgrowIt() {
    try (ProcessCluster cluster = start(false)) {
      fill(cluster);
      runRounds(cluster, List.of("n1"), ROUNDS);
      assertThat(grown).isGreaterThan(MOST_BUDGETS);
    }
  }

  private ProcessCluster start(boolean trims) {
    List<String> options =
        List.of(
            "-Xms256m", "-XX:+AlwaysPreTouch", "-D" + ResidentMemoryChild.NO_TRIM + "=" + !trims);
    return ProcessCluster.start(
        folder,
        new WithOptions(Hosts.loopback(4), options),
        3,
        ResidentMemoryChild.class.getName(),
        List.of("sync=NOWAL", "election=2000-4000"));
  }

  /* The baseline has the classes, code and threads of each kind of call, and hardly any data. */
  private void fill(ProcessCluster cluster) {
    String leader = cluster.awaitLeader();
    var first = cluster.process(leader).ask("FILL 0 " + FIRST_ROWS, LIMIT);
    rows = Integer.parseInt(first);
    cachedRows = FIRST_ROWS;
    runRounds(cluster, cluster.ids(), FEW_ROUNDS);
    baseline =
        cluster.ids().stream()
            .mapToLong(id -> cluster.process(id).mostMemoryBytes())
            .min()
            .orElseThrow();
    grown = 0;

    cachedRows = Integer.parseInt(cluster.process(leader).ask("CACHE", LIMIT)) / MEAN_ROW_BYTES;
    String all = "FILL " + FIRST_ROWS + " " + 10 * cachedRows;
    rows = Integer.parseInt(cluster.process(leader).ask(all, LIMIT));
    measure(cluster, cluster.ids());
  }

  private void runRounds(ProcessCluster cluster, List<String> ids, int count) {
    for (String id : ids) {
      for (int i = 0; i < count; i++) {
        String round = "ROUND " + rounds++ + " " + rows + " " + cachedRows;
        notes += Integer.parseInt(cluster.process(id).ask(round, LIMIT));
      }
    }
    measure(cluster, ids);
  }

  private void measure(ProcessCluster cluster, List<String> ids) {
    for (String id : baseline == 0 ? List.<String>of() : ids) {
      double budgets = (cluster.process(id).mostMemoryBytes() - baseline) / (double) BUDGET;
      grown = Math.max(grown, budgets);
      System.out.printf(
          Locale.ROOT,
          "%d rows, %d rounds: %s has grown from %d MiB by at most %.2f budgets%n",
          rows,
          rounds,
          id,
          baseline >> 20,
          budgets);
    }
  }

  private record WithOptions(Hosts hosts, List<String> options) implements Hosts {
    @Override
    public SortedMap<String, String> addresses() {
      return hosts.addresses();
    }

    @Override
    public List<String> commandPrefix(String id) {
      return hosts.commandPrefix(id);
    }

    @Override
    public List<String> jvmOptions(String id) {
      return options;
    }

    @Override
    public void close() {
      hosts.close();
    }
  }
}
