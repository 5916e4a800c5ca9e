// SPDX-License-Identifier: Apache-2.0
package io.kvorum.guide;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.GroupMember;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.UnavailableException;
import io.kvorum.raft.KvNode;
import io.kvorum.testkit.FreePorts;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Instances with one configuration. They share a host here, so each names its address. */
@Timeout(300)
class ClusterGuideTest {

  private static final Duration PATIENCE = Duration.ofSeconds(90);
  private static final byte[] KEY = "k".getBytes(UTF_8);

  @TempDir Path folder;

  private final List<String> addresses =
      FreePorts.choose(3).stream().map(port -> "127.0.0.1:" + port).toList();
  private final List<KvNode> started = new CopyOnWriteArrayList<>();

  @AfterEach
  void closeAll() {
    started.forEach(KvNode::close);
  }

  private KvNode.Builder instance(int number, String dir) {
    return ClusterGuide.settings(folder.resolve(dir + number), String.join(",", addresses))
        .peer("kv-" + number)
        .address(addresses.get(number))
        .requestTimeout(PATIENCE)
        .startTimeout(PATIENCE);
  }

  private KvNode start(KvNode.Builder builder) {
    KvNode node = builder.start();
    started.add(node);
    return node;
  }

  private static boolean votes(GroupMember member) {
    return member.role() == GroupMember.Role.VOTER;
  }

  @Test
  @Tag("slow")
  void theClusterFormsOnceAndTakesLostDisksBack() {
    List<CompletableFuture<KvNode>> starts =
        IntStream.range(0, 3)
            .mapToObj(n ->
                CompletableFuture.supplyAsync(
                    () -> start(instance(n, "first")), task -> new Thread(task).start()))
            .toList();
    List<KvNode> nodes = starts.stream().map(CompletableFuture::join).toList();
    await()
        .atMost(PATIENCE)
        .until(() ->
            nodes.get(0).members().values().stream().filter(ClusterGuideTest::votes).count() == 3
                && nodes.stream().allMatch(node -> node.ready().isYes()));
    nodes.get(2).kv().put(KEY, KEY);

    // The founder comes back empty, and is its own only seed: the others call it.
    nodes.get(0).close();
    assertThat(nodes.get(1).awaitLeader(PATIENCE)).isNotNull();
    KvNode again =
        start(
            instance(0, "second")
                .seeds(addresses.get(0))
                .electionTimeout(Duration.ofSeconds(1), Duration.ofSeconds(10)));
    assertThat(again.kv().get(KEY)).isEqualTo(KEY);
  }

  @Test
  void theShutdownHookStopsTheServiceBeforeTheNode() throws InterruptedException {
    KvNode node = start(KvNode.builder().dataDir(folder));
    Thread hook = ClusterGuide.shutdownHook(() -> node.kv().put(KEY, KEY), node);
    hook.start();
    hook.join();
    assertThat(start(KvNode.builder().dataDir(folder)).kv().get(KEY)).isEqualTo(KEY);
  }

  @Test
  void anInstanceThatReachesNotAllSeedsStoresNoData() {
    assertThatThrownBy(() -> start(instance(0, "cut").startTimeout(Duration.ofMillis(1))))
        .isInstanceOf(UnavailableException.class)
        .hasMessageContaining("needs all seeds")
        .hasMessageContaining(addresses.get(2));
    assertThat(folder.resolve("cut0/IDENTITY")).doesNotExist();
  }

  @Test
  void itListensOnTheBoundAddressAndAnnouncesTheOther() {
    KvNode.Builder builder = instance(0, "bound").seeds(addresses.get(0)).bind(addresses.get(1));
    builder.init();
    KvNode node = start(builder);
    node.kv().put(KEY, KEY);
    assertThat(node.members().values())
        .extracting(GroupMember::address)
        .containsExactly(addresses.get(0));
    assertThatThrownBy(() -> instance(2, "other").seeds(addresses.get(1)).init())
        .isInstanceOf(InvalidArgumentException.class)
        .hasMessageContaining("exists already, at " + addresses.get(1));
  }
}
