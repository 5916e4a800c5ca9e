// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.process;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import io.kvorum.api.KeyRange;
import io.kvorum.api.Mutation;
import io.kvorum.api.ReadOptions;
import io.kvorum.fsm.interpret.FeatureLevel;
import io.kvorum.testkit.FreePorts;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Replicas of a released version and of this one in one group. The property {@code kvorum.released}
 * names a folder that has the jars of each release in a folder of its own.
 */
@Timeout(1200)
@Tag("slow")
final class RollingUpgradeTest {

  private static final String RELEASED = System.getProperty("kvorum.released", "");

  private static final Duration PATIENCE = Duration.ofSeconds(60);
  private static final List<String> IDS = List.of("n1", "n2", "n3");
  private static final byte[] LARGE = new byte[1 << 20];

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path folder;

  private String release = "";
  private String group = "";
  private final Map<String, ReplicaProcess> replicas = new TreeMap<>();
  private final List<byte[]> written = new ArrayList<>();

  @BeforeEach
  void choosePorts() throws IOException {
    List<Integer> ports = FreePorts.choose(IDS.size());
    group =
        IDS.stream()
            .map(id -> id + "=127.0.0.1:" + ports.get(IDS.indexOf(id)))
            .collect(Collectors.joining(","));
  }

  @AfterEach
  void close() {
    replicas.values().forEach(ReplicaProcess::kill);
  }

  private void begin(String id, boolean older) {
    List<String> own = List.of(id, group, folder.resolve(id).toString());
    List<String> arguments = new ArrayList<>();
    if (older) {
      arguments.add(Path.of(RELEASED, release).toAbsolutePath().toString());
      arguments.add(UpgradedReplica.class.getName());
    }
    arguments.addAll(own);
    Class<?> main = older ? OlderRelease.class : UpgradedReplica.class;
    List<String> jvm = List.of("-Xmx256m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1");
    replicas.put(
        id, ReplicaProcess.start(new ReplicaSpec(id, folder, jvm, main.getName(), arguments)));
  }

  private ReplicaProcess start(String id, boolean older) {
    begin(id, older);
    ReplicaProcess replica = replica(id);
    replica.awaitReady();
    return replica;
  }

  private ReplicaProcess replica(String id) {
    return replicas.getOrDefault(id, replicas.values().iterator().next());
  }

  private void write(String at, byte[] value) {
    byte[] key = ("k" + written.size()).getBytes(UTF_8);
    var unused = new ProcessKv(replica(at), PATIENCE).write(List.of(Mutation.put(key, value)));
    written.add(key);
  }

  /* All replicas that run write, whoever leads. */
  private void lead(String id) {
    replica(id).transferLeadership(id, PATIENCE);
    replicas.keySet().forEach(at -> write(at, at.getBytes(UTF_8)));
  }

  /* A replica is away until the log of the leader does not reach it any more. */
  private void returnByCheckpoint(String away, boolean older, String leader) {
    long has = replica(away).status().applied().index();
    replica(away).close();
    replicas.remove(away);
    lead(leader);
    for (int i = 0; i < 8; i++) {
      write(leader, LARGE);
    }
    await()
        .atMost(PATIENCE)
        .until(
            () -> {
              String unused = replica(leader).ask("CHECKPOINT", PATIENCE);
              return Long.parseLong(replica(leader).ask("FIRST-INDEX", PATIENCE)) > has + 1;
            });
    ReplicaProcess back = start(away, older);
    await().atMost(PATIENCE).until(() -> back.status().applied().index() > has + 8);
    lead(leader);
  }

  private void checkAll() {
    await()
        .atMost(PATIENCE)
        .until(() -> replicas.values().stream().map(ReplicaProcess::hash).distinct().count() == 1);
    ProcessKv kv = new ProcessKv(replica("n2"), PATIENCE);
    written.forEach(key -> assertThat(kv.get(key, ReadOptions.linearizable())).isNotNull());
  }

  private int level(String id) {
    return Integer.parseInt(replica(id).ask("LEVEL", PATIENCE));
  }

  @ParameterizedTest
  @CsvSource({"0.1.0, 1, format", "0.2.0, 2, too old for its group"})
  void aGroupIsUpgradedReplicaByReplicaWhileItIsWrittenTo(String from, int level, String refusal) {
    assumeFalse(RELEASED.isEmpty(), "-Dkvorum.released names no folder with released jars");
    assertThat(Path.of(RELEASED, from)).isDirectoryContaining("glob:**kv-raft*.jar");
    release = from;
    IDS.forEach(id -> begin(id, true));
    replicas.values().forEach(ReplicaProcess::awaitReady);
    write("n1", LARGE);
    replica("n1").close();
    start("n1", false);
    lead("n1"); // the new one leads, and its followers are old
    assertThat(replica("n1").ask("COUNT", PATIENCE)).isEqualTo("true 3");
    lead("n2"); // the other way round
    assertThat(replica("n1").ask("COUNT", PATIENCE)).isEqualTo("true 6");
    checkAll();
    returnByCheckpoint("n3", true, "n1");
    returnByCheckpoint("n1", false, "n2");
    checkAll();
    await().atMost(PATIENCE).untilAsserted(() -> assertThat(level("n1")).isEqualTo(level));

    for (String id : List.of("n2", "n3")) {
      replica(id).close();
      start(id, false);
      write("n1", LARGE);
    }
    await().atMost(PATIENCE).until(() -> level("n3") == FeatureLevel.NEWEST);
    lead("n3");
    assertThat(replica("n3").ask("COUNT", PATIENCE)).isEqualTo("true 9");
    checkAll();
    replica("n3").close();
    assertThatThrownBy(() -> start("n3", true))
        .as("there is no way back")
        .isInstanceOf(ReplicaProcessException.class)
        .hasMessageContaining(refusal);
  }

  private long lock(String id, String call) {
    return Long.parseLong(replica(id).ask("LOCK " + call, PATIENCE));
  }

  /* The lock goes to a process that waits, and not before its holder has released it. */
  private long handOver(String from, String to, long token) {
    assertThat(lock(to, "claim")).isZero();
    ProcessKv kv = new ProcessKv(replica(to), PATIENCE);
    KeyRange queue = KeyRange.prefix("kvorum.lock/queue/".getBytes(UTF_8));
    await().atMost(PATIENCE).until(() -> !kv.scan(queue, 1, ReadOptions.linearizable()).isEmpty());
    assertThat(lock(to, "look")).isZero();
    assertThat(lock(from, "look")).isEqualTo(token);
    assertThat(lock(from, "release")).isZero();
    return await().atMost(PATIENCE).until(() -> lock(to, "look"), next -> next > token);
  }

  @Test
  void aLockHasOneHolderAndRisingTokensThroughAnUpgrade() {
    assumeFalse(RELEASED.isEmpty(), "-Dkvorum.released names no folder with released jars");
    release = "0.2.0";
    IDS.forEach(id -> begin(id, true));
    replicas.values().forEach(ReplicaProcess::awaitReady);
    await().atMost(PATIENCE).until(() -> level("n2") == 2);
    long unused = lock("n2", "claim");
    long token = await().atMost(PATIENCE).until(() -> lock("n2", "look"), held -> held > 0);
    replica("n1").close();
    start("n1", false);
    token = handOver("n2", "n1", token); // from an old holder to a new one
    token = handOver("n1", "n3", token); // and back
    token = handOver("n3", "n1", token);

    for (String id : List.of("n2", "n3")) {
      replica(id).close();
      start(id, false);
    }
    await().atMost(PATIENCE).until(() -> level("n2") == FeatureLevel.NEWEST);
    token = handOver("n1", "n2", token); // it was taken in a transaction, and the log has it now
    assertThat(handOver("n2", "n3", token)).isGreaterThan(token);
  }
}
