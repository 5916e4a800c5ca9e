// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli;

import static io.kvorum.cli.RecordedLoad.FIRST;
import static io.kvorum.cli.RecordedLoad.FURTHER;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.Commit;
import io.kvorum.api.LogPosition;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.cli.RecordedLoad.Write;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.KvorumClient;
import io.kvorum.s3.S3Server;
import io.kvorum.store.DurableFiles;
import io.kvorum.testkit.FreePorts;
import io.kvorum.testkit.process.ReplicaProcess;
import io.kvorum.testkit.process.ReplicaSpec;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Follows the guides to backups and recovery through disasters of one cluster, under load. Nodes
 * and commands are processes, and each command is taken from its page of the manual.
 */
@Tag("nightly")
@Timeout(1800)
final class DisasterDrillTest {

  private static final String FOLDER = "s3://" + S3Server.BUCKET + "/orders";
  private static final List<String> SEEDS = List.of("kv-0", "kv-1", "kv-2");
  private static final String LEARNER = "kv-3";
  private static final List<String> ALL = List.of("kv-0", "kv-1", "kv-2", LEARNER);
  private static final Duration ANSWER = Duration.ofMinutes(1);
  private static final String RESTORE =
      "kv restore --cluster orders-2 --id kv-1 --address kv-1:7101 --time TIME FOLDER DIR";

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path root;

  private final Map<String, String> addresses = new TreeMap<>();
  private final Map<String, ReplicaProcess> running = new TreeMap<>();
  private final Set<String> histories = new HashSet<>();
  private S3Server bucket;
  private String cluster = "orders";

  @BeforeEach
  void startBucket() throws IOException {
    bucket = S3Server.start(Files.createDirectory(root.resolve("bucket")));
    Files.writeString(root.resolve("secret"), S3Server.SECRET_KEY);
    ALL.forEach(id -> addresses.put(id, freeAddress()));
  }

  @AfterEach
  void stopAll() throws IOException {
    running.values().forEach(ReplicaProcess::kill);
    if (bucket != null) {
      bucket.close();
    }
  }

  @Test
  void one_cluster_keeps_every_write_up_to_the_moment_that_the_tools_name() throws Exception {
    form();
    List<Write> before;
    try (KvorumClient client = client();
        RecordedLoad load = new RecordedLoad(client.kv(), "before")) {
      loseKeeper(load);
      loseMajority(load);
      load.close();
      before = load.writes();
    }
    Set<String> recovered = recoverFromLearner(before);

    List<Write> after;
    try (KvorumClient client = client();
        RecordedLoad load = new RecordedLoad(client.kv(), "after")) {
      awaitBackupOfNewWrites(load);
      note("all volumes are lost");
      for (String id : ALL) {
        lose(id);
      }
      load.close();
      after = load.writes();
    }
    restoreFromBucket(recovered, after);
  }

  @Test
  void a_group_that_is_lost_with_all_voters_comes_back_from_the_bucket() throws Exception {
    form();
    List<Write> writes;
    try (KvorumClient client = client();
        RecordedLoad load = new RecordedLoad(client.kv(), "before")) {
      awaitBackupOfNewWrites(load);
      for (String id : SEEDS) {
        lose(id);
      }
      load.close();
      writes = load.writes();
    }
    requireNonNull(running.remove(LEARNER)).close();
    Run done = kv("guide/failures", "kv recover DIR", Map.of("DIR", dir(LEARNER)), "yes\n");
    assertThat(done.out()).contains("kv groups restore");
    Set<String> lacking = lackingValues(done);
    startRecovered(done);
    Run restored =
        done(
            "guide/failures",
            "kv groups restore NAME FOLDER --at NODE",
            Map.of("NAME", "orders", "NODE", address("kv-0")));
    long timestamp = Long.parseLong(last(restored.out(), "commit (\\d+)").group(1));

    assertThat(awaitOneCluster()).as("a new history").isTrue();
    try (KvorumClient client = client()) {
      Set<String> found = readAll(client.kv(), lacking);
      checkGroup(found, writes, FIRST, upTo(logEnd(done, "\n")), lacking);
      checkGroup(found, writes, FURTHER, commit -> commit.timestamp() <= timestamp, lacking);
      try (RecordedLoad load = new RecordedLoad(client.kv(), "after")) {
        awaitBackupOfNewWrites(load);
      }
    }
  }

  /* Three voters of both groups, and a learner that has only the first. */
  private void form() throws Exception {
    start(SEEDS);
    awaitReady();
    Map<String, String> at =
        Map.of("HOST:PORT", address("kv-0"), "g1", "orders", "acme.", "orders/");
    done("guide/sharding", "kv groups spread --at HOST:PORT", at);
    done("guide/sharding", "kv groups create g1 --at HOST:PORT", at);
    done("guide/sharding", "kv groups move g1 --prefix acme. --at HOST:PORT", at);
    // The learner stays one, however long a slow machine takes to bring a lost voter back.
    assertThat(Run.of("placement", "repair-delay", "3600", "--at", address("kv-0")).code())
        .isZero();
    start(List.of(LEARNER));
    awaitOneCluster();
  }

  // ---- the node that keeps backups is killed ---------------------------------------------------

  private void loseKeeper(RecordedLoad load) throws Exception {
    awaitBackupOfNewWrites(load);
    String keeper = awaitKeeper();
    note("the keeper " + keeper + " is killed");
    lose(keeper);
    assertThat(awaitKeeper()).isNotEqualTo(keeper);
    Moment moment = awaitBackupOfNewWrites(load);

    String address = freeAddress();
    Path trial = root.resolve("trial");
    assertThat(restore("trial", address, moment, trial)).isEqualTo(moment);
    try (KvNode node =
        KvNode.builder().dataDir(trial).cluster("trial").peer("kv-1", address).start()) {
      patiently().until(() -> node.ready().isYes());
      checkMoment(node.kv(), Set.of(), load.writes(), moment);
    }

    start(List.of(keeper));
    assertThat(awaitOneCluster()).as("a new history").isFalse();
    List<Write> writes = load.writes();
    try (KvorumClient client = client()) {
      assertThat(readAll(client.kv(), Set.of())).containsAll(keys(writes, commit -> true));
    }
  }

  // ---- a majority is lost ----------------------------------------------------------------------

  /* The voter that keeps its directory dies first, so the learner has the longest log. */
  private void loseMajority(RecordedLoad load) throws IOException {
    assertThat(status(LEARNER).get("group.(first)")).doesNotContain(LEARNER);
    assertThat(status(LEARNER).get("group.orders")).doesNotContain(LEARNER);
    note("a majority is lost");
    requireNonNull(running.remove("kv-2")).kill();
    awaitWrites(load);
    lose("kv-0");
    lose("kv-1");
  }

  private Set<String> recoverFromLearner(List<Write> writes) throws Exception {
    // Step 1
    requireNonNull(running.remove(LEARNER)).close();
    Run ofVoter = kv("guide/failures", "kv recover DIR", Map.of("DIR", dir("kv-2")), "no\n");
    Run ofLearner = kv("guide/failures", "kv recover DIR", Map.of("DIR", dir(LEARNER)), "no\n");
    LogPosition firstEnd = logEnd(ofLearner, "\n");
    LogPosition furtherEnd = logEnd(ofVoter, "Group orders .*");
    assertThat(firstEnd).isGreaterThan(logEnd(ofVoter, "\n"));

    // Steps 2 and 3
    assertThat(ofLearner.out()).contains("Copy groups/orders from another node's directory");
    copy(root.resolve("kv-2/groups/orders"), root.resolve(LEARNER + "/groups/orders"));
    Run done =
        kv(
            "guide/failures",
            "kv recover DIR --values-from OTHER",
            Map.of("DIR", dir(LEARNER), "OTHER", dir("kv-2")),
            "yes\n");
    assertThat(done.code()).as("%s", done).isZero();
    assertThat(logEnd(done, "\n")).isEqualTo(firstEnd);
    assertThat(logEnd(done, "Group orders .*")).isEqualTo(furtherEnd);
    Set<String> lacking = lackingValues(done);

    // Steps 4 and 5
    DurableFiles.deleteTree(root.resolve("kv-2"));
    startRecovered(done);
    try (KvorumClient client = client()) {
      assertThat(awaitOneCluster()).as("a new history").isTrue();
      lacking.forEach(key -> client.kv().delete(RecordedLoad.bytes(key)));
      Set<String> found = readAll(client.kv(), lacking);
      checkGroup(found, writes, FIRST, upTo(firstEnd), lacking);
      checkGroup(found, writes, FURTHER, upTo(furtherEnd), lacking);
      return found;
    }
  }

  private void startRecovered(Run recovery) {
    assertThat(recovery.code()).as("%s", recovery).isZero();
    cluster = last(recovery.out(), "the new cluster (\\S+)\\.").group(1);
    start(List.of(LEARNER));
    start(SEEDS);
  }

  private static Set<String> lackingValues(Run recovery) {
    return all(recovery.out(), "\n  (\\S+/large)")
        .map(key -> key.group(1))
        .collect(Collectors.toSet());
  }

  private static Predicate<Commit> upTo(LogPosition end) {
    return commit -> !commit.position().isAfter(end);
  }

  /* The load is sequential: a write that is in the log comes after all acknowledged before it. */
  private static void checkGroup(
      Set<String> found,
      List<Write> writes,
      String prefix,
      Predicate<Commit> isKept,
      Set<String> lacking) {
    int last = -1;
    for (int i = 0; i < writes.size(); i++) {
      Commit commit = writes.get(i).commit();
      if (commit != null && writes.get(i).isOnlyIn(prefix) && isKept.test(commit)) {
        last = i;
      }
    }
    List<String> due =
        keys(writes.subList(0, last + 1), commit -> true).stream()
            .filter(key -> key.startsWith(prefix) && !lacking.contains(key))
            .toList();
    note(due.size() + " keys below " + prefix + " are due");
    assertThat(due).anyMatch(key -> key.endsWith("/large"));
    assertThat(found).containsAll(due);
  }

  private static LogPosition logEnd(Run run, String before) {
    MatchResult end = last(run.out(), before + "Its log ends at entry (\\d+) of term (\\d+)");
    return new LogPosition(Long.parseLong(end.group(2)), Long.parseLong(end.group(1)));
  }

  private static void copy(Path from, Path to) throws IOException {
    Files.createDirectories(requireNonNull(to.getParent()));
    try (Stream<Path> files = Files.walk(from)) {
      for (Path file : files.toList()) {
        Files.copy(file, to.resolve(from.relativize(file)));
      }
    }
  }

  // ---- all volumes are lost --------------------------------------------------------------------

  private void restoreFromBucket(Set<String> recovered, List<Write> writes) throws Exception {
    Moment moment = check();
    cluster = "orders-3";
    assertThat(restore(cluster, address("kv-1"), moment, root.resolve("kv-1"))).isEqualTo(moment);
    start(List.of("kv-1"));
    start(List.of("kv-0", "kv-2", LEARNER));
    assertThat(awaitOneCluster()).as("a new history").isTrue();
    try (KvorumClient client = client()) {
      checkMoment(client.kv(), recovered, writes, moment);
      try (RecordedLoad load = new RecordedLoad(client.kv(), "restored")) {
        awaitBackupOfNewWrites(load);
      }
    }
  }

  /** A moment as the commands print it. */
  private record Moment(String time, long timestamp) {}

  private Moment restore(String name, String address, Moment moment, Path dir) throws Exception {
    Run run =
        done(
            "guide/backups",
            RESTORE,
            Map.of("orders-2", name, "kv-1:7101", address, "TIME", moment.time(), "DIR", "" + dir));
    MatchResult named = last(run.out(), "up to commit (\\d+), of (\\S+)");
    return new Moment(named.group(2), Long.parseLong(named.group(1)));
  }

  /* The store is exactly that of the moment. A call without an answer is whole or absent. */
  private static void checkMoment(
      ReplicatedKv kv, Set<String> earlier, List<Write> writes, Moment moment) throws IOException {
    Set<String> found = readAll(kv, Set.of());
    Set<String> due = new HashSet<>(earlier);
    for (Write write : writes) {
      Commit commit = write.commit();
      if (commit == null
          ? found.contains(write.keys().get(0))
          : commit.timestamp() <= moment.timestamp()) {
        due.addAll(write.keys());
      }
    }
    note(due.size() + " keys are due at " + moment);
    assertThat(due.stream().filter(key -> !found.contains(key))).as("lost").isEmpty();
    assertThat(found.stream().filter(key -> !due.contains(key))).as("too new").isEmpty();
  }

  // ---- the bucket ------------------------------------------------------------------------------

  private String awaitKeeper() {
    return patiently()
        .until(
            () -> running.keySet().stream().filter(id -> ask(id, "KEEPER").equals("true")).toList(),
            keepers -> keepers.size() == 1)
        .get(0);
  }

  /* The age is cheap to ask for, and kv check must then bear it out. */
  private Moment awaitBackupOfNewWrites(RecordedLoad load) throws Exception {
    awaitWrites(load);
    List<Write> writes = load.writes();
    Instant since = Instant.now();
    for (String id : running.keySet()) {
      patiently()
          .untilAsserted(() ->
              assertThat(Instant.now().minus(Duration.parse(ask(id, "AGE"))))
                  .as("backups by %s; problem: %s", id, ask(id, "PROBLEM"))
                  .isAfter(since));
    }
    Moment moment = check();
    assertThat(keys(writes, commit -> commit.timestamp() > moment.timestamp())).isEmpty();
    return moment;
  }

  private Moment check() throws Exception {
    Run run = done("guide/backups", "kv check FOLDER", Map.of());
    MatchResult end = last(run.out(), "(\\S+) \\(commit (\\d+)\\)\n");
    return new Moment(end.group(1), Long.parseLong(end.group(2)));
  }

  // ---- the load --------------------------------------------------------------------------------

  private KvorumClient client() {
    return KvorumClient.builder().seeds(seeds()).cluster(cluster).start();
  }

  private static void awaitWrites(RecordedLoad load) {
    long target = load.acknowledged() + 10;
    patiently().until(() -> load.acknowledged() >= target);
  }

  private static List<String> keys(List<Write> writes, Predicate<Commit> which) {
    return writes.stream()
        .filter(write -> write.commit() != null && which.test(write.commit()))
        .flatMap(write -> write.keys().stream())
        .toList();
  }

  private static Set<String> readAll(ReplicatedKv kv, Set<String> lacking) throws IOException {
    Set<String> keys = RecordedLoad.read(kv);
    for (String key : keys) {
      if (key.endsWith("/large") && !lacking.contains(key)) {
        RecordedLoad.checkLarge(kv, key);
      }
    }
    return keys;
  }

  // ---- the nodes -------------------------------------------------------------------------------

  private void start(List<String> ids) {
    List<String> options =
        List.of("-Xmx256m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-DKV_LOG=INFO");
    for (String id : ids) {
      List<String> arguments =
          List.of(id, address(id), seeds(), cluster, dir(id), FOLDER, bucket.endpoint());
      running.put(
          id,
          ReplicaProcess.start(
              new ReplicaSpec(id, root, options, DrillNode.class.getName(), arguments)));
    }
    ids.forEach(id -> requireNonNull(running.get(id)).awaitReady());
    note(ids + " have started");
  }

  private void lose(String id) throws IOException {
    requireNonNull(running.remove(id)).kill();
    DurableFiles.deleteTree(root.resolve(id));
  }

  private void awaitReady() {
    for (String id : running.keySet()) {
      patiently().untilAsserted(() -> assertThat(status(id).get("ready")).startsWith("yes"));
    }
  }

  /* All nodes are ready in one history, and both groups are repaired. True if it is a new one. */
  private boolean awaitOneCluster() {
    patiently()
        .untilAsserted(() -> {
          for (String id : ALL) {
            Map<String, String> status = status(id);
            assertThat(status.get("ready")).as("%s", status).startsWith("yes");
            assertThat(status).containsEntry("placement", "idle");
            assertThat(status).containsKey("group.orders");
            ALL.forEach(node -> assertThat(status).containsEntry("can_stop." + node, "yes"));
          }
        });
    List<String> named = ALL.stream().map(id -> status(id).get("history")).distinct().toList();
    assertThat(named).hasSize(1);
    note("one cluster: " + status("kv-0"));
    return histories.add(named.get(0));
  }

  /* In this process, because it is asked again and again. */
  private Map<String, String> status(String id) {
    Map<String, String> lines = new TreeMap<>();
    all(Run.of("status", "--at", address(id)).out(), "(?m)^(\\S+): (.*)$")
        .forEach(line -> lines.put(line.group(1), line.group(2)));
    return lines;
  }

  private String ask(String id, String question) {
    return requireNonNull(running.get(id)).ask(question, ANSWER);
  }

  private String address(String id) {
    return requireNonNull(addresses.get(id));
  }

  private static String freeAddress() {
    return "127.0.0.1:" + FreePorts.choose(1).get(0);
  }

  private String seeds() {
    return SEEDS.stream().map(this::address).collect(Collectors.joining(","));
  }

  private String dir(String id) {
    return root.resolve(id).toString();
  }

  // ---- the commands ----------------------------------------------------------------------------

  private Run done(String page, String command, Map<String, String> values) throws Exception {
    Run run = kv(page, command, values, "");
    assertThat(run.code()).as("%s", run).isZero();
    return run;
  }

  /* Runs a command of a page, with these values in the place of some of its words. */
  private Run kv(String page, String command, Map<String, String> values, String input)
      throws Exception {
    assertThat(Path.of("../docs", page + ".md")).content().contains(command);
    List<String> words = new ArrayList<>();
    for (String word : command.substring("kv ".length()).split(" ", -1)) {
      words.add(values.getOrDefault(word, word.equals("FOLDER") ? FOLDER : word));
    }
    if (words.contains(FOLDER) && !words.contains("--at")) { // a node has keys of its own
      words.add("--s3-endpoint=" + bucket.endpoint());
      words.add("--s3-region=" + S3Server.REGION);
      words.add("--s3-access-key=" + S3Server.ACCESS_KEY);
      words.add("--s3-secret-key-file=" + root.resolve("secret"));
    }
    Run run =
        Run.alone(Files.createTempDirectory(root, "command"), input, words.toArray(String[]::new));
    note(command + "\n" + run.out() + run.err());
    return run;
  }

  private static Stream<MatchResult> all(String text, String pattern) {
    return Pattern.compile(pattern).matcher(text).results();
  }

  private static MatchResult last(String text, String pattern) {
    return all(text, pattern)
        .reduce((earlier, later) -> later)
        .orElseThrow(() -> new AssertionError("no " + pattern + " in: " + text));
  }

  private static ConditionFactory patiently() {
    return await()
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofSeconds(2))
        .atMost(Duration.ofMinutes(6));
  }

  private static void note(String text) {
    System.out.println(Instant.now() + " " + text);
  }
}
