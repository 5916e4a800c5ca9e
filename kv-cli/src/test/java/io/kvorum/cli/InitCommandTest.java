// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.raft.KvNode;
import io.kvorum.raft.TlsOptions;
import io.kvorum.testkit.FreePorts;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** {@code kv init --at}. With {@code founding(false)}, nodes on loopback wait as others do. */
@Tag("slow")
@Timeout(300)
final class InitCommandTest {

  private static final Duration PATIENCE = Duration.ofMinutes(2);
  private static final byte[] KEY = "k".getBytes(UTF_8);

  @TempDir Path folder;
  private final List<String> addresses =
      FreePorts.choose(3).stream().map(port -> "127.0.0.1:" + port).toList();
  private final List<CompletableFuture<KvNode>> starts = new ArrayList<>();

  @AfterEach
  void closeAll() {
    starts.forEach(start -> start.join().close());
  }

  @Test
  void seedsAreFoundedOnceAndOnlyWhileAllAnswer() {
    begin(seed(0));
    begin(seed(1));
    await().atMost(PATIENCE).until(() -> init(1, "--timeout=1").err().contains("needs all seeds"));

    begin(seed(2)); // the refused requests have left nothing behind
    await().atMost(PATIENCE).until(() -> status(0).contains("all seeds are empty"));
    assertThat(status(0)).contains("kv init --at " + addresses.get(0), "kv restore");
    assertThat(folder.resolve("n0/IDENTITY")).doesNotExist();

    assertFoundsOnce(2); // any seed takes the request, not only the founder
  }

  @Test
  void namedMembersAreFoundedOnceAndOnlyWhileAllAnswer() {
    begin(member(0));
    begin(member(1));
    KvNode first = starts.get(0).join();
    await().atMost(PATIENCE).until(() -> first.ready().reason().contains("kv init --at"));
    assertThat(first.ready().reason()).contains(addresses.get(0), "kv restore");
    Run early = init(0, "--timeout=1");
    assertThat(early.code()).isOne();
    assertThat(early.err()).contains("not all initial members have answered");

    begin(member(2));
    assertFoundsOnce(1);
  }

  @Test
  void aReaderMayNotFoundAndAnAdministratorMay() throws Exception {
    StringBuilder trusted = new StringBuilder();
    for (String name : List.of("node", "reader", "admin")) {
      UndoFromBackupsTest.certify(
          folder.resolve(name + ".pem"),
          folder.resolve(name + ".key"),
          name.equals("node") ? "IP:127.0.0.1" : "DNS:" + name);
      trusted.append(Files.readString(folder.resolve(name + ".pem")));
    }
    Path ca = Files.writeString(folder.resolve("ca.pem"), trusted);
    Function<String, Run> as =
        name ->
            init(
                0,
                "--tls-ca=" + ca,
                "--tls-cert=" + folder.resolve(name + ".pem"),
                "--tls-key=" + folder.resolve(name + ".key"));
    TlsOptions tls = TlsOptions.pem(folder.resolve("node.pem"), folder.resolve("node.key"), ca);
    begin(
        seed(0)
            .seeds(addresses.get(0))
            .replicas(1)
            .tls(tls.allowRead("reader").allowAdmin("admin")));

    assertThat(as.apply("reader").err()).contains("may not found a cluster", "allowAdmin");
    assertThat(as.apply("admin").code()).isZero();
    starts.get(0).join().kv().put(KEY, KEY);
  }

  @Test
  void theDirectoryOfAWaitingNodeIsFilledOnlyAfterItHasStopped() {
    Path backups = folder.resolve("backups");
    try (KvNode old = KvNode.open(folder.resolve("old"))) {
      old.kv().withTimeout(PATIENCE).put(KEY, KEY);
      old.backup(backups);
    }
    String dir = folder.resolve("n0").toString();
    String[] restore = {
      "restore", backups.toString(), dir, "--id=n0", "--address=" + addresses.get(0)
    };
    CompletableFuture<KvNode> waiting =
        CompletableFuture.supplyAsync(seed(0)::start, task -> new Thread(task).start());
    await().atMost(PATIENCE).until(() -> status(0).contains("waiting for its cluster"));
    assertThat(Run.of(restore).err()).contains("is open already");
    assertThat(Run.of("init", dir, "--id=n0").err()).contains("is open already");
    try (KvNode stranger = node(1).cluster("another").founding(true).start()) {
      assertThatThrownBy(waiting::join)
          .hasMessageContaining("does not belong to cluster"); // ends the wait
    }

    assertThat(Run.of(restore)).extracting(Run::code).isEqualTo(0);
    begin(seed(0));
    assertThat(starts.get(0).join().kv().get(KEY)).isEqualTo(KEY);
  }

  @Test
  void anAddressAndADirectoryExcludeEachOther() {
    assertThat(Run.of("init").code()).isEqualTo(2);
    assertThat(init(0, folder.resolve("n1").toString(), "--id=n1").code()).isEqualTo(2);
    assertThat(folder).isEmptyDirectory();
  }

  private void assertFoundsOnce(int at) {
    assertThat(init(at)).extracting(Run::code, Run::err).containsExactly(0, "");
    starts.get(0).join().kv().put(KEY, KEY);
    starts.forEach(start -> assertThat(start.join().kv().get(KEY)).isEqualTo(KEY));

    Run again = init(at);
    assertThat(again.code()).isEqualTo(2);
    assertThat(again.err()).contains("already belongs to a cluster");
  }

  private Run init(int at, String... more) {
    return Run.of(
        Stream.concat(Stream.of("init", "--at", addresses.get(at)), Stream.of(more))
            .toArray(String[]::new));
  }

  private String status(int at) {
    return Run.of("status", "--at", addresses.get(at)).err();
  }

  private KvNode.Builder node(int i) {
    return KvNode.builder()
        .dataDir(folder.resolve("n" + i))
        .peer("n" + i, addresses.get(i))
        .founding(false)
        .requestTimeout(PATIENCE)
        .startTimeout(PATIENCE);
  }

  private KvNode.Builder seed(int i) {
    return node(i).seeds(String.join(",", addresses)).replicas(3);
  }

  private KvNode.Builder member(int i) {
    return node(i)
        .group("n0=" + addresses.get(0) + ",n1=" + addresses.get(1) + ",n2=" + addresses.get(2));
  }

  private void begin(KvNode.Builder node) {
    starts.add(CompletableFuture.supplyAsync(node::start, task -> new Thread(task).start()));
  }
}
