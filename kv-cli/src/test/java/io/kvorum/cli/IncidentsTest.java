// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.lock.Lease;
import io.kvorum.raft.KvorumClient;
import io.kvorum.s3.S3Server;
import io.kvorum.testkit.powerloss.SlowDiskHosts;
import io.kvorum.testkit.process.Hosts;
import io.kvorum.testkit.process.ProcessCluster;
import io.kvorum.testkit.process.ReplicaProcess;
import io.kvorum.testkit.process.ReplicaProgram;
import io.kvorum.testkit.process.ReplicaSpec;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** On three processes, {@code kv status} at any node names the cause of five usual incidents. */
@Tag("slow")
@Timeout(900)
final class IncidentsTest {

  private static final Duration PATIENCE = Duration.ofMinutes(2);

  /** The promise of the manual. */
  private static final Duration MINUTE = Duration.ofMinutes(1);

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path root;

  private final Map<String, ReplicaProcess> running = new TreeMap<>();
  private final Map<String, String> addresses = new TreeMap<>();

  @AfterEach
  void stopAll() {
    running.values().forEach(ReplicaProcess::kill);
  }

  @Test
  void statusNamesEachCause() throws Exception {
    SlowDiskHosts.unavailable().ifPresent(Assumptions::abort);
    try (S3Server bucket = S3Server.start(Files.createDirectory(root.resolve("bucket")));
        SlowDiskHosts hosts = SlowDiskHosts.create(root, Hosts.loopback(3))) {
      addresses.putAll(hosts.addresses());
      addresses.keySet().forEach(id -> start(id, hosts, bucket));
      running.values().forEach(ReplicaProcess::awaitReady);
      await()
          .atMost(PATIENCE)
          .pollInterval(Duration.ofSeconds(1))
          .untilAsserted(() ->
              assertThat(status("n1"))
                  .startsWith("problems: none")
                  .containsPattern("backup_keeper: n\\d\\R.*\\Rbackup_full_age: \\d"));

      try (KvorumClient client =
          KvorumClient.builder().seeds(seeds()).requestTimeout(PATIENCE).start()) {
        slowDiskAtTheLeader(client.kv(), hosts);
        hotKey(client.kv());
        growingMap(client.kv());
        stuckLock(client.kv());
        bucket.close();
        assertNamed(
            "Backups fail on n\\d.*s3://.*the newest full backup \\d",
            1,
            () -> put(client.kv(), "one", 1));
      }

      Instant killed = Instant.now();
      node("n3").kill();
      start("n3", hosts, bucket).awaitReady();
      Instant asked = Instant.now();
      Duration age = Duration.parse(node("n3").ask("AGE", PATIENCE));
      assertThat(asked.minus(age)).as("the age goes on after a restart").isBefore(killed);
    }
  }

  @Test
  void statusNamesTheGainOfTheOtherSyncModesAsNoProblem() throws Exception {
    SlowDiskHosts.unavailable().ifPresent(Assumptions::abort);
    SlowDiskHosts hosts = SlowDiskHosts.create(root, Hosts.loopback(2));
    try (ProcessCluster cluster =
        ProcessCluster.start(root, hosts, 2, ReplicaProgram.class.getName(), List.of())) {
      addresses.putAll(hosts.addresses());
      String _ = cluster.awaitLeader();
      addresses.keySet().forEach(id -> hosts.slow(id, 30));
      try (KvorumClient client =
          KvorumClient.builder().seeds(seeds()).requestTimeout(PATIENCE).start()) {
        for (String address : addresses.values()) {
          await().atMost(PATIENCE).untilAsserted(() -> assertAdvice(client.kv(), address));
        }
      }
    }
  }

  private static void assertAdvice(ReplicatedKv kv, String address) {
    for (int i = 0; i < 10; i++) {
      put(kv, "one", 1);
    }
    Run status = Run.of("status", "--at", address);
    assertThat(status.code()).isZero();
    assertThat(status.out())
        .containsPattern(
            "^problems: none\\Radvice: A write takes .* ms on n\\d, .* nosync and nowal");
  }

  private void slowDiskAtTheLeader(ReplicatedKv kv, SlowDiskHosts hosts) {
    String leader = node("n1").status().leader().orElseThrow();
    hosts.slow(leader, 300);
    assertNamed(
        "The disk of " + leader + " is slow: .* It is a leader", 1, () -> put(kv, "one", 1));
    hosts.heal();
    assertThat(root.resolve(leader + ".err")).content().contains("the disk is slow");
  }

  private void hotKey(ReplicatedKv kv) {
    byte[] key = "stock/7".getBytes(UTF_8);
    assertNamed(
        "The key \"stock/7\" is hot",
        8,
        () ->
            kv.transact(tx -> {
              byte[] before = tx.get(key);
              LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(50)); // calls another service
              tx.put(key, key);
              return before;
            }));
  }

  private void growingMap(ReplicatedKv kv) {
    AtomicLong next = new AtomicLong();
    assertNamed(
        "The prefix \"events/\" grows fast",
        2,
        () -> put(kv, "events/" + next.incrementAndGet(), 4_000));
    assertThat(Run.of("sizes", "--at", seeds()).out().lines().skip(1).findFirst().orElseThrow())
        .endsWith("events/*");
  }

  private void stuckLock(ReplicatedKv kv) {
    try (Lease lease = Lease.open(kv, PATIENCE)) {
      assertThat(lease.tryLock("import")).isNotNull();
      assertNamed(
          "The lock \"import\" is held by \".+, pid \\d+.*, since 20",
          2,
          () ->
              assertThatThrownBy(() -> lease.lock("import", Duration.ofSeconds(5)))
                  .hasMessageContaining(", pid " + ProcessHandle.current().pid()));
    }
  }

  private static void put(ReplicatedKv kv, String key, int bytes) {
    kv.put(key.getBytes(UTF_8), new byte[bytes]);
    LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(20));
  }

  /* The work goes on in so many threads until all nodes have named the cause. */
  private void assertNamed(String cause, int threads, Runnable work) {
    AtomicBoolean isOver = new AtomicBoolean();
    Runnable load =
        () -> {
          while (!isOver.get()) {
            work.run();
          }
        };
    List<CompletableFuture<Void>> loads =
        Stream.generate(() -> CompletableFuture.runAsync(load, task -> new Thread(task).start()))
            .limit(threads)
            .toList();
    Instant begun = Instant.now();
    try {
      for (String id : addresses.keySet()) {
        await()
            .atMost(MINUTE)
            .pollDelay(Duration.ZERO)
            .pollInterval(Duration.ofSeconds(2))
            .untilAsserted(() ->
                assertThat(status(id))
                    .containsPattern("^problems: \\d+\\R(problem.*\\R)*problem.\\d+: " + cause));
      }
      System.out.println("after " + Duration.between(begun, Instant.now()) + ": " + status("n1"));
    } finally {
      isOver.set(true);
    }
    loads.forEach(CompletableFuture::join);
  }

  private String status(String id) {
    return Run.of("status", "--at", Objects.requireNonNull(addresses.get(id))).out();
  }

  private ReplicaProcess node(String id) {
    return Objects.requireNonNull(running.get(id));
  }

  private String seeds() {
    return String.join(",", addresses.values());
  }

  private ReplicaProcess start(String id, Hosts hosts, S3Server bucket) {
    List<String> options = List.of("-Xmx256m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC");
    List<String> arguments =
        List.of(
            id,
            Objects.requireNonNull(addresses.get(id)),
            seeds(),
            "kvorum",
            root.resolve(id).toString(),
            "s3://" + S3Server.BUCKET + "/orders",
            bucket.endpoint());
    ReplicaProcess started =
        ReplicaProcess.start(
            new ReplicaSpec(
                id, hosts.commandPrefix(id), root, options, DrillNode.class.getName(), arguments));
    running.put(id, started);
    return started;
  }
}
