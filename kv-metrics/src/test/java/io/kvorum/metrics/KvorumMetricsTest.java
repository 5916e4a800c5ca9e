// SPDX-License-Identifier: Apache-2.0
package io.kvorum.metrics;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.ReadOptions;
import io.kvorum.api.Routes;
import io.kvorum.api.lock.Lease;
import io.kvorum.raft.KvGroup;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.KvorumClient;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** What a registry knows of a running replica. */
@Timeout(60)
class KvorumMetricsTest {

  private static final byte[] KEY = "key".getBytes(UTF_8);

  @TempDir Path dir;
  private final SimpleMeterRegistry registry = new SimpleMeterRegistry();
  private KvNode node;

  @BeforeEach
  void open() {
    node = KvNode.open(dir.resolve("n1"));
    node.awaitLeader(Duration.ofSeconds(30));
  }

  @AfterEach
  void close() {
    node.close();
  }

  private double gauge(String name, String... tags) {
    return registry.get(name).tags(tags).gauge().value();
  }

  @Test
  void aNewClusterHasErasedUpToItsFounding() {
    try (KvorumMetrics metrics = new KvorumMetrics(node)) {
      metrics.bindTo(registry);
      await().atMost(Duration.ofSeconds(40)).until(() -> gauge("kvorum.erasure.age") < 3_600);
    }
  }

  @Test
  @Tag("slow")
  void backupsAndWaitersHaveGauges() throws Exception {
    try (KvorumMetrics metrics = new KvorumMetrics(node);
        Lease lease = Lease.open(node.kv(), Lease.LONGEST)) {
      metrics.bindTo(registry);
      assertThat(gauge("kvorum.backup.keeper")).isNaN();
      assertThat(lease.tryLock("job")).isNotNull();
      var _ = lease.lockAsync("job", Duration.ofHours(1));
      await().atMost(Duration.ofSeconds(40)).until(() -> gauge("kvorum.locks.waiting") == 1);

      Path mount = Files.createFile(dir.resolve("mount"));
      var _ = node.keepClusterBackups(mount.resolve("backups"), Duration.ofHours(1));
      await().atMost(Duration.ofSeconds(40)).until(() -> gauge("kvorum.backup.failing") == 1);
      assertThat(gauge("kvorum.backup.keeper")).isZero();
      assertThat(gauge("kvorum.backup.full.age")).isNaN();
      assertThat(gauge("kvorum.backup.full.interval")).isEqualTo(3_600);

      Files.delete(mount);
      await().atMost(Duration.ofSeconds(40)).until(() -> gauge("kvorum.backup.full.age") >= 0);
      assertThat(gauge("kvorum.backup.keeper")).isOne();
    }
  }

  @Test
  void aClientHasTheMetersOfItsCalls() {
    String address = Objects.requireNonNull(node.members().get("n1")).address();
    try (KvorumClient client =
            KvorumClient.builder().seeds(address).requestTimeout(Duration.ofSeconds(40)).start();
        KvorumMetrics metrics = new KvorumMetrics(client)) {
      metrics.bindTo(registry);
      client.kv().put(KEY, KEY);
      assertThat(
              registry
                  .get("kvorum.writes")
                  .tags("kind", "put", "replica", "client", "group", "kvorum")
                  .timer()
                  .count())
          .isOne();
      await().until(() -> gauge("kvorum.ready") == 1);
      assertThat(registry.getMeters())
          .map(meter -> meter.getId().getName())
          .contains("kvorum.transactions.conflicts", "kvorum.leases.lost")
          .doesNotContain("kvorum.log.fsync");
    }
    assertThat(registry.getMeters())
        .map(meter -> meter.getId().getName())
        .doesNotContain("kvorum.writes", "kvorum.ready");
  }

  @Test
  void callsAreTimedByKindAndOutcome() {
    new KvorumMetrics(node).bindTo(registry);
    node.kv().put(KEY, KEY);
    node.kv().put(KEY, KEY);
    node.kv().get(KEY);
    Timer puts =
        registry
            .get("kvorum.writes")
            .tags("kind", "put", "outcome", "success", "replica", "n1", "group", "kvorum")
            .timer();
    await().until(() -> puts.count() == 2);
    assertThat(puts.totalTime(java.util.concurrent.TimeUnit.NANOSECONDS)).isPositive();
    assertThat(registry.get("kvorum.reads").tag("kind", "get").timer().count()).isEqualTo(1);
    assertThat(registry.get("kvorum.write.stages").tag("stage", "log").timer().count())
        .isPositive();
    assertThat(registry.get("kvorum.log.fsync").timer().count()).isPositive();
  }

  @Test
  void readsAreCountedByHowTheyWereConfirmed() {
    node.close();
    node = KvNode.builder().dataDir(dir.resolve("n1")).localReads(true).start();
    node.kv().put(KEY, KEY);
    new KvorumMetrics(node).bindTo(registry);

    node.kv().get(KEY, ReadOptions.linearizable());
    await().untilAsserted(() -> assertThat(reads("linearizable")).isOne());
    await().until(() -> node.kv().get(KEY) != null && reads("local") > 0);

    assertThat(reads("linearizable")).isOne();
    assertThat(registry.get("kvorum.writes.delayed.seconds").functionCounter().count()).isZero();
  }

  private double reads(String way) {
    return registry.get("kvorum.reads.confirmed").tag("way", way).functionCounter().count();
  }

  @Test
  void aFurtherGroupHasMetersOfItsOwn() {
    String members = "n1=" + Objects.requireNonNull(node.members().get("n1")).address();
    KvGroup orders = node.groups().add("orders", members);
    var _ = orders.awaitLeader(Duration.ofSeconds(30));
    new KvorumMetrics(node).bindTo(registry);
    new KvorumMetrics(orders).bindTo(registry);
    orders.kv().put(KEY, KEY);

    Timer puts =
        registry.get("kvorum.writes").tags("kind", "put", "group", "kvorum/orders").timer();
    await().until(() -> puts.count() == 1);
    assertThat(gauge("kvorum.leader", "group", "kvorum/orders")).isEqualTo(1);
    assertThat(registry.find("kvorum.writes").tags("kind", "put", "group", "kvorum").timer())
        .satisfies(timer -> assertThat(timer == null || timer.count() == 0).isTrue());
  }

  @Test
  void everyGroupHasAllMetersAndShardedCallsCountAtTheNode() {
    String members = "n1=" + Objects.requireNonNull(node.members().get("n1")).address();
    KvGroup orders = node.groups().add("orders", members);
    var _ = orders.awaitLeader(Duration.ofSeconds(30));
    node.groups().route(Routes.all("orders"));
    new KvorumMetrics(node).bindTo(registry);
    new KvorumMetrics(orders).bindTo(registry);

    node.groups().sharded().put(KEY, KEY);

    await().untilAsserted(() -> assertThat(puts("kvorum")).isEqualTo(1));
    assertThat(puts("kvorum/orders")).isZero();
    assertThat(registry.get("kvorum.log.fsync").tag("group", "kvorum/orders").timer().count())
        .isPositive();
    orders.kv().put(KEY, KEY);
    node.kv().put(KEY, KEY);
    await().untilAsserted(() -> assertThat(names("kvorum/orders")).isEqualTo(names("kvorum")));
  }

  private long puts(String group) {
    return registry.find("kvorum.writes").tags("kind", "put", "group", group).timers().stream()
        .mapToLong(Timer::count)
        .sum();
  }

  private List<String> names(String group) {
    return registry.getMeters().stream()
        .map(Meter::getId)
        .filter(id -> group.equals(id.getTag("group")))
        .map(Meter.Id::getName)
        .filter(name -> !name.equals("kvorum.placement.steps")) // of the node, not of a group
        .distinct()
        .sorted()
        .toList();
  }

  @Test
  void gaugesTellWhatIsThereAndNothingOnceItIsClosed() {
    new KvorumMetrics(node).bindTo(registry);
    await().until(() -> gauge("kvorum.ready") == 1);
    assertThat(gauge("kvorum.live")).isEqualTo(1);
    assertThat(gauge("kvorum.leader")).isEqualTo(1);
    assertThat(gauge("kvorum.entries.behind", "member", "n1")).isNotNegative();
    assertThat(gauge("kvorum.disk.free")).isGreaterThan(gauge("kvorum.disk.reserve"));
    assertThat(gauge("kvorum.memory.used", "area", "store"))
        .isPositive()
        .isLessThan(gauge("kvorum.memory.max", "area", "store"));
    double elections = registry.get("kvorum.elections").functionCounter().count();
    assertThat(elections).isPositive();
    node.close();
    assertThat(gauge("kvorum.ready")).isZero();
    await().untilAsserted(() -> assertThat(gauge("kvorum.leader")).isNaN());
    assertThat(registry.get("kvorum.elections").functionCounter().count()).isEqualTo(elections);
  }

  @Test
  void aReplicaThatWasStartedAgainIsReadInThePlaceOfTheStoppedOne() {
    KvorumMetrics stopped = new KvorumMetrics(node);
    stopped.bindTo(registry);
    node.close();
    assertThat(gauge("kvorum.ready")).isZero();
    open();
    new KvorumMetrics(node).bindTo(registry);
    node.kv().put(KEY, KEY);
    await().until(() -> gauge("kvorum.ready") == 1);
    for (int i = 0; i < 2; i++) {
      assertThat(gauge("kvorum.ready")).isEqualTo(1);
      assertThat(gauge("kvorum.entries.behind", "member", "n1")).isNotNaN();
      assertThat(registry.get("kvorum.elections").functionCounter().count()).isPositive();
      assertThat(registry.get("kvorum.log.fsync").timer().count()).isPositive();
      stopped.close(); // late, and without harm
    }
  }

  @Test
  void aBackupHasAnAgeThatGrows() {
    new KvorumMetrics(node).bindTo(registry);
    assertThat(gauge("kvorum.backup.age")).isNaN();
    assertThat(gauge("kvorum.cluster.groups.lacking")).isNaN(); // it places no replicas
    node.backup(dir.resolve("backups"));
    double age = gauge("kvorum.backup.age");
    await().until(() -> gauge("kvorum.backup.age") > age);
  }

  @Test
  void aClosedBinderLeavesNothingBehind() {
    KvorumMetrics metrics = new KvorumMetrics(node);
    metrics.bindTo(registry);
    node.kv().put(KEY, KEY);
    metrics.close();
    node.kv().put(KEY, KEY);
    assertThat(registry.getMeters()).extracting(Meter::getId).isEmpty();
  }
}
