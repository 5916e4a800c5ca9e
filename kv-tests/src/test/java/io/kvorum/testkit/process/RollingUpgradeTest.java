// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.process;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.Commit;
import io.kvorum.api.KeyRange;
import io.kvorum.api.Mutation;
import io.kvorum.api.ReadOptions;
import io.kvorum.fsm.interpret.FeatureLevel;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.internal.net.tls.Dialling;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.raft.internal.tools.AdminClient;
import io.kvorum.testkit.FreePorts;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Replicas of a {@link Release} and of this version in one cluster. */
@Timeout(1200)
@Tag("slow")
final class RollingUpgradeTest {

  private static final Duration PATIENCE = Duration.ofSeconds(60);
  private static final List<String> IDS = List.of("n1", "n2", "n3");
  private static final byte[] LARGE = new byte[1 << 20];

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path folder;

  private Release release = new Release(Path.of(""));
  private List<String> settings = List.of(); // of replicas of this version
  private String group = "";
  private final Map<String, ReplicaProcess> replicas = new ConcurrentSkipListMap<>();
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
    List<String> own = new ArrayList<>(List.of(id, group, folder.resolve(id).toString()));
    own.addAll(older ? List.of() : settings);
    String program = UpgradedReplica.class.getName();
    String main = older ? OlderRelease.class.getName() : program;
    List<String> arguments = older ? release.arguments(program, own) : own;
    replicas.put(
        id, ReplicaProcess.start(new ReplicaSpec(id, folder, Release.JVM, main, arguments)));
  }

  private void startAll(String version) {
    release = Release.of(version);
    IDS.forEach(id -> begin(id, true));
    replicas.values().forEach(ReplicaProcess::awaitReady);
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
  @Tag("nightly")
  @CsvSource({
    "0.1.0, 1, format",
    "0.2.0, 2, too old for its group",
    "0.3.0, 3, too old for its group",
    "0.4.0, 3, too old for its group"
  })
  void aGroupOfALowerLevelIsUpgradedForGood(String from, int level, String refusal) {
    upgradeReplicaByReplica(from, level);
    assertThatThrownBy(() -> start("n3", true))
        .as("there is no way back")
        .isInstanceOf(ReplicaProcessException.class)
        .hasMessageContaining(refusal);
  }

  /* Ends with n3 closed. */
  private void upgradeReplicaByReplica(String from, int level) {
    startAll(from);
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
  }

  @ParameterizedTest
  @CsvSource({"0.3.0, 3", "0.4.0, 3", "0.5.0, 4", "0.9.0, 5"})
  void aClusterUnderLoadGoesBackHalfWayAndThenServesThePreviousTools(String version, int level)
      throws Exception {
    startGroups(version, level);
    try (Load load = new Load()) {
      goHalfWayAndBack(load, level);
      IDS.forEach(id -> load.replace(id, false));
      IDS.forEach(
          id ->
              await().atMost(PATIENCE).untilAsserted(() -> assertLevels(id, FeatureLevel.NEWEST)));
      load.check();
    }
    String at = group.replaceAll("n\\d=", "");
    assertThat(release.run(folder, OlderClient.class.getName(), at)).contains("kv-raft-" + version);
    String first = at.substring(0, at.indexOf(','));
    assertThat(kv("status", "--at", first))
        .contains("feature_level: " + FeatureLevel.NEWEST, "group.a: voters n1 n2");
    String unused = kv("put", "z-kv", "by kv", "--sharded", "--at", at);
    assertThat(kv("scan", "--prefix", "z-", "--sharded", "--at", at)).contains("z-client", "by kv");
    Path backups = folder.resolve("backups");
    String unusedToo = kv("backup", backups.toString(), "--sharded", "--at", first);
    KvNode.Builder restored = KvNode.builder().dataDir(folder.resolve("restored"));
    Commit unusedCommit = restored.requestTimeout(PATIENCE).restore(backups);
    try (KvNode node = restored.start()) {
      assertThat(node.groups().sharded().get("z-client".getBytes(UTF_8)))
          .isEqualTo("old".getBytes(UTF_8));
    }
  }

  @Test
  void aDiagnosisIsMadeBesideThePreviousRelease() {
    release = Release.of("0.4.0");
    IDS.forEach(id -> begin(id, !id.equals("n3")));
    replicas.values().forEach(ReplicaProcess::awaitReady);
    lead("n1");
    for (int i = 0; i < 30; i++) {
      write("n1", new byte[50_000]);
    }
    List<String> ofOld = List.of(group.substring("n1=".length(), group.indexOf(',')));
    try (AdminClient admin = new AdminClient(ofOld, PATIENCE, Dialling.PLAIN, Scheduler.SYSTEM)) {
      await()
          .atMost(PATIENCE)
          .untilAsserted(
              () ->
                  assertThat(String.join("\n", admin.diagnose().problems()))
                      .contains(
                          "The prefix \"k\" grows fast",
                          "n1 runs an older release",
                          "n2 runs an older release"));
      assertThat(admin.sizes(new byte[0], false))
          .singleElement()
          .matches(size -> size.keys() == written.size());
    }
  }

  private String kv(String... arguments) throws IOException, InterruptedException {
    return release.run(folder, "io.kvorum.cli.Kv", arguments);
  }

  @Test
  @Tag("nightly")
  void noGroupRisesWhileANodeOfTheLowerLevelIsLeft() {
    startGroups("0.2.0", 2);
    try (Load load = new Load()) {
      goHalfWayAndBack(load, 2);
    }
  }

  @Test
  void anUpgradedClusterGetsLocalReadsNodeByNode() {
    startGroups("0.6.0", 4);
    try (Load load = new Load()) {
      IDS.forEach(id -> load.replace(id, false));
      settings = List.of("local-reads");
      for (String id : IDS) {
        load.replace(id, false);
        await().atMost(PATIENCE).until(() -> load.readsWhatWasWritten(id));
        for (int i = 0; i < 50; i++) {
          IDS.forEach(load::readsWhatWasWritten);
        }
      }
      load.check();
    }
  }

  @Test
  @Tag("gate")
  void aHeldClusterGoesBackToThePreviousRelease() {
    upgradeUnderHoldAndGoBack("0.9.0", 5);
  }

  @ParameterizedTest
  @Tag("nightly")
  @CsvSource({"0.2.0, 2", "0.3.0, 3", "0.4.0, 3", "0.5.0, 4", "0.6.0, 4", "0.7.0, 5", "0.8.0, 5"})
  void aHeldClusterGoesBackToAnEarlierRelease(String version, int level) {
    upgradeUnderHoldAndGoBack(version, level);
  }

  /* The steps of docs/reference/upgrading.md. */
  private void upgradeUnderHoldAndGoBack(String version, int level) {
    startGroups(version, level);
    settings = List.of("" + level, "local-reads");
    try (Load load = new Load()) {
      IDS.forEach(id -> load.replace(id, false));
      load.check();
      IDS.forEach(id -> assertLevels(id, level));
      IDS.forEach(load::readsWhatWasWritten);
      IDS.forEach(id -> load.replace(id, true));
      load.check();
    }
  }

  /* Group a lives on n1 and n2, group b on all nodes, and group c on n1 alone. */
  private void startGroups(String version, int level) {
    startAll(version);
    List<String> members = List.of(group.split(",", -1));
    Map.of("a", 2, "b", 3, "c", 1)
        .forEach(
            (name, size) -> {
              String add = "add " + name + " " + String.join(",", members.subList(0, size));
              IDS.subList(0, size).forEach(id -> groups(id, add));
            });
    String unused = groups("n1", "route");
    await().atMost(PATIENCE).until(() -> level("n1") == level);
  }

  private void goHalfWayAndBack(Load load, int level) {
    load.replace("n1", false);
    load.replace("n2", false);
    String unused = groups("n2", "add d " + group.split(",", -1)[1]);
    await().atMost(PATIENCE).untilAsserted(() -> assertLevels("n2", level));
    load.check();
    List.of("n1", "n2").forEach(id -> assertLevels(id, level));
    load.replace("n2", true);
    load.replace("n1", true);
    load.check();
  }

  private void assertLevels(String id, int level) {
    assertThat(groups(id, "levels").split(" ", -1)).as(id).containsOnly("" + level);
  }

  private String groups(String id, String call) {
    return replica(id).ask("GROUPS " + call, PATIENCE.multipliedBy(3));
  }

  /** Writes to all groups without a pause, through a node that is not being replaced. */
  private final class Load implements AutoCloseable {

    private final Lock turn = new ReentrantLock(true);
    private final AtomicInteger acknowledged = new AtomicInteger();
    private volatile String at = "n3";
    private volatile boolean isOver;
    private final CompletableFuture<Void> writer =
        CompletableFuture.runAsync(this::write, task -> new Thread(task, "load").start());

    /* No write may fail: each one outlasts the replacement of a node. */
    private void write() {
      while (!isOver) {
        inTurn(
            () -> {
              String unused = groups(at, "put " + acknowledged.get());
              acknowledged.incrementAndGet();
            });
      }
    }

    private void inTurn(Runnable step) {
      turn.lock();
      try {
        step.run();
      } finally {
        turn.unlock();
      }
    }

    private void awaitWrites(String after) {
      int before = acknowledged.get();
      await().atMost(PATIENCE).until(() -> writer.isDone() || acknowledged.get() > before + 5);
      assertThat(writer).as("the load after %s; the logs are in %s", after, folder).isNotDone();
    }

    void replace(String id, boolean older) {
      inTurn(() -> at = id.equals("n3") ? "n1" : "n3");
      long began = System.nanoTime();
      replica(id).close();
      start(id, older);
      await()
          .atMost(PATIENCE)
          .untilAsserted(() -> assertThat(groups(id, "ready")).isEqualTo("true"));
      String absence = id + " was away for " + Duration.ofNanos(System.nanoTime() - began);
      System.out.println(absence);
      inTurn(() -> at = id);
      awaitWrites(absence);
    }

    /** Reads the last acknowledged write at a node, and returns whether that needed no message. */
    boolean readsWhatWasWritten(String id) {
      int last = acknowledged.get() - 1;
      String answer = replica(id).ask("READ first" + last, PATIENCE);
      assertThat(answer).as(id).startsWith(last + " ");
      return answer.endsWith("local");
    }

    /** Each node reads all acknowledged writes, and the first group has equal replicas. */
    void check() {
      inTurn(
          () -> {
            Set<String> expected = new TreeSet<>();
            for (int i = 0; i < acknowledged.get(); i++) {
              expected.addAll(List.of("first" + i, "a" + i, "z" + i));
            }
            for (String id : IDS) {
              assertThat(new TreeSet<>(List.of(groups(id, "keys").split(" ", -1))))
                  .as(id)
                  .isEqualTo(expected);
            }
            checkAll();
          });
    }

    @Override
    public void close() {
      isOver = true;
      writer.join();
    }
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

  @ParameterizedTest
  @ValueSource(strings = {"0.2.0", "0.3.0", "0.4.0", "0.5.0", "0.6.0", "0.7.0", "0.8.0", "0.9.0"})
  void anOlderLeaderAnswersEachOfManyWritesOfAFollower(String version) {
    startAll(version);
    lead("n1");
    replica("n3").close();
    replicas.remove("n3");
    KvNode.Builder upgraded =
        KvNode.builder().peer("n3").group(group).dataDir(folder.resolve("n3"));
    try (KvNode follower = upgraded.requestTimeout(PATIENCE).start()) {
      lead("n1");
      List<byte[]> keys = IntStream.range(0, 200).mapToObj(i -> ("m" + i).getBytes(UTF_8)).toList();
      List<CompletableFuture<Commit>> puts =
          keys.stream().map(key -> follower.kv().putAsync(key, key)).toList();
      for (int i = 0; i < keys.size(); i++) {
        long ts = puts.get(i).join().timestamp();
        assertThat(follower.kv().get(keys.get(i), ReadOptions.at(ts))).isEqualTo(keys.get(i));
        assertThat(follower.kv().get(keys.get(i), ReadOptions.at(ts - 1))).isNull();
      }
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"0.8.0", "0.9.0"})
  void nodesOfTwoReleasesTakeTurnsUnderALeaderOfEither(String version) {
    release = Release.of(version);
    IDS.forEach(id -> begin(id, !id.equals("n3")));
    replicas.values().forEach(ReplicaProcess::awaitReady);
    await().atMost(PATIENCE).until(() -> IDS.stream().allMatch(id -> level(id) == 5));
    for (String leader : List.of("n1", "n3")) {
      lead(leader);
      List<CompletableFuture<String>> races =
          IDS.stream()
              .map(
                  id ->
                      CompletableFuture.supplyAsync(
                          () -> replica(id).ask("RACE under-" + leader, PATIENCE),
                          task -> new Thread(task).start()))
              .toList();
      int runs = races.stream().map(CompletableFuture::join).mapToInt(Integer::parseInt).sum();

      int calls = IDS.size() * HotCounter.CALLS;
      assertThat(replica("n3").ask("COUNTER under-" + leader, PATIENCE)).isEqualTo("" + calls);
      assertThat(runs).as("under %s", leader).isLessThan(HotCounter.MAX_RUNS_PER_CALL * calls);
    }
  }

  @Test
  void aLockHasOneHolderAndRisingTokensThroughAnUpgrade() {
    startAll("0.2.0");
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
