// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.GroupMember;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.LogPosition;
import io.kvorum.api.StoreFailedException;
import io.kvorum.api.UnavailableException;
import io.kvorum.fsm.wire.Request;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.internal.node.resources.ReplicaIdentity;
import io.kvorum.rules.ShortTimeout;
import io.kvorum.store.DurableFiles;
import io.kvorum.testkit.FreePorts;
import io.kvorum.testkit.GeneratedValue;
import io.kvorum.testkit.simulation.Simulated;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A group grows from one replica to three while it is written to, and lets replicas go. */
@Timeout(180)
@Tag("slow")
class MembersTest {

  private static final Duration PATIENCE = Duration.ofSeconds(60);
  private static final byte[] KEY = "k".getBytes(UTF_8);

  @TempDir Path folder;
  private final Map<String, String> addresses = new LinkedHashMap<>();
  private final Map<String, KvNode> nodes = new LinkedHashMap<>();

  @BeforeEach
  void choosePorts() throws IOException {
    List<Integer> ports = FreePorts.choose(4);
    for (int i = 0; i < ports.size(); i++) {
      addresses.put("n" + (i + 1), "127.0.0.1:" + ports.get(i));
    }
  }

  @AfterEach
  void close() {
    nodes.values().forEach(KvNode::close);
  }

  private KvNode.Builder described(String id) {
    return KvNode.builder().dataDir(folder.resolve(id)).peer(id, addresses.get(id));
  }

  private KvNode start(String id, KvNode.Builder builder) {
    KvNode node = builder.start();
    nodes.put(id, node);
    return node;
  }

  private void awaitMembers(String... ids) {
    await()
        .atMost(PATIENCE)
        .until(() -> nodes.values().stream().allMatch(n -> is(n, List.of(ids))));
  }

  private static boolean is(KvNode node, List<String> ids) {
    return voters(node).equals(ids);
  }

  private static String address(KvNode node, String member) {
    return Objects.requireNonNull(node.members().get(member)).address();
  }

  private static List<String> voters(KvNode node) {
    return node.members().values().stream()
        .filter(member -> member.role() == GroupMember.Role.VOTER)
        .map(GroupMember::id)
        .toList();
  }

  @Test
  void oneReplicaBecomesThreeAndLosesNothing() {
    KvNode first = start("n1", described("n1"));
    List<byte[]> written = new ArrayList<>();
    for (String id : List.of("n2", "n3")) {
      written.add(id.getBytes(UTF_8));
      first.kv().put(id.getBytes(UTF_8), KEY);
      start(id, described(id).seeds(addresses.get("n1")));
      await()
          .atMost(PATIENCE)
          .until(() -> {
            written.add(("w" + written.size()).getBytes(UTF_8));
            first.kv().put(written.get(written.size() - 1), KEY);
            return voters(first).contains(id);
          });
    }
    awaitMembers("n1", "n2", "n3");
    // Each of the new ones counts: the first one is not needed any more.
    KvNode last = nodes.get("n3");
    await()
        .atMost(PATIENCE)
        .until(() -> last.appliedPosition().compareTo(first.appliedPosition()) >= 0);
    nodes.remove("n1").close();
    for (byte[] key : written) {
      assertThat(last.kv().withTimeout(PATIENCE).get(key)).isEqualTo(KEY);
    }
    // It comes back as it was started first, and as one of three.
    start("n1", described("n1"));
    awaitMembers("n1", "n2", "n3");
    assertThat(nodes.get("n1").kv().withTimeout(PATIENCE).get(KEY)).isNull();
  }

  /** The log does not reach back to the beginning, so the new one gets a copy first. */
  @Test
  void aNewMemberLearnsBeforeItVotes() {
    KvNode first = start("n1", described("n1").checkpointBytes(1 << 20));
    for (int i = 0; i < 8; i++) {
      first.kv().put(KEY, new byte[1 << 20]);
    }
    await()
        .atMost(PATIENCE)
        .until(() -> first.checkpoint(PATIENCE) != null && first.logBacklog().firstIndex() > 0);
    // A learner without room for the parts of a large value stays a learner.
    await().atMost(PATIENCE).until(() -> first.featureLevel() >= Request.PARTS_LEVEL);
    first.kv().putStream("large".getBytes(UTF_8), new GeneratedValue(1, 5 << 20).stream());
    start("n2", described("n2").seeds(addresses.get("n1")).diskReserve(Long.MAX_VALUE / 2));
    GroupMember learner =
        await().atMost(PATIENCE).until(() -> first.members().get("n2"), Objects::nonNull);

    assertThat(learner.role()).isEqualTo(GroupMember.Role.LEARNER);
    assertThat(learner.leads()).isFalse();
    assertThat(ShortTimeout.failure(timeout -> first.removeMember("n2", timeout), "being taken in"))
        .isInstanceOf(UnavailableException.class)
        .hasMessageContaining("n2 is just being taken in");
    nodes.remove("n2").close();
    KvNode second = start("n2", described("n2").seeds(addresses.get("n1")));
    awaitMembers("n1", "n2");
    assertThat(second.kv().withTimeout(PATIENCE).get(KEY)).hasSize(1 << 20);
  }

  @Test
  void theMembersSayWhoIsAwayAndWhy() {
    for (String id : List.of("n1", "n2", "n3")) {
      start(id, described(id).group(group("n1", "n2", "n3")));
    }
    KvNode asked = nodes.get("n1");
    asked.kv().withTimeout(PATIENCE).put(KEY, KEY);
    nodes.remove("n3").close();
    await()
        .atMost(PATIENCE)
        .untilAsserted(() -> {
          asked.kv().withTimeout(PATIENCE).put(KEY, KEY);
          assertThat(asked.members().values())
              .extracting(GroupMember::reachable)
              .containsExactly(true, true, false);
          GroupMember away = Objects.requireNonNull(asked.members().get("n3"));
          assertThat(away.trouble()).contains("connection refused");
          assertThat(away.entriesBehind()).matches(behind -> behind.orElse(0) > 0);
        });
    assertThat(asked.members().values()).filteredOn(GroupMember::leads).hasSize(1);
    assertThatThrownBy(() -> asked.replaceMember("n3", "n3", addresses.get("n4"), PATIENCE))
        .isInstanceOf(InvalidArgumentException.class)
        .hasMessageContaining("does not replace itself");
    KvNode joined = start("n4", described("n4").seeds(addresses.get("n2")));
    asked.replaceMember("n3", "n4", addresses.get("n4"), PATIENCE);
    awaitMembers("n1", "n2", "n4");
    assertThat(joined.kv().withTimeout(PATIENCE).get(KEY)).isEqualTo(KEY);
  }

  @Test
  void aDirectoryOfOneDoesNotStartAsOneOfThree() {
    start("n1", described("n1")).kv().put(KEY, KEY);
    nodes.remove("n1").close();
    assertThatThrownBy(() -> described("n1").group(group("n1", "n2", "n3")).start())
        .isInstanceOf(InvalidArgumentException.class)
        .hasMessageContaining("belongs to the group of n1")
        .hasMessageContaining("seeds(");
  }

  /** As when a line of one service's settings was copied into another one's. */
  @Test
  void anAddressThatStandsInTwoGroupsServesOne() throws IOException {
    addresses.put("n5", "127.0.0.1:" + FreePorts.choose(1).get(0));
    for (String id : List.of("n1", "n2", "n3")) {
      start(id, described(id).group(group("n1", "n2", "n3")));
    }
    KvNode shared = nodes.get("n3");
    shared.kv().withTimeout(PATIENCE).put(KEY, "ours".getBytes(UTF_8));
    for (String id : List.of("n4", "n5")) {
      start(id, described(id).group(group("n3", "n4", "n5")).founding(true));
    }
    nodes.get("n4").kv().withTimeout(PATIENCE).put(KEY, "theirs".getBytes(UTF_8));
    nodes.get("n5").kv().withTimeout(PATIENCE).put(KEY, "theirs".getBytes(UTF_8));
    assertThat(shared.kv().withTimeout(PATIENCE).get(KEY)).isEqualTo("ours".getBytes(UTF_8));
    assertThat(shared.leader()).get().isIn("n1", "n2", "n3");
    assertThat(shared.failure()).isEmpty();
  }

  private String group(String... ids) {
    return Stream.of(ids).map(id -> id + "=" + addresses.get(id)).collect(Collectors.joining(","));
  }

  @Test
  void aRemovedReplicaStopsAndTheOthersGoOn() {
    for (String id : List.of("n1", "n2", "n3")) {
      start(id, described(id).group(group("n1", "n2", "n3")));
    }
    nodes.get("n1").kv().withTimeout(PATIENCE).put(KEY, KEY);
    KvNode leader =
        await()
            .atMost(PATIENCE)
            .until(
                () -> nodes.values().stream().filter(KvNode::isLeader).findFirst(),
                o -> o.isPresent())
            .orElseThrow();
    nodes.get("n2").removeMember(leader.id(), PATIENCE); // the leader itself, asked elsewhere
    nodes.get("n2").removeMember(leader.id(), PATIENCE); // done once
    await().atMost(PATIENCE).until(() -> leader.failure().isPresent());
    assertThat(leader.failure().orElseThrow())
        .isInstanceOf(StoreFailedException.class)
        .hasMessageContaining("was removed from its group");
    nodes.remove(leader.id()).close();
    KvNode left = nodes.values().iterator().next();
    assertThat(left.members()).hasSize(2).doesNotContainKey(leader.id());
    assertThat(left.kv().withTimeout(PATIENCE).get(KEY)).isEqualTo(KEY);
    nodes.values().stream().filter(n -> n != left).findFirst().orElseThrow().close();
    String away =
        left.members().keySet().stream().filter(id -> !id.equals(left.id())).findFirst().get();
    assertThatThrownBy(() -> left.removeMember(away, Duration.ofSeconds(2)))
        .isInstanceOf(UnavailableException.class);
  }

  /** The log names the old address for ever, and who has lost its directory reads it anew. */
  @Test
  void aReplicaWithANewDirectoryFindsOneThatHadMovedBefore() throws IOException {
    for (String id : List.of("n1", "n2", "n3")) {
      start(id, described(id).group(group("n1", "n2", "n3")));
    }
    nodes.get("n1").kv().withTimeout(PATIENCE).put(KEY, KEY);
    nodes.remove("n2").close();
    addresses.put("n2", addresses.get("n4"));
    KvNode moved = start("n2", described("n2").group(group("n1", "n2", "n3")));
    moved.kv().withTimeout(PATIENCE).put(KEY, KEY);

    nodes.remove("n1").close();
    DurableFiles.deleteTree(folder.resolve("n1"));
    KvNode back = start("n1", described("n1").group(group("n1", "n2", "n3")));
    await()
        .atMost(PATIENCE)
        .until(() -> back.appliedPosition().compareTo(moved.appliedPosition()) >= 0);
    moved.transferLeadership("n2", PATIENCE);

    assertThat(address(back, "n2")).isEqualTo(addresses.get("n2"));
    assertThat(back.kv().withTimeout(PATIENCE).get(KEY)).isEqualTo(KEY);
  }

  /** As when a service manager starts again whatever has ended. */
  @ParameterizedTest
  @CsvSource({"false, false", "false, true", "true, false", "true, true"})
  void aRemovedReplicaThatStartsAgainSaysSo(boolean away, boolean joins) {
    for (String id : List.of("n1", "n2", "n3")) {
      start(id, described(id).group(group("n1", "n2", "n3")));
    }
    KvNode left = nodes.get("n1");
    left.kv().withTimeout(PATIENCE).put(KEY, KEY);
    // Two make a commit. A directory that has never taken part would join as a new one.
    await()
        .atMost(PATIENCE)
        .until(() -> ReplicaIdentity.find(folder.resolve("n3")).orElseThrow().isAdmitted());
    if (away) {
      nodes.remove("n3").close();
    }
    left.removeMember("n3", PATIENCE);
    if (!away) {
      nodes.remove("n3").close();
    }
    KvNode.Builder again = described("n3");
    assertThatThrownBy(
            () -> {
              KvNode removed =
                  start(
                      "n3",
                      joins
                          ? again.seeds(addresses.get("n1"))
                          : again.group(group("n1", "n2", "n3")));
              await().atMost(PATIENCE).until(() -> removed.failure().isPresent());
              throw removed.failure().orElseThrow();
            })
        .hasMessageContaining("was removed from its group")
        .hasMessageContaining("move its data directory away")
        .hasMessageContaining("seeds(");
    assertThat(voters(left)).containsExactly("n1", "n2");
    assertThat(left.kv().withTimeout(PATIENCE).get(KEY)).isEqualTo(KEY);
  }

  /** As when a host is replaced, and the new one gets the old one's name. */
  @Test
  void aReplicaComesBackUnderAnotherAddress() {
    for (String id : List.of("n1", "n2", "n3")) {
      start(id, described(id).group(group("n1", "n2", "n3")));
    }
    KvNode first = nodes.get("n1");
    first.kv().withTimeout(PATIENCE).put(KEY, KEY);
    nodes.remove("n3").close();
    first.removeMember("n3", PATIENCE);
    start(
        "n3",
        KvNode.builder()
            .dataDir(folder.resolve("new"))
            .peer("n3", addresses.get("n4"))
            .seeds(addresses.get("n1")));
    awaitMembers("n1", "n2", "n3");
    nodes.remove("n2").close(); // the new one is needed from now on
    first.kv().withTimeout(PATIENCE).put(KEY, "new".getBytes(UTF_8));
    assertThat(nodes.get("n3").kv().withTimeout(PATIENCE).get(KEY))
        .isEqualTo("new".getBytes(UTF_8));
  }

  /** The settings of the others still name the old one, also when they start again. */
  @Test
  void aReplicaThatMovesIsFollowed() {
    for (String id : List.of("n1", "n2", "n3")) {
      start(id, described(id).group(group("n1", "n2", "n3")));
    }
    nodes.get("n1").kv().withTimeout(PATIENCE).put(KEY, KEY);
    String group = group("n1", "n2", "n3");
    nodes.remove("n3").close();
    addresses.put("n3", addresses.get("n4"));
    KvNode moved = start("n3", described("n3").group(group("n1", "n2", "n3")));
    LogPosition goal = nodes.get("n1").kv().withTimeout(PATIENCE).put(KEY, KEY).position();
    assertThat(moved.awaitApplied(goal.index(), PATIENCE)).isGreaterThanOrEqualTo(goal);
    nodes.remove("n2").close(); // from now on the one that moved is needed
    nodes.get("n1").kv().withTimeout(PATIENCE).put(KEY, KEY);
    nodes.remove("n1").close();
    KvNode again = start("n1", described("n1").group(group));
    again.kv().withTimeout(PATIENCE).put(KEY, KEY);
    assertThat(address(again, "n3")).isEqualTo(addresses.get("n4"));
  }

  /** As when a whole service is moved to other hosts at once. */
  @Test
  void allMoveAndFindEachOtherByALookup() {
    for (String id : List.of("n1", "n2")) {
      start(id, described(id).group(group("n1", "n2")));
    }
    nodes.get("n1").kv().withTimeout(PATIENCE).put(KEY, KEY);
    List.copyOf(nodes.keySet()).forEach(id -> nodes.remove(id).close());
    Map<String, String> moved = Map.of("n1", addresses.get("n3"), "n2", addresses.get("n4"));
    for (String id : moved.keySet()) {
      String old = addresses.get(id);
      addresses.put(id, moved.get(id));
      start(
          id,
          described(id)
              .group(group("n1", "n2"))
              .addresses(member -> Optional.ofNullable(moved.get(member))));
      addresses.put(id, old);
    }
    assertThat(nodes.get("n2").kv().withTimeout(PATIENCE).get(KEY)).isEqualTo(KEY);
  }

  @Test
  @Simulated(false)
  void aLookupMaySpellTheAddressesDifferently() {
    for (String id : List.of("n1", "n2", "n3")) {
      KvNode.Builder node =
          described(id)
              .seeds(addresses.get("n1"))
              .addresses(
                  member -> Optional.of(addresses.get(member).replace("127.0.0.1", "localhost")));
      if (nodes.isEmpty()) {
        node.init();
      }
      start(id, node);
      await().atMost(PATIENCE).until(() -> nodes.get(id).ready().isYes());
    }
    await()
        .atMost(PATIENCE)
        .untilAsserted(() ->
            assertThat(nodes.get("n1").members().values())
                .hasSize(3)
                .allMatch(member -> member.role() == GroupMember.Role.VOTER)
                .anyMatch(member -> member.address().startsWith("localhost:")));
  }

  /** The log names the old address, also to the one that sends a copy. */
  @Test
  void aReplicaThatMovesWhileItIsAwayGetsACopy() {
    List<String> ids = List.of("n1", "n2", "n3");
    for (String id : ids) {
      start(id, described(id).group(group("n1", "n2", "n3")).checkpointBytes(1 << 20));
    }
    nodes.get("n1").kv().withTimeout(PATIENCE).put(KEY, KEY);
    long has = nodes.get("n3").appliedPosition().index();
    nodes.remove("n3").close();
    for (int i = 0; i < 8; i++) {
      nodes.get("n1").kv().withTimeout(PATIENCE).put(KEY, new byte[1 << 20]);
    }
    for (String id : List.of("n1", "n2")) {
      await()
          .atMost(PATIENCE)
          .until(() -> {
            var _ = nodes.get(id).checkpoint(PATIENCE);
            return nodes.get(id).logBacklog().firstIndex() > has + 1;
          });
    }
    addresses.put("n3", addresses.get("n4"));
    for (String id : List.of("n1", "n2")) {
      nodes.remove(id).close();
      start(id, described(id).group(group("n1", "n2", "n3")));
    }
    LogPosition goal = nodes.get("n1").kv().withTimeout(PATIENCE).put(KEY, KEY).position();
    KvNode moved = start("n3", described("n3").group(group("n1", "n2", "n3")));
    assertThat(moved.awaitApplied(goal.index(), PATIENCE)).isGreaterThanOrEqualTo(goal);
    // One that joins is told where to find it.
    assertThat(nodes.values())
        .allSatisfy(n -> assertThat(address(n, "n3")).isEqualTo(addresses.get("n4")));
  }
}
