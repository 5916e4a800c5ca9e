// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.startup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.abort;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.UnavailableException;
import io.kvorum.raft.BuiltSettings;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.ReservedPort;
import io.kvorum.raft.internal.node.resources.GroupSettings;
import io.kvorum.raft.internal.node.resources.PeerAddress;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Which instance founds the cluster, over real ports and without starting a replica. */
@Timeout(240)
class FormationTest {

  private static final Duration PATIENCE = Duration.ofMinutes(2);

  @TempDir Path folder;

  private final ExecutorService threads = Executors.newCachedThreadPool();

  @AfterEach
  void stop() throws InterruptedException {
    threads.shutdownNow();
    assertThat(threads.awaitTermination(60, TimeUnit.SECONDS)).isTrue();
  }

  private KvNode.Builder instance(String id, String address, String seeds) {
    return KvNode.builder()
        .dataDir(folder.resolve(id))
        .peer(id, address)
        .seeds(seeds)
        .replicas(3)
        .startTimeout(PATIENCE);
  }

  private static Map<String, String> form(KvNode.Builder builder) {
    return new Formation(BuiltSettings.of(builder), FormationTest::lookUp).members();
  }

  private static InetAddress[] lookUp(String host) throws UnknownHostException {
    return switch (host) {
      case "many.test" -> all("127.0.0.2", "::1", "127.0.0.3");
      case "localhost", "127.0.0.1" -> all("127.0.0.1", "::1");
      default -> throw new UnknownHostException(host);
    };
  }

  private static InetAddress[] all(String... literals) throws UnknownHostException {
    InetAddress[] all = new InetAddress[literals.length];
    for (int i = 0; i < all.length; i++) {
      all[i] = InetAddress.getByName(literals[i]);
    }
    return all;
  }

  private static String address() throws IOException {
    return "127.0.0.1:" + ReservedPort.next();
  }

  @Test
  @Tag("slow")
  void ofTenThatStartAtOnceTheLowestIdFounds() throws Exception {
    List<String> addresses = new ArrayList<>();
    for (int i = 0; i < 10; i++) {
      addresses.add(address());
    }
    List<CompletableFuture<String>> founders = new ArrayList<>();
    for (int i = 0; i < 10; i++) {
      String id = "kv-" + (9 - i);
      KvNode.Builder builder = instance(id, addresses.get(i), String.join(",", addresses));
      founders.add(
          CompletableFuture.supplyAsync(() -> form(builder).isEmpty() ? id : "joined", threads));
    }
    assertThat(CompletableFuture.anyOf(founders.toArray(CompletableFuture<?>[]::new)).get())
        .isEqualTo("kv-0");
    stop();
    assertThat(founders).filteredOn(end -> !end.isCompletedExceptionally()).hasSize(1);
  }

  /** The higher one waits for a seed that the lower one does not know. */
  @Test
  @Tag("slow")
  void nobodyFoundsWhileTheViewsDiffer() throws IOException {
    String low = address();
    String high = address();
    String third = address();
    var _ = threads.submit(() -> form(instance("b", high, high + "," + third)));
    assertThatThrownBy(
            () -> form(instance("a", low, low + "," + high).startTimeout(Duration.ofSeconds(5))))
        .isInstanceOf(UnavailableException.class);
  }

  @Test
  void aNameMustLeadToAsManyInstancesAsThereAreReplicas() throws IOException {
    int port = ReservedPort.next();
    GroupSettings settings =
        BuiltSettings.of(instance("a", "127.0.0.1:" + port, "localhost:" + port));
    assertThat(Seeds.of(settings, FormationTest::lookUp))
        .isEqualTo(new Seeds(Set.of("127.0.0.1:" + port), true));
    KvNode.Builder alone = instance("a", "127.0.0.1:" + port, "localhost:" + port);
    await()
        .atMost(PATIENCE) // a busy machine may miss its own answer
        .untilAsserted(() ->
            assertThatThrownBy(() -> form(alone.startTimeout(Duration.ofMillis(1))))
                .hasMessageContaining("needs 3 instances"));
  }

  @Test
  void aUsedDirectoryNeverFounds() throws IOException {
    String own = address();
    Files.createDirectories(folder.resolve("a"));
    Files.writeString(folder.resolve("a/IDENTITY"), "cluster=kvorum\nreplica=a\nmembers=a b\n");
    assertThatThrownBy(() -> form(instance("a", own, own).startTimeout(Duration.ofMillis(1))))
        .isInstanceOf(UnavailableException.class)
        .hasMessageContaining("has been used in a cluster");
  }

  @Test
  void theDirectoryOfAnotherReplicaIsRefusedBeforeAnyWait() throws IOException {
    String own = address();
    Files.createDirectories(folder.resolve("a"));
    Files.writeString(folder.resolve("a/IDENTITY"), "cluster=kvorum\nreplica=n1\nmembers=n1\n");
    assertThatThrownBy(() -> instance("a", own, own).startTimeout(Duration.ofSeconds(1)).start())
        .isInstanceOf(InvalidArgumentException.class)
        .hasMessageContainingAll("holds the data of", "n1");
  }

  @Test
  void aSeedWithTheSameIdOrOfAnotherClusterIsRefused() throws IOException {
    String own = address();
    String seed = address();
    String absent = address();
    var _ = threads.submit(() -> form(instance("a", seed, absent)));
    assertThatThrownBy(() -> form(instance("a", own, seed)))
        .isInstanceOf(InvalidArgumentException.class)
        .hasMessageContaining("an id of its own");
    assertThatThrownBy(() -> form(instance("b", own, seed).cluster("other")))
        .isInstanceOf(InvalidArgumentException.class)
        .hasMessageContaining("does not belong to cluster other");
  }

  @Test
  void twoNodesWithOneAddressAreRefused() throws IOException {
    String shared = address();
    String absent = address();
    var _ = threads.submit(() -> form(instance("a", shared, absent)));
    assertThatThrownBy(() -> form(instance("b", shared, shared).bind(address())))
        .isInstanceOf(InvalidArgumentException.class)
        .hasMessageContaining("both have the address " + shared);
  }

  @Test
  @Tag("slow")
  void aNodeDoesNotJoinAtTheAddressOfARunningMember() throws IOException {
    String shared = address();
    try (KvNode member = instance("a", shared, shared).replicas(1).start()) {
      var _ = member.awaitLeader(PATIENCE);
      assertThatThrownBy(() -> form(instance("b", shared, shared).bind(address())))
          .isInstanceOf(InvalidArgumentException.class)
          .hasMessageContaining("both have the address " + shared);
      assertThat(form(instance("b", address(), shared))).containsOnlyKeys("a");
    }
  }

  @Test
  void aNodeWithAHostNameWaitsForItsPredecessorToStop() throws IOException {
    String old = address();
    String absent = address();
    var _ = threads.submit(() -> form(instance("a", old, absent)));
    assertThatThrownBy(() -> form(instance("a", address(), old))).hasMessageContaining("its own");
    GroupSettings named = BuiltSettings.of(instance("a", "pod.test:7101", old).bind(address()));
    AtomicInteger rounds = new AtomicInteger();
    MemberNames.Names counting =
        host -> {
          rounds.addAndGet(host.equals("127.0.0.1") ? 1 : 0);
          return lookUp(host);
        };

    var waiting = threads.submit(() -> new Formation(named, counting).members());

    await().atMost(PATIENCE).until(() -> rounds.get() >= 3 || waiting.isDone());
    assertThat(waiting).isNotDone();
  }

  @Test
  void aNameStandsForItsAddressesAndAnUnknownOneStays() {
    GroupSettings settings =
        BuiltSettings.of(instance("a", "127.0.0.1:7101", "many.test:7101,late.test:7101"));
    assertThat(Seeds.of(settings, FormationTest::lookUp))
        .isEqualTo(new Seeds(Set.of("127.0.0.2:7101", "127.0.0.3:7101", "late.test:7101"), true));
  }

  @Test
  void aLateNameIsWaitedFor() {
    AtomicInteger tries = new AtomicInteger();
    MemberNames.Lookup<InetAddress[]> late =
        () -> lookUp(tries.incrementAndGet() < 4 ? "late.test" : "localhost");
    assertThatThrownBy(() -> MemberNames.await("late.test", Duration.ZERO, late, Scheduler.SYSTEM))
        .hasMessage("late.test cannot be resolved");
    assertThat(MemberNames.await("late.test", PATIENCE, late, Scheduler.SYSTEM)).isNotEmpty();
  }

  @Test
  void idAndAddressComeFromTheHostName() {
    String host;
    try {
      host = InetAddress.getLocalHost().getHostName();
    } catch (UnknownHostException e) {
      host = abort("this host does not know its name");
    }
    KvNode.Builder builder =
        KvNode.builder().dataDir(folder).seeds("many.test:7101").bind("127.0.0.1:7102");
    PeerAddress self = BuiltSettings.of(builder).self();
    assertThat(self.id()).isEqualTo(host.replaceFirst("\\..*", ""));
    assertThat(self.address()).startsWith(host).endsWith(":7101");
    assertThatThrownBy(() -> BuiltSettings.of(builder.seeds("many.test:1,many.test:2")))
        .hasMessageContaining("an address of its own");
  }
}
