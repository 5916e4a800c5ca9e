// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.GroupMember;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KvSnapshot;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.OutcomeUnknownException;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Routes;
import io.kvorum.api.UnavailableException;
import io.kvorum.raft.ClusterStatus;
import io.kvorum.raft.KvGroup;
import io.kvorum.raft.KvNode;
import io.kvorum.testkit.FreePorts;
import io.kvorum.testkit.simulation.Simulated;
import io.kvorum.testkit.simulation.TestWorld;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.awaitility.core.ConditionTimeoutException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Nodes with one configuration come and go under writes, and nobody changes the members. */
@Tag("slow")
@Timeout(600)
@Simulated
final class PlacedClusterTest {

  private static final Duration PATIENCE = Duration.ofMinutes(3);
  private static final List<String> FIRST_THREE = List.of("kv-0", "kv-1", "kv-2");

  @TempDir Path folder;

  private final List<String> addresses =
      FreePorts.choose(10).stream().map(port -> "127.0.0.1:" + port).toList();
  private final Map<Integer, KvNode> nodes = new ConcurrentHashMap<>();
  private final Queue<String> acknowledged = new ConcurrentLinkedQueue<>();
  private final AtomicBoolean writes = new AtomicBoolean(true);
  private CompletableFuture<Void> writer = CompletableFuture.completedFuture(null);

  private int replicas = 3;
  private volatile long longestPutNanos;

  @AfterEach
  void closeAll() {
    writes.set(false);
    nodes.values().stream().forEach(KvNode::close);
  }

  @Test
  void threeNodesBecomeTenAndThreeAgain() {
    builder(0).replicas(3).init();
    start(0, 1, 2);
    awaitVoters(FIRST_THREE);
    write(node(0).kv());
    start(3, 4, 5, 6, 7, 8, 9);
    awaitVoters(FIRST_THREE);
    assertThat(node(0).members().values())
        .filteredOn(member -> member.role() == GroupMember.Role.LEARNER)
        .hasSize(7);
    var _ = node(9).kv().put(bytes("by a learner"), bytes("x"));
    assertThat(node(8).kv().get(bytes("by a learner"))).isEqualTo(bytes("x"));

    stop(9, 8, 7, 6, 5, 4, 3);
    awaitMoreWrites();
    node(0).cluster().setRepairDelay(Duration.ofSeconds(1));
    until(() -> node(0).members().size() == 3);
    node(0).cluster().setRepairDelay(Duration.ofHours(1));

    start(3); // on the volume of a learner that was forgotten
    assertNothingLost(node(3).kv());
    if (TestWorld
        .isSimulated()) { // on a real machine, nodes that start take the voters' processors
      assertThat(Duration.ofNanos(longestPutNanos)).isLessThan(Duration.ofMillis(500));
    }
  }

  @Test
  void aLostVoterIsReplacedAndTakenInAgain() {
    String listed =
        IntStream.range(0, 3)
            .mapToObj(i -> "kv-" + i + "=" + addresses.get(i))
            .collect(Collectors.joining(","));
    IntStream.range(0, 3).forEach(i -> nodes.put(i, plain(i).group(listed).start()));
    node(0).awaitLeader(PATIENCE);
    assertThatThrownBy(() -> node(0).cluster().pause())
        .isInstanceOf(InvalidArgumentException.class);
    for (int i = 0; i < 3; i++) { // the running cluster switches over
      stop(i);
      start(i);
    }
    start(3);
    write(node(3).kv());

    node(3).cluster().pause();
    node(3).cluster().setRepairDelay(Duration.ofSeconds(1));
    stop(1);
    until(() -> node(3).cluster().status().activity().equals("paused"));
    ClusterStatus status = node(3).cluster().status();
    assertThat(status.groups().get(0).voters()).isEqualTo(FIRST_THREE);
    assertThat(status.groups().get(0).lacking()).isPositive();
    assertThat(status.canStop("kv-0")).isFalse();
    assertThat(status.canStop("kv-3")).isTrue();
    node(3).cluster().resume();
    awaitVoters(List.of("kv-0", "kv-2", "kv-3"));
    node(3).cluster().setRepairDelay(Duration.ofHours(1));

    start(1); // its log still counts it as a voter
    awaitVoters(FIRST_THREE);

    stop(1, 2); // the demoted node must outlive a time without a leader
    until(() -> node(3).leader().isEmpty());
    start(1, 2);
    until(() -> node(3).ready().isYes());
    awaitMoreWrites();
    assertNothingLost(node(3).kv());
    assertThat(nodes.values()).allMatch(node -> node.failure().isEmpty());
  }

  @Test
  void aLearnerKnowsAnOpenSnapshotAndKeepsItAsTheLeader() {
    Duration retention = Duration.ofSeconds(2);
    builder(0).replicas(3).init();
    start(0, 1, 2);
    awaitVoters(FIRST_THREE);
    nodes.put(3, builder(3).replicas(3).retention(retention).start());
    until(() -> node(3).ready().isYes());
    var _ = node(1).kv().put(bytes("k"), bytes("old"));
    try (KvSnapshot snapshot = node(1).kv().snapshot()) {
      var _ = node(1).kv().put(bytes("k"), bytes("new"));
      until(() -> node(3).statistics().oldestSnapshot().isPresent());

      node(2).cluster().drain("kv-0", PATIENCE);
      awaitVoters(List.of("kv-1", "kv-2", "kv-3"));
      node(3).transferLeadership("kv-3", PATIENCE);

      await()
          .during(retention.multipliedBy(3))
          .atMost(PATIENCE)
          .until(
              () -> Arrays.equals(node(3).kv().get(bytes("k"), snapshot.options()), bytes("old")));
    }
  }

  @Test
  void furtherGroupsAreRepairedAndDrained() {
    builder(0).replicas(3).init();
    start(0, 1, 2, 3);
    awaitVoters(FIRST_THREE);
    node(0).cluster().createGroup("a", PATIENCE);
    node(3).cluster().createGroup("b", PATIENCE);
    node(0).groups().route(Routes.all("a").from(bytes("5"), "b"));
    write(node(0).groups().sharded());
    awaitMoreWrites();

    until(() -> !node(3).groups().all().isEmpty());
    node(0).cluster().setRepairDelay(Duration.ofSeconds(1));
    stop(3);
    awaitVoters(FIRST_THREE);
    node(0).cluster().setRepairDelay(Duration.ofHours(1));

    start(3); // with copies that are outdated
    node(0).cluster().drain("kv-1", PATIENCE);
    awaitVoters(List.of("kv-0", "kv-2", "kv-3"));
    until(() -> node(1).groups().all().isEmpty());
    awaitMoreWrites();
    assertNothingLost(node(1).groups().sharded());
  }

  @Test
  @Tag("nightly")
  void anOperatorWhoWaitsOnlyForReadyExchangesAllHosts() {
    builder(0).init();
    start(0, 1, 2);
    awaitVoters(FIRST_THREE);
    node(0).cluster().createGroup("a", PATIENCE);
    node(0).groups().route(Routes.all("a"));
    awaitVoters(FIRST_THREE);
    var _ = node(0).groups().sharded().put(bytes("before"), bytes("x"));

    stop(2);
    start(3);
    stop(1);
    nodes.put(4, builder(4).peer("kv-4", addresses.get(1)).replicas(replicas).start());
    until(() -> node(4).ready().isYes());
    stop(0);

    var _ = node(4).kv().put(bytes("after"), bytes("x"));
    var _ = node(4).groups().sharded().put(bytes("after"), bytes("x"));
    assertThat(node(3).groups().sharded().get(bytes("before"))).isEqualTo(bytes("x"));
  }

  @Test
  void anOutdatedCopyMakesWayForANewOne() {
    builder(0).replicas(3).init();
    start(0, 1, 2);
    node(0).cluster().createGroup("a", PATIENCE);
    until(() -> node(2).groups().all().containsKey("a"));
    awaitVoters(FIRST_THREE);

    stop(2);
    node(0).groups().get("a").removeMember("kv-2", PATIENCE);
    var _ = node(0).groups().get("a").kv().put(bytes("later"), bytes("x"));
    start(2); // its copy counts it as a voter, and only two others have the data
    awaitVoters(FIRST_THREE);
    assertThat(node(2).groups().get("a").kv().get(bytes("later"))).isEqualTo(bytes("x"));
  }

  @Test
  @Simulated(false)
  void aGroupThatIsRestoredElsewhereIsPlacedThereAndItsOldReplicaIsKept() {
    replicas = 1;
    builder(0).init();
    start(0, 1, 2);
    until(() -> node(0).members().size() == 3);
    node(0).cluster().createGroup("beside-the-first", PATIENCE);
    node(0).cluster().createGroup("a", PATIENCE);
    node(0).groups().route(Routes.all("a"));
    List<List<String>> elsewhere = List.of(List.of("kv-1"), List.of("kv-2"));
    int lost =
        1 + elsewhere.indexOf(await().atMost(PATIENCE).until(this::votersOfA, elsewhere::contains));
    int other = 3 - lost;
    var _ = node(0).groups().sharded().put(bytes("kept"), bytes("x"));
    var _ = node(0).backup(folder.resolve("backups"));
    stop(lost);

    var _ = node(other).groups().restore("a", folder.resolve("backups"));

    until(() -> votersOfA().equals(List.of("kv-" + other)));
    start(lost);
    until(() -> Files.isDirectory(folder.resolve("kv-" + lost).resolve("outdated")));
    assertThat(node(lost).groups().sharded().get(bytes("kept"))).isEqualTo(bytes("x"));
  }

  private List<String> votersOfA() {
    return node(0).cluster().status().groups().stream()
        .filter(group -> group.name().equals("a"))
        .flatMap(group -> group.voters().stream())
        .toList();
  }

  @Test
  void groupsThatWereMadeByHandAreLeftAlone() {
    replicas = 1;
    builder(0).init();
    start(0, 1, 2, 3);
    String members =
        IntStream.of(0, 1, 3)
            .mapToObj(i -> "kv-" + i + "=" + addresses.get(i))
            .collect(Collectors.joining(","));
    IntStream.of(0, 1, 3).forEach(i -> node(i).groups().add("shared", members));
    until(() -> node(3).groups().get("shared").ready().isYes());
    KvGroup own = node(2).groups().add("a", "kv-2=" + addresses.get(2));
    var _ = own.kv().put(bytes("own"), bytes("x"));

    // The loop would forget kv-3 before kv-2.
    stop(3, 2);
    node(0).cluster().setRepairDelay(Duration.ofSeconds(1));
    until(() -> !node(0).members().containsKey("kv-2"));
    node(0).cluster().setRepairDelay(Duration.ofHours(1));
    assertThat(node(0).members()).containsKey("kv-3");
    assertThat(node(0).groups().get("shared").members()).containsKey("kv-3");

    // Its group has the name of a placed one now, and the later log entry with members.
    start(3);
    node(0).cluster().createGroup("a", PATIENCE);
    start(2);
    for (int i = 0; node(2).groups().all().keySet().stream().allMatch("a"::equals); i++) {
      node(0).cluster().createGroup("b" + i, PATIENCE); // until its loop has passed "a"
    }
    assertThat(node(2).groups().get("a").kv().get(bytes("own"))).isEqualTo(bytes("x"));
    assertThat(node(0).cluster().status().groups())
        .filteredOn(group -> group.name().equals("a"))
        .flatExtracting(ClusterStatus.Group::voters)
        .hasSize(1)
        .doesNotContain("kv-2");
  }

  @Test
  void aPausedLoopDeletesNoCopyThatWasMadeByHand() {
    replicas = 1;
    builder(0).init();
    start(0, 1);
    until(() -> node(0).members().size() == 2);
    node(0).cluster().createGroup("a", PATIENCE);
    node(0).cluster().pause();
    KvNode voter = node(votersOfA().contains("kv-0") ? 0 : 1);
    KvNode other = node(voter.id().equals("kv-0") ? 1 : 0);

    KvGroup joined = other.groups().join("a");
    until(() -> joined.ready().isYes() || !other.groups().all().containsKey("a"));
    assertThat(other.groups().all()).containsEntry("a", joined);
    voter.groups().get("a").removeMember(other.id(), PATIENCE);
    until(() -> votersOfA().equals(List.of(voter.id())) && !joined.ready().isYes());
    for (int i = 0;
        other.groups().all().keySet().stream().filter(n -> !n.equals("a")).count() < 2;
        i++) {
      node(0).cluster().createGroup("b" + i, PATIENCE); // until its loop has passed "a" twice
    }
    assertThat(other.groups().all()).containsEntry("a", joined);

    node(0).cluster().resume();
    until(() -> !other.groups().all().containsValue(joined));
  }

  @Test
  void aLearnerFindsNodesThatHaveMovedAndOutlivesItsRemoval() {
    replicas = 1;
    builder(0).init();
    start(0, 3);

    stop(0); // and back at the second seed
    nodes.put(0, builder(0).peer("kv-0", addresses.get(1)).replicas(1).start());
    var _ = node(3).kv().put(bytes("moved"), bytes("x"));

    node(3).removeMember("kv-3", PATIENCE);
    stop(3);
    start(3); // on the volume that it has kept
    assertThat(node(3).kv().get(bytes("moved"))).isEqualTo(bytes("x"));
  }

  @Test
  void theRemovalOfALearnerGoesOnWhenItsCallerHasNoTimeLeft() {
    builder(0).replicas(3).init();
    start(0, 1, 2, 3);
    awaitVoters(FIRST_THREE);
    node(0).cluster().createGroup("a", PATIENCE);
    node(0).transferLeadership("kv-0", PATIENCE);
    stop(3);

    assertThatThrownBy(() -> node(0).removeMember("kv-3", Duration.ofMillis(1)))
        .isInstanceOf(UnavailableException.class);

    await().atMost(Duration.ofSeconds(30)).until(() -> !node(0).members().containsKey("kv-3"));
  }

  @Test
  void aLearnerFindsVotersThatHaveLeftAllAddressesItKnows() {
    builder(0).replicas(3).init();
    start(0, 1, 2);
    awaitVoters(FIRST_THREE);
    start(3);

    stop(0, 1, 2);
    String seeds = String.join(",", addresses.subList(4, 7));
    for (int i = 0; i < 3; i++) {
      nodes.put(i, plain(i).peer("kv-" + i, addresses.get(4 + i)).seeds(seeds).replicas(3).start());
    }

    var _ = node(3).kv().put(bytes("moved"), bytes("x"));
    assertThat(node(3).kv().get(bytes("moved"))).isEqualTo(bytes("x"));
  }

  private KvNode.Builder plain(int i) {
    return KvNode.builder()
        .dataDir(folder.resolve("kv-" + i))
        .peer("kv-" + i, addresses.get(i))
        .requestTimeout(Duration.ofMinutes(1));
  }

  private KvNode.Builder builder(int i) {
    return plain(i).seeds(String.join(",", addresses.subList(0, 3)));
  }

  private void start(int... numbers) {
    IntStream.of(numbers).forEach(i -> nodes.put(i, builder(i).replicas(replicas).start()));
    IntStream.of(numbers).forEach(i -> until(() -> node(i).ready().isYes()));
  }

  private void stop(int... numbers) {
    IntStream.of(numbers).forEach(i -> Objects.requireNonNull(nodes.remove(i)).close());
  }

  private KvNode node(int i) {
    return Objects.requireNonNull(nodes.get(i));
  }

  private void awaitVoters(List<String> voters) {
    until(() ->
        node(0).cluster().status().groups().stream()
            .allMatch(group -> group.voters().equals(voters) && group.lacking() == 0));
  }

  private void until(BooleanSupplier condition) {
    try {
      await().atMost(PATIENCE).until(condition::getAsBoolean);
    } catch (ConditionTimeoutException e) {
      throw new AssertionError(
          node(0).cluster().status()
              + "\n"
              + nodes.values().stream()
                  .map(node -> node.id() + ": " + node.ready().reason())
                  .toList(),
          e);
    }
  }

  private void write(ReplicatedKv kv) {
    writer =
        CompletableFuture.runAsync(
            () -> {
              for (int i = 0; writes.get(); i++) {
                String key = i % 10 + "/" + i;
                long began = System.nanoTime();
                try {
                  var _ = kv.put(bytes(key), bytes(key));
                  acknowledged.add(key);
                } catch (UnavailableException | OutcomeUnknownException e) {
                  // not acknowledged
                }
                longestPutNanos = Math.max(longestPutNanos, System.nanoTime() - began);
                LockSupport.parkNanos(20_000_000); // a light load
              }
            },
            task -> new Thread(task, "writer").start());
  }

  private void awaitMoreWrites() {
    int before = acknowledged.size();
    until(() -> acknowledged.size() > before + 10 || writer.isDone());
  }

  private void assertNothingLost(ReplicatedKv kv) {
    writes.set(false);
    writer.join();
    assertThat(acknowledged).isNotEmpty();
    Set<String> found = new HashSet<>();
    try (MvccCursor cursor = kv.openCursor(KeyRange.all(), false, ReadOptions.linearizable())) {
      while (cursor.next()) {
        found.add(new String(cursor.key(), UTF_8));
      }
    }
    assertThat(found).containsAll(acknowledged);
  }

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }
}
