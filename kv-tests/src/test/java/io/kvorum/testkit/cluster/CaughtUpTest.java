// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.GroupExistsException;
import io.kvorum.api.GroupMember;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Routes;
import io.kvorum.api.UnavailableException;
import io.kvorum.raft.KvGroup;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.observe.HealthAnswer;
import io.kvorum.store.DurableFiles;
import io.kvorum.testkit.FreePorts;
import io.kvorum.testkit.GeneratedValue;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** An operator who waits for ready() between steps exchanges disks and hosts, and loses nothing. */
@Timeout(400)
@Tag("slow")
final class CaughtUpTest {

  private static final Duration PATIENCE = Duration.ofSeconds(90);
  private static final long NO_ROOM = Long.MAX_VALUE / 2;
  private static final byte[] KEY = "large".getBytes(UTF_8);
  private static final GeneratedValue FIRST = new GeneratedValue(1, 5 << 20);
  private static final GeneratedValue FURTHER = new GeneratedValue(2, 5 << 20);
  private static final String LACKS = "2 parts of large values are still to be fetched";

  @TempDir Path folder;

  private final Map<Integer, KvNode> nodes = new TreeMap<>();
  private List<Integer> ports;

  @BeforeEach
  void choosePorts() throws IOException {
    ports = FreePorts.choose(5);
  }

  @AfterEach
  void close() {
    nodes.values().forEach(KvNode::close);
  }

  @Test
  void everyDiskIsExchanged() throws IOException {
    found(1, 2, 3);
    host("a", 1, 2, 3);
    write(node(1).kv(), FIRST);
    write(group(1).kv(), FURTHER);
    for (int n = 1; n <= 3; n++) {
      lose(n);
      nodes.put(n, described(n).group(members(1, 2, 3)).start());
      awaitReady();
      assertThat(parts(n)).hasSize(4);
      assertThat(node(n).groups().all()).containsOnlyKeys("a");
    }
    expect(node(1).kv(), FIRST);
    expect(group(1).kv(), FURTHER);
  }

  @Test
  void aRunningHostLeavesItsGroupsFirst() throws IOException {
    foundAlone();
    host("a", 1);
    write(node(1).kv(), FIRST);
    write(group(1).kv(), FURTHER);
    nodes.put(2, described(2).seeds(address(1)).start());
    assertThatThrownBy(() -> node(1).replaceMember("n1", "n2", address(2), PATIENCE))
        .isInstanceOf(InvalidArgumentException.class)
        .hasMessageContainingAll("groups [a]", "groups().remove(\"a\"", "groups().join(\"a\")");
    KvGroup joined = node(2).groups().join("a");
    awaitReady();
    assertThat(parts(2)).hasSize(4);
    joined.removeMember("n1", PATIENCE);
    node(2).removeMember("n1", PATIENCE);
    lose(1);
    for (int starts = 0; starts < 2; starts++) {
      expect(node(2).kv(), FIRST);
      expect(group(2).kv(), FURTHER);
      node(2).close();
      nodes.put(2, described(2).seeds(address(1)).start());
      awaitReady();
    }
  }

  @Test
  void aLostHostLeavesItsGroupsWithItsRemoval() throws IOException {
    found(1, 2, 3);
    host("a", 1, 2, 3);
    host("b", 2, 3);
    lose(3);
    assertThatThrownBy(() -> node(1).removeMember("n3", PATIENCE))
        .isInstanceOf(InvalidArgumentException.class)
        .hasMessageContaining("strand the groups [b]");
    await().atMost(PATIENCE).until(() -> node(2).ready().reason().contains("group b: "));
    node(2).groups().remove("b", true);
    nodes.put(4, described(4).seeds(address(1)).start());
    node(1).replaceMember("n3", "n4", address(4), PATIENCE);
    KvGroup added = node(4).groups().add("a", members(1, 2, 4));
    awaitReady();
    await()
        .atMost(PATIENCE)
        .untilAsserted(() -> assertThat(added.members()).containsOnlyKeys("n1", "n2", "n4"));
  }

  @Test
  void aLearnerWithoutThePartsIsNotPromoted() throws IOException {
    foundAlone();
    write(node(1).kv(), FIRST);
    nodes.put(2, described(2).seeds(address(1)).diskReserve(NO_ROOM).start());
    awaitLacking(1, "n2");
    nodes.put(3, described(3).seeds(address(1)).start()); // it waits for its turn
    assertThatThrownBy(() -> node(1).addMember("n2", address(2), Duration.ofSeconds(2)))
        .isInstanceOf(UnavailableException.class);
    assertThat(node(1).members().values())
        .filteredOn(member -> member.role() == GroupMember.Role.VOTER)
        .hasSize(1);
    node(2).close();
    nodes.put(2, described(2).seeds(address(1)).start());
    awaitReady();
    assertThat(parts(2)).hasSize(2);
    assertThat(parts(3)).hasSize(2);
  }

  @Test
  void aMemberWithoutThePartsVotesAndHoldsUpARemoval() throws IOException {
    found(1, 2, 3);
    write(node(1).kv(), FIRST);
    lose(3);
    nodes.put(3, described(3).group(members(1, 2, 3)).diskReserve(NO_ROOM).start());
    awaitLacking(2, "n3");
    nodes.remove(1).close();
    node(2).close();
    nodes.put(2, described(2).group(members(1, 2, 3)).start());
    node(2).awaitLeader(PATIENCE);
    await()
        .atMost(PATIENCE)
        .untilAsserted(() ->
            assertThatThrownBy(() -> node(2).removeMember("n1", Duration.ofSeconds(1)))
                .hasMessageContaining(LACKS));
  }

  @Test
  void aLostPartIsToldOfAndKeepsNoLearnerOut() throws IOException {
    foundAlone();
    write(node(1).kv(), FIRST);
    node(1).close();
    Files.delete(parts(1).get(0));
    found(1);
    nodes.put(2, described(2).seeds(address(1)).start());
    awaitReady();
    for (KvNode node : nodes.values()) {
      await()
          .atMost(PATIENCE)
          .until(() -> node.ready().reason().endsWith("1 parts of large values are lost"));
    }
  }

  @Test
  void aHostWithTheOnlyCopyOfAPartIsRemovedOnceItRunsEmpty() throws IOException {
    found(1, 2, 3);
    write(node(1).kv(), FIRST);
    String part = "parts/" + parts(1).get(0).getFileName();
    close();
    lose(3);
    for (int n = 1; n <= 2; n++) {
      Files.deleteIfExists(folder.resolve("n" + n).resolve(part));
      nodes.put(n, described(n).group(members(1, 2, 3)).start());
    }
    await()
        .atMost(PATIENCE)
        .untilAsserted(() ->
            assertThatThrownBy(() -> node(1).removeMember("n3", Duration.ofSeconds(1)))
                .hasMessageContainingAll("the keys \"large\"", "on an empty directory"));
    nodes.put(4, described(4).seeds(address(1)).start()); // a successor changes nothing about that
    await()
        .atMost(PATIENCE)
        .untilAsserted(() ->
            assertThat(node(1).members().values())
                .anyMatch(member ->
                    member.role() != GroupMember.Role.VOTER
                        && member.trouble().orElse("").contains("the keys \"large\"")));
    startEmptyAndRemoveThird();
    await()
        .atMost(PATIENCE)
        .until(() -> node(1).ready().reason().endsWith("1 parts of large values are lost"));
  }

  @Test
  void aHostWithTheOnlyCopyOfARoutedGroupIsRemovedOnceItRunsEmpty() throws IOException {
    found(1, 2, 3);
    host("a", 3);
    node(3).groups().route(Routes.all("a"));
    for (KvNode node : nodes.values()) {
      assertThat(node.groups().sharded().get(KEY)).isNull(); // it knows the routes now
    }
    lose(3);
    assertThatThrownBy(() -> node(1).removeMember("n3", PATIENCE))
        .hasMessageContainingAll("strand the groups [a]", "start n3, on an empty directory");
    startEmptyAndRemoveThird();
  }

  private void startEmptyAndRemoveThird() throws IOException {
    nodes.put(3, described(3).group(members(1, 2, 3)).start());
    awaitReady();
    await("the leader's link to it is up again")
        .atMost(PATIENCE)
        .ignoreExceptionsInstanceOf(InvalidArgumentException.class)
        .untilAsserted(() -> node(1).removeMember("n3", PATIENCE));
    lose(3);
    awaitReady();
  }

  @Test
  void aNameWithRoutesStandsForOneGroup() {
    found(1, 2, 3);
    host("a", 1);
    assertThatThrownBy(() -> host("a", 2, 3))
        .isInstanceOf(GroupExistsException.class)
        .hasMessageContaining("[n1]");
    host("a", 2);
    assertThatThrownBy(() -> node(3).groups().route(Routes.all("a")))
        .isInstanceOf(GroupExistsException.class);
    node(2).groups().remove("a", true);
    node(1).groups().route(Routes.all("a"));
    assertThatThrownBy(() -> host("a", 2)).isInstanceOf(GroupExistsException.class);
    nodes.remove(1).close();
    assertThatThrownBy(() -> host("a", 2, 3))
        .isInstanceOf(GroupExistsException.class)
        .hasMessageContaining("has routes");
  }

  private void foundAlone() {
    described(1).init();
    found(1);
  }

  private void found(int... ids) {
    for (int n : ids) {
      nodes.put(n, described(n).group(members(ids)).start());
    }
    awaitReady();
  }

  private void host(String name, int... ids) {
    for (int n : ids) {
      var _ = node(n).groups().add(name, members(ids));
    }
    awaitReady();
  }

  private void lose(int n) throws IOException {
    nodes.remove(n).close();
    DurableFiles.deleteTree(folder.resolve("n" + n));
  }

  private void awaitReady() {
    await()
        .atMost(PATIENCE)
        .pollInterval(Duration.ofMillis(20))
        .untilAsserted(() ->
            assertThat(nodes.values()).extracting(KvNode::ready).allMatch(HealthAnswer::isYes));
  }

  private void awaitLacking(int asked, String id) {
    await()
        .atMost(PATIENCE)
        .untilAsserted(() ->
            assertThat(node(asked).members().values())
                .anyMatch(member ->
                    member.id().equals(id) && member.trouble().orElse("").contains(LACKS)));
  }

  /* Until a group has raised its feature level, the bytes go through its log. */
  private void write(ReplicatedKv kv, GeneratedValue value) throws IOException {
    int before = parts(1).size();
    await()
        .atMost(PATIENCE)
        .until(() -> {
          kv.putStream(KEY, value.stream());
          return parts(1).size() == before + 2;
        });
  }

  private static void expect(ReplicatedKv kv, GeneratedValue value) throws IOException {
    try (InputStream found = Objects.requireNonNull(kv.openStream(KEY))) {
      value.check(found);
    }
  }

  private List<Path> parts(int n) throws IOException {
    return DurableFiles.list(folder.resolve("n" + n).resolve("parts")).stream()
        .filter(file -> !file.toString().endsWith(".tmp"))
        .toList();
  }

  private KvNode node(int n) {
    return Objects.requireNonNull(nodes.get(n));
  }

  private KvGroup group(int n) {
    return node(n).groups().get("a");
  }

  private KvNode.Builder described(int n) {
    return KvNode.builder()
        .dataDir(folder.resolve("n" + n))
        .peer("n" + n, address(n))
        .requestTimeout(PATIENCE);
  }

  private String address(int n) {
    return "127.0.0.1:" + ports.get(n);
  }

  private String members(int... ids) {
    return IntStream.of(ids)
        .mapToObj(n -> "n" + n + "=" + address(n))
        .collect(Collectors.joining(","));
  }
}
