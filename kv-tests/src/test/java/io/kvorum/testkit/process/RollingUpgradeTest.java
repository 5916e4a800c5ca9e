// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.process;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.contentOf;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.Codec;
import io.kvorum.api.KeyRange;
import io.kvorum.api.Mutation;
import io.kvorum.api.MvccStore;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.StoreOptions;
import io.kvorum.api.internal.ProcessName;
import io.kvorum.api.internal.lock.LockKeys;
import io.kvorum.fsm.interpret.FeatureLevel;
import io.kvorum.fsm.interpret.StateReads;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.KvorumClient;
import io.kvorum.raft.backup.BackupFolder;
import io.kvorum.raft.backup.BackupReport;
import io.kvorum.raft.internal.backup.format.RestorePoint;
import io.kvorum.raft.internal.backup.format.RestorePoints;
import io.kvorum.raft.internal.tools.Connector;
import io.kvorum.raft.internal.tools.DataClient;
import io.kvorum.store.rocks.RocksMvccStore;
import io.kvorum.testkit.FreePorts;
import io.kvorum.testkit.tls.TestAuthority;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Nodes and clients of the previous {@link Release} and of this version in one cluster. */
@Timeout(1200)
@Tag("slow")
final class RollingUpgradeTest {

  private static final Duration PATIENCE = Duration.ofSeconds(60);
  private static final List<String> IDS = List.of("n1", "n2", "n3");
  private static final byte[] SMALL = {1};
  private static final byte[] LARGE = new byte[1 << 20];

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path folder;

  private final Release release = Release.previous();
  private int heldLevel = FeatureLevel.NEWEST;
  private String group = "";
  private final Map<String, ReplicaProcess> replicas = new ConcurrentSkipListMap<>();
  private final List<byte[]> written = new ArrayList<>();
  private final NavigableSet<Long> commits = new ConcurrentSkipListSet<>(); // of the nodes' writes
  private boolean keepsBackups;
  private int restores;

  @BeforeEach
  void prepare() {
    var _ = TestAuthority.forLoopback(folder);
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
    List<String> own =
        List.of(id, group, folder.toString(), "" + (older ? Release.LEVEL : heldLevel));
    String program = UpgradedReplica.class.getName();
    String main = older ? OlderRelease.class.getName() : program;
    List<String> arguments = older ? release.arguments(program, own) : own;
    replicas.put(
        id, ReplicaProcess.start(new ReplicaSpec(id, folder, Release.JVM, main, arguments)));
  }

  private void startAll() {
    IDS.forEach(id -> begin(id, true));
    replicas.values().forEach(ReplicaProcess::awaitReady);
    // A replica that is still empty gives no vote once another one has stopped.
    await()
        .atMost(PATIENCE)
        .until(() -> IDS.stream().allMatch(id -> replica(id).status().applied().index() > 0));
  }

  private ReplicaProcess start(String id, boolean older) {
    begin(id, older);
    ReplicaProcess replica = replica(id);
    replica.awaitReady();
    if (keepsBackups) {
      var _ = replica.ask("KEEP", PATIENCE);
    }
    return replica;
  }

  private ReplicaProcess replica(String id) {
    return replicas.getOrDefault(id, replicas.values().iterator().next());
  }

  private void write(String at, byte[] value) {
    byte[] key = ("k" + written.size()).getBytes(UTF_8);
    ProcessKv kv = new ProcessKv(replica(at), PATIENCE);
    commits.add(kv.write(List.of(Mutation.put(key, value))).timestamp());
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
        .until(() -> {
          var _ = replica(leader).ask("CHECKPOINT", PATIENCE);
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

  @Test
  void aNodeOfEitherReleaseCatchesUpFromACheckpointOfTheOther() {
    startAll();
    replica("n1").close();
    start("n1", false);
    returnByCheckpoint("n3", true, "n1");
    returnByCheckpoint("n1", false, "n2");
    checkAll();
  }

  @Test
  @Tag("gate")
  void aClusterUnderLoadIsUpgraded() throws Exception {
    upgradeUnderLoad(false);
  }

  @Test
  void aClusterUnderLoadCanGoBackIfItsLevelIsHeld() throws Exception {
    upgradeUnderLoad(true);
  }

  /* The steps of docs/reference/upgrading.md. */
  private void upgradeUnderLoad(boolean isHeld) throws Exception {
    heldLevel = isHeld ? Release.LEVEL : FeatureLevel.NEWEST;
    startAll();
    addGroups();
    keepBackups();
    List<Long> moments = new ArrayList<>();
    try (Load load = new Load()) {
      load.addClient("older");
      moments.add(commits.last());
      load.replace("n1", false);
      load.addClient("newer");
      load.replace("n2", false);
      moments.add(commits.last());
      IDS.forEach(id -> awaitLevels(id, Release.LEVEL));
      load.replace("n3", false);
      IDS.forEach(id -> awaitLevels(id, heldLevel));
      load.awaitWrites();
      if (isHeld) {
        IDS.forEach(id -> load.replace(id, true));
      }
      load.stopAndCheck();
    }
    checkAll();

    moments.add(commits.last());
    endBackups();
    for (String name : List.of("a", "b")) {
      assertThat(BackupFolder.verify(backups().resolve("groups/" + name)).spans()).hasSize(1);
    }
    NavigableSet<Long> points = new TreeSet<>();
    new RestorePoints(backups()).all().forEach(point -> points.add(point.ts()));
    for (long moment : moments) {
      assertRestores(
          Objects.requireNonNull(points.ceiling(moment)),
          Map.of("groups/a", "a/node/", "groups/b", "z/node/"));
    }
  }

  @Test
  void aFolderOfOneGroupGoesOnThroughAnUpgradeWithoutAGap() {
    startAll();
    keepBackups();
    write("n1", SMALL);
    for (String id : IDS) {
      replica(id).close();
      write(id.equals("n3") ? "n1" : "n3", SMALL);
      start(id, false);
      write(id, SMALL);
    }
    await().atMost(PATIENCE).until(() -> RestorePoint.areIn(backups()));
    write("n1", SMALL);

    endBackups();
    commits.forEach(ts -> assertRestores(ts, Map.of("", "k")));
  }

  private Path backups() {
    return folder.resolve("backups");
  }

  /** The first keeper is the first node to be replaced. */
  private void keepBackups() {
    keepsBackups = true;
    var _ = replica("n1").ask("KEEP", PATIENCE);
    await().atMost(PATIENCE).until(() -> BackupFolder.holdsBackups(backups()));
    List.of("n2", "n3").forEach(id -> replica(id).ask("KEEP", PATIENCE));
  }

  /** One span of the folder must hold all writes. */
  private void endBackups() {
    await().atMost(PATIENCE).until(() -> IDS.stream().anyMatch(this::isKeeping));
    IDS.stream().filter(this::isKeeping).toList().forEach(id -> replica(id).close());
    replicas.values().forEach(ReplicaProcess::kill);
    BackupReport report = BackupFolder.verify(backups());
    assertThat(report.problems()).isEmpty();
    assertThat(report.spans())
        .as("for the commits %d to %d", commits.first(), commits.last())
        .singleElement()
        .matches(span -> span.first() <= commits.first() && commits.last() <= span.last());
  }

  private boolean isKeeping(String id) {
    return replica(id).ask("KEEPS", PATIENCE).equals("true");
  }

  /** Each group, by its directory, has a key with its prefix for each write up to that time. */
  private void assertRestores(long ts, Map<String, String> prefixes) {
    Path dir = folder.resolve("restored-" + ++restores);
    assertThat(KvNode.builder().dataDir(dir).restore(backups(), ts).timestamp()).isEqualTo(ts);
    prefixes.forEach((name, prefix) -> {
      try (MvccStore store =
          RocksMvccStore.open(dir.resolve(name).resolve("store"), StoreOptions.defaults())) {
        KeyRange keys = KeyRange.prefix(prefix.getBytes(UTF_8));
        assertThat(store.scanAt(keys, 100_000, store.lastCommitTs()))
            .as("%s at %d", prefix, ts)
            .hasSameSizeAs(commits.headSet(ts, true));
      }
    });
  }

  @Test
  void anUpgradedClusterServesThePreviousClientAndCommands() throws Exception {
    IDS.forEach(id -> begin(id, false));
    replicas.values().forEach(ReplicaProcess::awaitReady);
    addGroups();
    awaitLevels("n1", FeatureLevel.NEWEST);
    assertThat(release.run(folder, OlderClient.class.getName(), seeds(), folder.toString()))
        .contains("kv-raft-" + Release.VERSION);
    assertThat(kv("status"))
        .contains("feature_level: " + FeatureLevel.NEWEST, "group.a: voters n1 n2 n3");
    var _ = kv("put", "z-kv", "by kv", "--sharded");
    assertThat(kv("scan", "--prefix", "z-", "--sharded")).contains("z-client", "by kv");
  }

  private String kv(String... command) throws IOException, InterruptedException {
    List<String> arguments = new ArrayList<>(List.of(command));
    arguments.addAll(List.of("--at", seeds().split(",", -1)[0]));
    for (String file : List.of("cert", "key", "ca")) {
      arguments.addAll(List.of("--tls-" + file, folder.resolve(file + ".pem").toString()));
    }
    return release.run(folder, "io.kvorum.cli.Kv", arguments.toArray(String[]::new));
  }

  private String seeds() {
    return group.replaceAll("n\\d=", "");
  }

  private void addGroups() {
    for (String name : List.of("a", "b")) {
      IDS.forEach(id -> groups(id, "add " + name + " " + group));
    }
    var _ = groups("n1", "route");
  }

  private void awaitLevels(String id, int level) {
    await()
        .untilAsserted(
            () -> assertThat(groups(id, "levels").split(" ", -1)).as(id).containsOnly("" + level));
  }

  private String groups(String id, String call) {
    return replica(id).ask("GROUPS " + call, PATIENCE.multipliedBy(3));
  }

  /**
   * Writes to both groups through clients, and through a node that is not being replaced. No write
   * may fail: each one outlasts the replacement of a node.
   */
  private final class Load implements AutoCloseable {

    private final Lock turn = new ReentrantLock(true);
    private final AtomicInteger ofNodes = new AtomicInteger();
    private final Map<String, Process> clients = new TreeMap<>();
    private volatile String at = "n3";
    private volatile boolean isOver;
    private final CompletableFuture<Void> writer =
        CompletableFuture.runAsync(this::write, task -> new Thread(task, "load").start());

    private void write() {
      while (!isOver) {
        inTurn(() -> {
          commits.add(Long.parseLong(groups(at, "write " + ofNodes.get())));
          ofNodes.incrementAndGet();
        });
        LockSupport.parkNanos(50_000_000);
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

    void addClient(String name) throws IOException {
      String main = ClientLoad.class.getName();
      List<String> arguments = List.of(name, seeds(), folder.toString());
      if (name.equals("older")) {
        arguments = release.arguments(main, arguments);
        main = OlderRelease.class.getName();
      }
      clients.put(
          name,
          new ProcessBuilder(JavaCommand.of(folder, Release.JVM, main, arguments))
              .redirectErrorStream(true)
              .redirectOutput(folder.resolve(name + ".out").toFile())
              .start());
      awaitWrites();
    }

    /** The number of acknowledged writes, by writer. */
    private Map<String, Long> acknowledged() {
      writer.getNow(null); // throws if a write has failed
      Map<String, Long> counts = new TreeMap<>(Map.of("node", ofNodes.longValue()));
      clients.forEach((name, client) -> {
        String output = contentOf(folder.resolve(name + ".out").toFile(), UTF_8);
        assertThat(client.isAlive() || client.exitValue() == 0).as(output).isTrue();
        counts.put(name, output.lines().filter(line -> line.startsWith("acknowledged")).count());
      });
      return counts;
    }

    void awaitWrites() {
      acknowledged()
          .forEach((name, before) ->
              await(name).until(() -> acknowledged().getOrDefault(name, 0L) > before + 2));
    }

    void replace(String id, boolean older) {
      inTurn(() -> at = id.equals("n3") ? "n1" : "n3");
      replica(id).close();
      start(id, older);
      await().untilAsserted(() -> assertThat(groups(id, "ready")).isEqualTo("true"));
      inTurn(() -> at = id);
      awaitWrites();
    }

    /** The store holds each acknowledged write once, and nothing else. */
    void stopAndCheck() throws IOException {
      isOver = true;
      writer.join();
      Files.createFile(folder.resolve("stop"));
      await().until(() -> clients.values().stream().noneMatch(Process::isAlive));
      try (KvorumClient client = UpgradedReplica.client(seeds(), folder)) {
        ReplicatedKv kv = client.sharded();
        acknowledged()
            .forEach((name, count) -> {
              assertThat(kv.counter("count/" + name).get()).as(name).isEqualTo(count);
              for (String prefix : List.of("a/" + name + "/", "z/" + name + "/")) {
                assertThat(kv.map(prefix, Codec.utf8(), Codec.utf8()).asMap())
                    .isEqualTo(
                        LongStream.range(0, count)
                            .boxed()
                            .collect(Collectors.toMap(String::valueOf, String::valueOf)));
              }
            });
      }
    }

    @Override
    public void close() {
      isOver = true;
      clients.values().forEach(Process::destroyForcibly);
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

  @Test
  void nodesOfTwoReleasesTakeTurnsUnderALeaderOfEither() {
    IDS.forEach(id -> begin(id, !id.equals("n3")));
    replicas.values().forEach(ReplicaProcess::awaitReady);
    IDS.forEach(id -> awaitLevels(id, Release.LEVEL));
    for (String leader : List.of("n1", "n3")) {
      lead(leader);
      List<CompletableFuture<String>> races =
          IDS.stream()
              .map(id ->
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
  void theProcessOfAHolderIsStoredUnderALeaderOfThePreviousRelease() throws Exception {
    IDS.forEach(id -> begin(id, !id.equals("n3")));
    replicas.values().forEach(ReplicaProcess::awaitReady);
    IDS.forEach(id -> awaitLevels(id, Release.LEVEL));
    lead("n1");
    long pid = lock("n3", "lead");
    var _ = lock("n2", "claim");
    await().atMost(PATIENCE).until(() -> lock("n2", "look") > 0);

    assertThat(replica("n1").ask("LOCK leader", PATIENCE)).isEqualTo("candidate");
    assertThat(kv("locks", "list").lines())
        .containsExactly(
            "chief\tcandidate\tholds permit 0",
            "guarded\tn3\tholds permit 0",
            "job\tn2\tholds permit 0");
    List<String> older = List.of(seeds().split(",", -1)[0]);
    try (DataClient client =
        Connector.of(UpgradedReplica.tls(folder)).data(older, PATIENCE, null)) {
      String process = new ProcessName(ProcessName.own().host(), pid).label();
      assertThat(StateReads.leaseOwners(client.records(null), LockKeys.ALL).values())
          .containsExactlyInAnyOrder(process + " (n3)", "n2");
    }
    checkAll();
  }

  @Test
  void aLockHasOneHolderAndRisingTokensThroughAnUpgrade() {
    startAll();
    var _ = lock("n2", "claim");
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
    token = handOver("n1", "n2", token);
    assertThat(handOver("n2", "n3", token)).isGreaterThan(token);
  }
}
