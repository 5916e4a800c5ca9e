// SPDX-License-Identifier: Apache-2.0
package io.kvorum.guide;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.Mutation;
import io.kvorum.raft.ReplicaHash;
import io.kvorum.testkit.history.BasicKv;
import io.kvorum.testkit.process.JavaCommand;
import io.kvorum.testkit.process.ProcessCluster;
import io.kvorum.testkit.process.RelayedHosts;
import io.kvorum.testkit.process.ReplicaProcess;
import io.kvorum.testkit.process.ReplicaProcessException;
import io.kvorum.testkit.process.ReplicaProgram;
import io.kvorum.testkit.process.ReplicaSpec;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The examples of replicas in processes of their own. */
@Timeout(400)
@Tag("slow")
class ProcessExamplesTest {

  @TempDir Path folder;

  @Test
  void aProgramOfOnesOwn() {
    String main = CountingReplica.class.getName();
    String dir = folder.resolve("data").toString();
    List<String> answers = new ArrayList<>();
    // javadoc: ReplicaProcess
    List<String> options = List.of("-Xmx128m", "-XX:TieredStopAtLevel=1");
    ReplicaSpec spec = new ReplicaSpec("n1", folder, options, main, List.of(dir));
    try (ReplicaProcess process = ReplicaProcess.start(spec)) {
      process.awaitReady();
      answers.add(ask(process, "COUNT user/")); // see ReplicaConversation
      process.kill(); // kill -9
      answers.add(ask(process, "COUNT user/"));
    }
    // javadoc ends
    assertThat(answers).hasSize(2).startsWith("0");
    assertThat(answers.get(1)).isIn("UnavailableException", ""); // whether its end was seen yet
  }

  private static String ask(ReplicaProcess process, String question) {
    // javadoc: ReplicaProcessException
    try {
      return process.ask(question, Duration.ofSeconds(20));
    } catch (ReplicaProcessException e) {
      return e.kind(); // UnavailableException, say; empty: it did not answer
    }
    // javadoc ends
  }

  @Test
  void aCommand() {
    String main = CountingReplica.class.getName();
    // javadoc: JavaCommand
    List<String> options = List.of("-Xmx64m");
    List<String> command = JavaCommand.of(folder, options, main, List.of("argument"));
    ProcessBuilder builder = new ProcessBuilder(command); // the class path is that of this JVM
    // javadoc ends
    assertThat(builder.command()).contains("-Xmx64m", main, "argument");
  }

  @Test
  void aGroupWithFaults() {
    List<String> settings = List.of("election=1000-2000");
    List<ReplicaHash> hashes = new ArrayList<>();
    // javadoc: RelayedHosts
    String program = ReplicaProgram.class.getName();
    RelayedHosts hosts = RelayedHosts.create(folder, 3);
    try (ProcessCluster cluster = ProcessCluster.start(folder, hosts, 3, program, settings)) {
      cluster.awaitEveryLog();
      hosts.slow("n1", 5); // ms in each direction
      aLeaderDies(cluster);
      hosts.isolate("n1"); // both ways; cut() holds back what goes one way
      hosts.heal();
      hashes.add(cluster.awaitSameHash());
    }
    // javadoc ends
    assertThat(hashes).hasSize(1);
  }

  private static void aLeaderDies(ProcessCluster cluster) {
    // javadoc: ProcessCluster
    String leader = cluster.awaitLeader(); // of ProcessCluster.start(folder, 3)
    cluster.kill(leader);
    String next = cluster.awaitLeaderAmong(cluster.others(leader));
    BasicKv kv = cluster.kv(next, Duration.ofSeconds(20)); // until cluster.restart(leader)
    // javadoc ends
    assertThat(kv.write(List.of(Mutation.put(new byte[1], new byte[1])))).isNotNull();
    cluster.restart(leader);
  }
}
