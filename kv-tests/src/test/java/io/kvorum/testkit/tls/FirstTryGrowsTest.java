// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.GroupMember;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.raft.KvNode;
import io.kvorum.testkit.FreePorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The directory of {@link KvNode#open} starts with seeds and three replicas, and without an id. */
@Timeout(300)
class FirstTryGrowsTest {

  private static final Duration PATIENCE = Duration.ofSeconds(90);

  @TempDir Path folder;

  private final List<String> addresses =
      FreePorts.choose(3).stream().map(port -> "127.0.0.1:" + port).toList();
  private final List<KvNode> started = new CopyOnWriteArrayList<>();
  private UnaryOperator<KvNode.Builder> transport = UnaryOperator.identity();

  @AfterEach
  void closeAll() {
    started.forEach(KvNode::close);
  }

  @Test
  @Tag("slow")
  void beforeTheOthersAndLaterOnlyOnItsHost() throws IOException {
    firstTry("a");
    KvNode first = start(instance("a", 0));
    List<KvNode> others = List.of(start(other(1)), start(other(2)));
    awaitThreeVoters(first, others);

    first.close();
    KvNode again = start(instance("a", 0));
    assertThat(again.id()).isEqualTo("n1");
    again.close();

    // As a second host sees a copy of the directory.
    Path identity = folder.resolve("a/IDENTITY");
    Files.writeString(
        identity,
        Files.readAllLines(identity).stream()
            .filter(line -> !line.startsWith("#"))
            .map(line -> line.startsWith("host=") ? "host=another-host" : line)
            .collect(Collectors.joining("\n", "", "\n")));
    assertThatThrownBy(() -> start(instance("a", 0)))
        .isInstanceOf(InvalidArgumentException.class)
        .hasMessageContainingAll("set the id to n1", "a copy");

    KvNode afterLostDisk = start(instance("empty", 0));
    assertThat(afterLostDisk.id()).isEqualTo("n1");
    assertThat(afterLostDisk.kv().counter("visits").get()).isEqualTo(1);
  }

  @Test
  @Tag("slow")
  void afterTheOthersOverTls() {
    TestAuthority authority = new TestAuthority("authority");
    var files = authority.files(folder.resolve("tls"), authority.certify("127.0.0.1"));
    transport = builder -> builder.tls(files.options().allowJoin("127.0.0.1"));
    firstTry("a");
    List<CompletableFuture<KvNode>> waiting = List.of(begin(other(1)), begin(other(2)));
    await().atMost(PATIENCE).until(() -> listens(1) && listens(2));

    KvNode first = start(instance("a", 0));
    awaitThreeVoters(first, waiting.stream().map(CompletableFuture::join).toList());
  }

  @Test
  void anotherIdIsRefusedWithTheWayOut() {
    firstTry("a");
    assertThatThrownBy(() -> start(instance("a", 0).peer("kv-0")))
        .isInstanceOf(InvalidArgumentException.class)
        .hasMessageContaining("leave the id out, or set it to n1");
  }

  @Test
  void onlyOneOfTwoSuchDirectoriesGrows() throws IOException {
    firstTry("a");
    firstTry("b");
    String untouched = Files.readString(folder.resolve("b/IDENTITY"));
    KvNode first = start(instance("a", 0));
    assertThatThrownBy(() -> start(instance("b", 1)))
        .isInstanceOf(InvalidArgumentException.class)
        .hasMessageContainingAll(addresses.get(0), "Only one directory can grow");
    assertThat(folder.resolve("b/IDENTITY")).hasContent(untouched);
    first.close();

    assertThatThrownBy(() -> start(instance("b", 1))) // while the cluster is silent
        .isInstanceOf(InvalidArgumentException.class)
        .hasMessageContaining("an earlier start met another cluster");
    assertThat(start(instance("a", 0)).kv().counter("visits").get()).isEqualTo(1);
  }

  @ParameterizedTest
  @Tag("slow")
  @ValueSource(strings = {"n1", "another-id"})
  void twoSuchDirectoriesThatStartAtOnceDoNotBothGrow(String secondId) {
    firstTry("a");
    KvNode.builder().dataDir(folder.resolve("b")).peer(secondId, addresses.get(1)).start().close();

    List<CompletableFuture<KvNode>> atOnce =
        List.of(begin(instance("a", 0)), begin(instance("b", 1)));
    assertThatThrownBy(() -> CompletableFuture.allOf(atOnce.get(0), atOnce.get(1)).join())
        .hasMessageContaining("Only one directory can grow");
  }

  private void firstTry(String dir) {
    try (KvNode node = KvNode.open(folder.resolve(dir))) {
      node.kv().withTimeout(PATIENCE).counter("visits").increment();
    }
  }

  private KvNode.Builder instance(String dir, int number) {
    return transport.apply(
        KvNode.builder()
            .dataDir(folder.resolve(dir))
            .address(addresses.get(number))
            .seeds(String.join(",", addresses))
            .replicas(3)
            .requestTimeout(PATIENCE)
            .startTimeout(PATIENCE));
  }

  /* The instances share a host here, so the new ones need ids. */
  private KvNode.Builder other(int number) {
    return instance("kv-" + number, number).peer("kv-" + number);
  }

  private KvNode start(KvNode.Builder builder) {
    KvNode node = builder.start();
    started.add(node);
    return node;
  }

  private CompletableFuture<KvNode> begin(KvNode.Builder builder) {
    return CompletableFuture.supplyAsync(() -> start(builder), task -> new Thread(task).start());
  }

  private boolean listens(int number) {
    int port = Integer.parseInt(addresses.get(number).replaceFirst(".*:", ""));
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
      return socket.isConnected();
    } catch (IOException e) {
      return false;
    }
  }

  private void awaitThreeVoters(KvNode first, List<KvNode> others) {
    assertThat(first.id()).isEqualTo("n1");
    for (KvNode node : others) {
      await()
          .atMost(PATIENCE)
          .untilAsserted(() -> {
            assertThat(node.members().values())
                .filteredOn(member -> member.role() == GroupMember.Role.VOTER)
                .extracting(GroupMember::address)
                .containsExactlyInAnyOrderElementsOf(addresses);
            assertThat(node.ready().isYes()).isTrue();
          });
      assertThat(node.kv().counter("visits").get()).isEqualTo(1);
    }
  }
}
