// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.kvorum.api.GroupMember;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.UnavailableException;
import io.kvorum.raft.KvGroup;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.KvorumClient;
import io.kvorum.testkit.FreePorts;
import io.kvorum.testkit.simulation.Simulated;
import io.kvorum.testkit.simulation.TestWorld;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** When empty nodes form a cluster, and how many copies its first writes have. */
@Simulated
@Tag("slow")
@Timeout(600)
class FoundingTest {

  private static final Duration PATIENCE = Duration.ofSeconds(90);
  private static final Duration LONGER_THAN_FOUNDING = Duration.ofSeconds(15);
  private static final byte[] KEY = "k".getBytes(UTF_8);

  @TempDir Path folder;
  private final List<String> addresses =
      FreePorts.choose(4).stream().map(port -> "127.0.0.1:" + port).toList();
  private final List<KvNode> started = new CopyOnWriteArrayList<>();

  @AfterEach
  void closeAll() {
    started.forEach(KvNode::close);
  }

  @Test
  void aClusterSurvivesAFailoverAsSoonAsItsSeedsHaveStarted() {
    Stream.of(0, 1, 2)
        .map(i -> begin(node(i)).thenApply(FoundingTest::voters))
        .toList()
        .forEach(voters -> assertThat(voters.join()).isEqualTo(3));
    KvNode leader = started.stream().filter(KvNode::isLeader).findAny().orElseThrow();
    leader.kv().put(KEY, KEY);

    leader.close();
    started.remove(leader);

    started.get(0).kv().delete(KEY);
    assertThat(started.get(1).kv().get(KEY)).isNull();
  }

  /* The third seed takes part in the founding, and then cannot open its directory. */
  @Test
  void seedsStartAlthoughOneHasDiedAfterTheFounding() throws IOException {
    List<CompletableFuture<KvNode>> two = List.of(begin(node(0)), begin(node(1)));
    Files.writeString(Files.createDirectory(folder.resolve("kv-2")).resolve("LOCK"), "used");
    assertThatThrownBy(node(2)::start).hasMessageContaining("IDENTITY is missing");

    two.forEach(seed -> assertThat(voters(seed.join())).isEqualTo(2));
    started.get(0).kv().put(KEY, KEY);
  }

  @Test
  void aFounderTakesNoWriteAloneAlsoAfterARestart() {
    // Seeds that disagree on the number of replicas stay learners.
    List<KvNode> seeds =
        Stream.of(node(0), node(1).replicas(5), node(2).replicas(5))
            .map(this::begin)
            .toList()
            .stream()
            .map(CompletableFuture::join)
            .toList();
    assertThat(voters(seeds.get(0))).isOne();
    seeds.forEach(seed -> assertTakesNoWrite(seed.kv()));
    try (KvorumClient client = KvorumClient.builder().seeds(addresses.get(0)).start()) {
      assertTakesNoWrite(client.kv());
    }
    closeAll();

    KvNode founder = begin(node(0)).join();
    assertTakesNoWrite(founder.kv());
    assertThat(founder.ready().reason()).contains("until it has 2 voters");
    assertThat(founder.live().isYes()).isTrue();
    assertThat(founder.kv().get(KEY)).isNull();

    CompletableFuture<Long> votersAtWrite =
        founder.kv().putAsync(KEY, KEY).thenApply(done -> voters(founder));
    ready(node(1), node(2));
    assertThat(votersAtWrite.join()).isGreaterThanOrEqualTo(2);
  }

  @Test
  void aClusterThatHasShrunkToItsFounderTakesWrites() {
    List<KvNode> nodes = ready(node(0), node(1), node(2));
    await().atMost(PATIENCE).until(() -> voters(nodes.get(0)) == 3);
    nodes.get(2).close();
    nodes.get(0).removeMember("kv-2", PATIENCE);
    nodes.get(0).removeMember("kv-1", PATIENCE);
    closeAll();

    ready(node(0)).get(0).kv().put(KEY, KEY);
  }

  @Test
  void aNewGroupWaitsForASecondSeed() {
    node(0).init();
    KvNode first = ready(node(0)).get(0);
    await().atMost(PATIENCE).until(() -> first.featureLevel() >= 3);
    assertThatThrownBy(() -> first.cluster().createGroup("orders", Duration.ofSeconds(5)))
        .isInstanceOf(UnavailableException.class)
        .hasMessageContaining("too few nodes");

    begin(node(1)).join().cluster().createGroup("orders", PATIENCE);

    assertThat(first.groups().get("orders").members()).containsOnlyKeys("kv-0", "kv-1");
  }

  @Test
  void aRestartedLearnerKeepsEmptySeedsFromFounding() {
    KvNode learner = ready(node(0), node(1), node(2), node(3)).get(3);
    await()
        .atMost(PATIENCE)
        .until(() ->
            learner
                .cluster()
                .status()
                .groups()
                .get(0)
                .voters()
                .equals(List.of("kv-0", "kv-1", "kv-2")));
    learner.kv().put(KEY, KEY);
    assertThat(learner.kv().get(KEY)).isEqualTo(KEY);
    closeAll();

    CompletableFuture<KvNode> waiting = begin(node(3));
    assertNoCluster("kv-3 holds the data", emptied(0), emptied(1), emptied(2));

    ready(node(0), node(1), node(2));
    assertThat(waiting.join().kv().get(KEY)).isEqualTo(KEY);
  }

  @Test
  void seedsBeyondLoopbackWaitForARequestAndRestartWithoutOne() {
    assertNoCluster("kv init --at 10.0.0.1:7101", remote(0), remote(1), remote(2));
    assertThat(folder.resolve("kv-0/IDENTITY")).doesNotExist();
    ready(remote(0).founding(true), remote(1).founding(true), remote(2).founding(true))
        .get(0)
        .kv()
        .put(KEY, KEY);
    closeAll();

    assertThat(ready(remote(0), remote(1), remote(2)).get(2).kv().get(KEY)).isEqualTo(KEY);
    closeAll();

    KvNode.Builder[] lost =
        Stream.of(0, 1, 2)
            .map(i -> remote(i).dataDir(folder.resolve("lost-" + i)))
            .toArray(KvNode.Builder[]::new);
    assertNoCluster("run kv restore", lost[0], lost[1], lost[2]);
  }

  @Test
  void aGroupOfOneBeyondLoopbackNeedsInit() {
    KvNode.Builder lone = beyondLoopback(0).group("kv-0=10.0.0.1:7101");
    assertThatThrownBy(lone::start)
        .isInstanceOf(UnavailableException.class)
        .hasMessageContainingAll("kv init " + folder.resolve("kv-0") + " --id kv-0", "kv restore");

    lone.init();
    ready(lone).get(0).kv().put(KEY, KEY);
  }

  @Test
  void twoEmptyMembersWaitForTheThirdWhichHasTheData() {
    List<KvNode> three = ready(ofThree(0), ofThree(1), ofThree(2));
    three.get(0).kv().put(KEY, KEY);
    closeAll();

    List<KvNode> empty =
        Stream.of(0, 1)
            .map(i -> begin(ofThree(i).dataDir(folder.resolve("e" + i))).join())
            .toList();
    List<KvGroup> further = empty.stream().map(node -> node.groups().add("g", trio())).toList();
    assertThatThrownBy(() -> empty.get(0).awaitLeader(LONGER_THAN_FOUNDING))
        .isInstanceOf(UnavailableException.class);
    assertThat(empty.get(0).ready().reason()).contains("not all initial members have answered");
    assertThatThrownBy(() -> further.get(0).awaitLeader(LONGER_THAN_FOUNDING))
        .isInstanceOf(UnavailableException.class);
  }

  @Test
  void aMajorityOfNamedMembersFoundsOnlyIfItIsToldTo() {
    ready(ofThree(0).founding(true), ofThree(1).founding(true)).get(0).kv().put(KEY, KEY);
  }

  @Test
  void oneSeedSwitchesFoundingOffAndInitStillFounds() {
    assertNoCluster("founded only on request", node(0), node(1), node(2).founding(false));
    assertThat(folder.resolve("kv-0/IDENTITY")).doesNotExist();

    node(1).founding(false).init();
    ready(node(0).founding(false), node(1).founding(false)).get(0).kv().put(KEY, KEY);
  }

  @Test
  void backupsAtOneSeedPreventFoundingUntilTheyAreMoved() throws IOException {
    Path backups = Files.createDirectories(folder.resolve("backups"));
    Files.writeString(backups.resolve("MOMENTS"), "kvorum-moments 1\n");
    assertNoCluster(
        "run kv restore", node(0), node(1).checkBackupsBeforeFounding(backups), node(2));

    List<CompletableFuture<KvNode>> starts =
        Stream.of(0, 1, 2).map(i -> begin(node(i).checkBackupsBeforeFounding(backups))).toList();
    await().during(Duration.ofSeconds(6)).atMost(PATIENCE).until(started::isEmpty);
    Files.move(backups, folder.resolve("moved"));
    starts.forEach(start -> start.join().kv().put(KEY, KEY));
  }

  @Test
  void aNodeBesideBackupsDoesNotAdviseAFounding() throws IOException {
    Path backups = Files.createDirectories(folder.resolve("backups"));
    Files.writeString(backups.resolve("MOMENTS"), "kvorum-moments 1\n");
    for (KvNode.Builder node :
        List.of(
            node(0).seeds(addresses.get(0)).replicas(1),
            unconnected(1).group("kv-1=" + addresses.get(1)))) {
      node.founding(false).checkBackupsBeforeFounding(backups).startTimeout(LONGER_THAN_FOUNDING);
      assertThatThrownBy(node::start)
          .hasMessageContaining("holds the backups of an earlier cluster")
          .hasMessageNotContainingAny("kv init", "no member answers");
    }
  }

  @Test
  void anUnreadableFolderPreventsFoundingButNotJoining() throws IOException {
    Path backups = Files.createSymbolicLink(folder.resolve("loop"), folder.resolve("loop"));
    assertNoCluster(
        "cannot be read", node(0).checkBackupsBeforeFounding(backups), node(1), node(2));

    node(1).init();
    ready(node(0).checkBackupsBeforeFounding(backups), node(1));
  }

  @Test
  void namedMembersFoundOnlyWhileFoundingIsOn() {
    List<KvNode> off = Stream.of(0, 1).map(i -> begin(named(i).founding(false)).join()).toList();
    assertThatThrownBy(() -> off.get(0).awaitLeader(LONGER_THAN_FOUNDING))
        .isInstanceOf(UnavailableException.class);
    closeAll();
    ready(named(0), named(1)).get(0).kv().put(KEY, KEY);
    closeAll();

    List<KvNode> again =
        ready(named(0).founding(false), named(1).founding(false).dataDir(folder.resolve("new")));
    assertThat(again.get(1).kv().get(KEY)).isEqualTo(KEY);
    again.stream()
        .map(node -> node.groups().add("further", pair()))
        .toList()
        .get(0)
        .kv()
        .put(KEY, KEY);
  }

  /* The first seed would found. The others outlast it, so its message gives their reasons. */
  private void assertNoCluster(String reason, KvNode.Builder first, KvNode.Builder... others) {
    List<CompletableFuture<KvNode>> starts =
        Stream.of(others)
            .map(seed -> begin(seed.startTimeout(LONGER_THAN_FOUNDING.plusSeconds(5))))
            .toList();
    assertThatThrownBy(begin(first.startTimeout(LONGER_THAN_FOUNDING))::join)
        .cause()
        .isInstanceOf(UnavailableException.class)
        .hasMessageContaining(reason);
    starts.forEach(
        start -> assertThatThrownBy(start::join).hasCauseInstanceOf(UnavailableException.class));
  }

  private static void assertTakesNoWrite(ReplicatedKv kv) {
    assertThatThrownBy(() -> kv.put(KEY, KEY))
        .isInstanceOf(UnavailableException.class)
        .hasMessageContaining("until it has 2 voters");
  }

  private static long voters(KvNode node) {
    return node.members().values().stream()
        .filter(member -> member.role() == GroupMember.Role.VOTER)
        .count();
  }

  private KvNode.Builder unconnected(int i) {
    return KvNode.builder()
        .dataDir(folder.resolve("kv-" + i))
        .peer("kv-" + i, addresses.get(i))
        .requestTimeout(PATIENCE)
        .startTimeout(PATIENCE);
  }

  private KvNode.Builder node(int i) {
    return unconnected(i).seeds(String.join(",", addresses.subList(0, 3))).replicas(3);
  }

  private KvNode.Builder emptied(int i) {
    return node(i).dataDir(folder.resolve("empty-" + i));
  }

  private KvNode.Builder named(int i) {
    return unconnected(i).group(pair());
  }

  private KvNode.Builder beyondLoopback(int i) {
    assumeTrue(TestWorld.isSimulated(), "its addresses exist only in the simulation");
    return unconnected(i).peer("kv-" + i, "10.0.0." + (i + 1) + ":7101").insecureTransport();
  }

  private KvNode.Builder remote(int i) {
    return beyondLoopback(i).seeds("10.0.0.1:7101,10.0.0.2:7101,10.0.0.3:7101").replicas(3);
  }

  private KvNode.Builder ofThree(int i) {
    return unconnected(i).group(trio());
  }

  private String trio() {
    return pair() + ",kv-2=" + addresses.get(2);
  }

  private String pair() {
    return "kv-0=" + addresses.get(0) + ",kv-1=" + addresses.get(1);
  }

  private CompletableFuture<KvNode> begin(KvNode.Builder builder) {
    return CompletableFuture.supplyAsync(
        () -> {
          KvNode node = builder.start();
          started.add(node);
          return node;
        },
        task -> new Thread(task).start());
  }

  private List<KvNode> ready(KvNode.Builder... builders) {
    List<KvNode> nodes =
        Stream.of(builders).map(this::begin).toList().stream()
            .map(CompletableFuture::join)
            .toList();
    await().atMost(PATIENCE).until(() -> nodes.stream().allMatch(node -> node.ready().isYes()));
    return nodes;
  }
}
