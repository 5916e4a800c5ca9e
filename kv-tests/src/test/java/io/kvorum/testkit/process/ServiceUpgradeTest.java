// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.process;

import static io.kvorum.testkit.process.ShopReplica.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.KvEntry;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.KvorumClient;
import io.kvorum.raft.TlsOptions;
import io.kvorum.raft.backup.BackupFolder;
import io.kvorum.s3.S3Folder;
import io.kvorum.s3.S3Server;
import io.kvorum.testkit.FreePorts;
import io.kvorum.testkit.process.ShopReplica.Order;
import io.kvorum.testkit.tls.TestAuthority;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Three instances of {@link ShopReplica} change their release while all of them take orders. */
@Tag("slow")
@Timeout(1200)
final class ServiceUpgradeTest {

  private static final List<String> IDS = List.of("n1", "n2", "n3");

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path folder;

  private final List<String> seeds =
      FreePorts.choose(IDS.size()).stream().map(port -> "127.0.0.1:" + port).toList();
  private final Map<String, Instance> instances = new HashMap<>();
  private final List<Order> expected = new ArrayList<>();
  private int runs;

  @AfterEach
  void kill() {
    instances.values().forEach(instance -> instance.process.kill());
  }

  @Test
  void anUpgradeARollbackAndASecondUpgradeLoseNothing() throws IOException {
    TlsOptions tls = TestAuthority.forLoopback(folder);
    try (S3Server s3 = S3Server.start(Files.createDirectory(folder.resolve("s3")));
        S3Folder bucket = s3.folder("shop").open()) {
      IDS.forEach(id -> instances.put(id, new Instance(id, true, s3)));
      instances.values().forEach(Instance::open);
      await().atMost(PATIENCE).until(() -> BackupFolder.holdsBackups(bucket.path()));
      for (boolean isOlder : List.of(false, true, false)) {
        for (String id : IDS) {
          instance(id).stop();
          instances.put(id, new Instance(id, isOlder, s3));
          instance(id).open();
        }
      }
      instances.values().forEach(Instance::stopOrders);
      await().atMost(PATIENCE).until(() -> instance("n1").ask("SHOP jobs").equals("0"));
      instances.values().forEach(instance -> instance.ask("SHOP stop-workers"));
      await()
          .atMost(PATIENCE)
          .until(() -> IDS.stream().map(id -> instance(id).process.hash()).distinct().count() == 1);

      try (KvorumClient client =
          KvorumClient.builder().seeds(seeds.get(0)).tls(tls).requestTimeout(PATIENCE).start()) {
        assertShippedOnce(client.kv());
        long last = client.kv().readTimestamp();
        await()
            .atMost(PATIENCE)
            .until(() ->
                BackupFolder.verify(bucket.path()).spans().stream()
                    .anyMatch(span -> span.last() >= last));
      }
      kill();
      KvNode.Builder restored =
          KvNode.builder().dataDir(folder.resolve("restored")).requestTimeout(PATIENCE);
      restored.restore(bucket.path());
      try (KvNode node = restored.start()) {
        assertShippedOnce(node.kv());
      }
    }
  }

  private void assertShippedOnce(ReplicatedKv kv) {
    var orders = ShopReplica.orders(kv);
    for (var listing : List.of(orders.entries(), orders.entriesBy("run"))) {
      assertThat(listing.map(KvEntry::getValue).stream())
          .containsExactlyInAnyOrderElementsOf(expected);
    }
  }

  private Instance instance(String id) {
    return Objects.requireNonNull(instances.get(id));
  }

  private final class Instance {
    final ReplicaProcess process;
    private final String run = "run" + ++runs;
    private final boolean isOlder;

    Instance(String id, boolean isOlder, S3Server s3) {
      this.isOlder = isOlder;
      String main = ShopReplica.class.getName();
      List<String> arguments =
          List.of(
              id,
              seeds.get(IDS.indexOf(id)),
              String.join(",", seeds),
              folder.toString(),
              s3.endpoint());
      if (isOlder) {
        arguments = Release.previous().arguments(main, arguments);
        main = OlderRelease.class.getName();
      }
      process = ReplicaProcess.start(new ReplicaSpec(id, folder, Release.JVM, main, arguments));
    }

    String ask(String question) {
      return process.ask(question, PATIENCE.multipliedBy(2));
    }

    void open() {
      process.awaitReady();
      await().atMost(PATIENCE).until(() -> ask("IS-READY"), "yes"::equals);
      assertThat(ask("OPEN " + run).contains("kv-records-" + Release.VERSION)).isEqualTo(isOlder);
      await().atMost(PATIENCE).until(() -> Integer.parseInt(ask("SHOP count")) > 2);
    }

    void stopOrders() {
      int acknowledged = Integer.parseInt(ask("SHOP stop-orders"));
      for (int i = 0; i < acknowledged; i++) {
        expected.add(new Order(run + "/" + i, run, 1));
      }
    }

    void stop() {
      stopOrders();
      ask("SHOP stop-workers");
      process.close();
    }
  }
}
