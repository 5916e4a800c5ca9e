// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.errors;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.ReplicatedKv;
import io.kvorum.raft.KvorumClient;
import io.kvorum.testkit.FreePorts;
import io.kvorum.testkit.LocalCluster;
import io.kvorum.testkit.Seeds;
import io.kvorum.testkit.StableLeader;
import io.kvorum.testkit.process.JavaCommand;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.FutureTask;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.DisabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** After an Error on any thread, a node goes on or stops with the true reason. */
@Tag("slow")
@Timeout(1_800)
final class ErrorsTest {

  private static final byte[] KEY = {'k'};

  @Test
  @DisabledIfSystemProperty(
      named = "kvorum.effort",
      matches = "\\d\\d+",
      disabledReason = "it takes minutes, and the effort does not change it")
  void aHundredPassingShortagesOfMemoryLeaveNoNodeLiveAndStuck(@TempDir Path dir) throws Exception {
    strike(dir, StruckCluster.class, 100, List.of());
  }

  @Test
  @Timeout(3_600) // at the tenfold effort, 440 rounds take about three seconds each
  void anErrorIsInjectedIntoEachKindOfCallAndThread(@TempDir Path dir) throws Exception {
    int rounds = 2 * StruckCluster.VICTIMS.size() * Integer.getInteger("kvorum.effort", 1);
    strike(dir, Injector.class, rounds, List.of(Long.toString(Seeds.of(ErrorsTest.class))));
  }

  /** With one processor, all three nodes need the network thread that then waits for the lock. */
  @Test
  void aLockThatAnErrorHasLeftLockedLeavesNoNodeLiveAndStuck(@TempDir Path dir) throws Exception {
    String seed = Long.toString(Seeds.of(ErrorsTest.class));
    String victim = "SegmentedRaftLogWorker" + Injector.UNLOCKS;
    strike(dir, Injector.class, 1, List.of(seed, victim), "-XX:ActiveProcessorCount=1");
  }

  @Test
  void anInterruptedAppendOfTheLeaderLeavesTheReplicasEqual(@TempDir Path dir) throws Exception {
    String seed = Long.toString(Seeds.of(ErrorsTest.class));
    strike(dir, Injector.class, 20, List.of(seed, "caller-put" + Injector.APPENDS));
  }

  @Test
  void aFollowerWhoseAppendIsInterruptedStops(@TempDir Path dir) throws Exception {
    String seed = Long.toString(Seeds.of(ErrorsTest.class));
    strike(dir, Injector.class, 6, List.of(seed, Injector.HEARS));
  }

  /** Netty's native transport leaves the port open and deaf, and the JDK's transport closes it. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aNodeWhosePortAcceptsNothingMoreStops(boolean noNative, @TempDir Path dir) throws Exception {
    String seed = Long.toString(Seeds.of(ErrorsTest.class));
    String transport = "-Dorg.apache.ratis.thirdparty.io.netty.transport.noNative=" + noNative;
    strike(dir, Injector.class, 1, List.of(seed, Injector.ACCEPTS), transport);
  }

  private static void strike(
      Path dir, Class<?> main, int rounds, List<String> further, String... more) throws Exception {
    Path journal = Files.createFile(dir.resolve("rounds"));
    Path output = dir.resolve("output");
    String ports =
        FreePorts.choose(3).stream().map(String::valueOf).collect(Collectors.joining(","));
    List<String> arguments =
        new ArrayList<>(List.of(dir.toString(), ports, Integer.toString(rounds)));
    arguments.addAll(further);
    List<String> options = new ArrayList<>(List.of(more));
    options.addAll(
        List.of(
            "-Xmx64m",
            "-XX:MaxDirectMemorySize=1g",
            "-XX:+UseSerialGC",
            "-XX:-UseTLAB", // with these three the heap is full after few collections
            "-XX:SurvivorRatio=100",
            "-XX:MarkSweepDeadRatio=0",
            "-XX:TieredStopAtLevel=1"));
    int status;
    do {
      Process child =
          new ProcessBuilder(JavaCommand.of(dir, options, main.getName(), arguments))
              .redirectErrorStream(true)
              .redirectOutput(output.toFile())
              .start();
      try {
        status = child.waitFor();
      } finally {
        child.destroyForcibly();
      }
    } while (status == StruckCluster.RESTART);
    System.out.println(Files.readString(journal) + (status == 0 ? "" : Files.readString(output)));
    assertThat(status).as("the status of the child, whose output is above").isZero();
    assertThat(Files.readAllLines(journal)).hasSize(rounds);
  }

  @Test
  void aCallersStackOverflowLeavesEveryNodeRunning(@TempDir Path dir) throws Exception {
    try (LocalCluster cluster = LocalCluster.start(dir, 3, StableLeader::patient);
        KvorumClient client = KvorumClient.builder().seeds(cluster.address("n1")).start()) {
      List<ReplicatedKv> stores =
          List.of(cluster.awaitLeader().kv(), cluster.awaitFollower().kv(), client.kv());
      for (ReplicatedKv kv : stores) {
        overflow(() -> descend(() -> kv.put(KEY, KEY)));
        overflow(() -> descend(() -> kv.get(KEY)));
        overflow(() ->
            descend(() ->
                kv.transact(tx -> {
                  tx.put(KEY, Objects.requireNonNull(tx.get(KEY)));
                  return true;
                })));
        overflow(() -> kv.transact(tx -> descend(() -> tx.get(KEY))));
      }
      for (ReplicatedKv kv : stores) {
        kv.delete(KEY);
        assertThat(kv.get(KEY)).isNull();
      }
      assertThat(cluster.running()).allMatch(node -> node.live().isYes());
    }
  }

  private static void overflow(Runnable request) {
    FutureTask<Boolean> task = new FutureTask<>(request, true);
    new Thread(null, task, "request", 256 * 1024).start();
    assertThatThrownBy(task::get).hasRootCauseInstanceOf(StackOverflowError.class);
  }

  private static int descend(Runnable call) {
    return descend(call, 0);
  }

  @SuppressWarnings("InfiniteRecursion")
  private static int descend(Runnable call, int depth) {
    if (depth % 32 == 0) {
      call.run();
    }
    return descend(call, depth + 1) + 1;
  }
}
