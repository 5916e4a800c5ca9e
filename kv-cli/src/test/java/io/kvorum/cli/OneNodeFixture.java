// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.ReplicatedKv;
import io.kvorum.testkit.LocalCluster;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** One node that all tests of a class share and run commands against. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@SuppressWarnings("NullAway.Init")
public abstract class OneNodeFixture {

  protected ReplicatedKv kv;
  protected String address;
  private LocalCluster cluster;

  @BeforeAll
  protected void start(@TempDir Path dir) {
    cluster = LocalCluster.start(dir, 1, node -> node.requestTimeout(Duration.ofMinutes(1)));
    kv = cluster.awaitKv();
    address = cluster.address(cluster.awaitLeader().id());
  }

  @AfterAll
  protected void stop() {
    cluster.close();
  }

  Run run(String line) {
    return Run.of((line + " --at=" + address).split(" ", -1));
  }

  /** Runs a command, and asserts its exit code. */
  Run run(int code, String line) {
    Run run = run(line);
    assertThat(run.code()).as("%s: %s", line, run).isEqualTo(code);
    return run;
  }

  /** As {@link #run(int, String)}, and returns all output. */
  protected String output(int code, String line) {
    Run run = run(code, line);
    return run.out() + run.err();
  }
}
