// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.bounds;

import static io.kvorum.testkit.bounds.ResidentMemoryChild.BUDGET;
import static io.kvorum.testkit.bounds.ResidentMemoryChild.KINDS;
import static io.kvorum.testkit.bounds.ResidentMemoryChild.MEAN_ROW_BYTES;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.kvorum.testkit.bounds.ResidentMemoryChild.Limits;
import io.kvorum.testkit.process.Hosts;
import io.kvorum.testkit.process.ProcessCluster;
import io.kvorum.testkit.process.ReplicaProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SortedMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Processes hold more data than their block caches, and the threads of a pool take turns at reading
 * much of it. Each heap is resident from the start, so all growth is off the heap.
 */
@Tag("slow")
final class ResidentMemoryTest {
  private static final double MOST_BUDGETS = 1.25;
  private static final int FIRST_ROWS = 200;
  private static final int ROUNDS = 20;
  private static final int FEW_ROUNDS = 3;
  private static final int TURNS = 8;
  private static final String ONE_ARENA = "MALLOC_ARENA_MAX=1";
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
      var _ = cluster.awaitSameHash();
      measure(cluster, cluster.ids());
      assertThat(grown).isLessThanOrEqualTo(MOST_BUDGETS);
    }
  }

  /** The control. */
  @Test
  void withoutATrimTheyOutgrowIt() {
    try (ProcessCluster cluster = start(false)) {
      fill(cluster);
      runRounds(cluster, List.of("n1"), ROUNDS);
      assertThat(grown).isGreaterThan(MOST_BUDGETS);
    }
  }

  /** The worst load known: one thread after the other refills the cache with gets. */
  @ParameterizedTest
  @CsvSource({ONE_ARENA + ", 1.25", "'', 2"})
  void atTheDefaultBudgetANodeFitsTheContainerOfTheManual(String allocator, double budgets) {
    try (ProcessCluster cluster = start(1, 256, allocator, limits(Limits.DEFAULT))) {
      ReplicaProcess node = cluster.process(cluster.awaitLeader());
      cachedRows = Integer.parseInt(node.ask("CACHE", LIMIT)) / MEAN_ROW_BYTES;
      rows = Integer.parseInt(node.ask("FILL 0 " + 2 * cachedRows, LIMIT));
      for (int turn = 0; turn < TURNS; turn++) {
        var _ = node.ask("ROUND " + turn * KINDS + " " + rows + " " + cachedRows, LIMIT);
      }
      assertThat(peakMib(node, allocator)).isLessThanOrEqualTo(256 + (long) (budgets * 1024) + 256);
    }
  }

  /* With both compilers, as in a service: C2 needs memory of its own. */
  @Test
  void theDefaultsFitAContainerOfHalfAGib() throws IOException {
    String options = "-XX:TieredStopAtLevel=4 " + limits(Limits.NONE);
    try (Containers containers = new Containers(512 << 20, 3);
        ProcessCluster cluster = start(3, 128, containers::prefix, options)) {
      fill(cluster);
      runRounds(cluster, cluster.ids(), FEW_ROUNDS);
      for (String id : cluster.ids()) {
        ReplicaProcess node = cluster.process(id);
        assertThat(node.ask("LARGE " + (1 << 20) + " 4", LIMIT)).isEqualTo("written");
        assertThat(node.ask("LARGE " + (1 << 20) + " 5", LIMIT)).isEqualTo("refused");
        assertThat(node.ask("LARGE " + ((1 << 20) + 1) + " 1", LIMIT)).isEqualTo("refused");
      }
      for (String id : cluster.ids()) {
        assertThat(cluster.process(id).ask("VERIFY", LIMIT)).isEqualTo(rows + " " + notes);
        assertThat(peakMib(cluster.process(id), "")).isLessThanOrEqualTo(512);
      }
    }
  }

  private static String limits(Limits limits) {
    return "-D" + ResidentMemoryChild.LIMITS + "=" + limits;
  }

  private static long peakMib(ReplicaProcess node, String allocator) {
    long peak = node.mostMemoryBytes() >> 20;
    System.out.printf(Locale.ROOT, "%s had at most %d MiB with '%s'%n", node.id(), peak, allocator);
    assertThat(peak).isPositive();
    return peak;
  }

  private ProcessCluster start(boolean trims) {
    return start(3, 256, "", "-D" + ResidentMemoryChild.NO_TRIM + "=" + !trims);
  }

  private ProcessCluster start(int replicas, int heapMib, String allocator, String more) {
    List<String> prefix = allocator.isEmpty() ? List.of() : List.of("env", allocator);
    return start(replicas, heapMib, _ -> prefix, more);
  }

  /* _JAVA_OPTIONS overrides the options that ProcessCluster gives. */
  private ProcessCluster start(
      int replicas, int heapMib, Function<String, List<String>> prefix, String more) {
    String options = "-Xms" + heapMib + "m -Xmx" + heapMib + "m -XX:+AlwaysPreTouch " + more;
    return ProcessCluster.start(
        folder,
        new WithPrefix(Hosts.loopback(4), prefix, options),
        replicas,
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

  /** A memory cgroup for each replica, within the test's own. */
  private static final class Containers implements AutoCloseable {
    private final Map<String, Path> groups = new HashMap<>();

    Containers(long bytes, int count) throws IOException {
      String own =
          Files.readAllLines(Path.of("/proc/self/cgroup")).stream()
              .filter(line -> line.contains(":memory:"))
              .map(line -> line.split(":", 3)[2])
              .findFirst()
              .orElse("/none");
      Path parent = Path.of("/sys/fs/cgroup/memory" + own);
      assumeTrue(Files.isWritable(parent), "needs a memory controller of cgroup v1, and root");
      for (int i = 1; i <= count; i++) {
        Path group = Files.createDirectory(parent.resolve("kvorum-" + UUID.randomUUID()));
        groups.put("n" + i, group);
        Files.writeString(group.resolve("memory.limit_in_bytes"), "" + bytes);
      }
    }

    List<String> prefix(String id) {
      String members = groups.get(id) + "/cgroup.procs";
      return List.of("sh", "-c", "echo $$ >\"$0\" && exec \"$@\"", members);
    }

    @Override
    public void close() throws IOException {
      for (Path group : groups.values()) {
        Files.delete(group);
      }
    }
  }

  private record WithPrefix(Hosts hosts, Function<String, List<String>> prefix, String options)
      implements Hosts {
    @Override
    public SortedMap<String, String> addresses() {
      return hosts.addresses();
    }

    @Override
    public List<String> commandPrefix(String id) {
      return Stream.concat(prefix.apply(id).stream(), Stream.of("env", "_JAVA_OPTIONS=" + options))
          .toList();
    }

    @Override
    public List<String> jvmOptions(String id) {
      return hosts.jvmOptions(id);
    }

    @Override
    public void close() {
      hosts.close();
    }
  }
}
