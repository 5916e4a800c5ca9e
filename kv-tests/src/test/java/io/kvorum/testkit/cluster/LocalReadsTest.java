// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.Codec;
import io.kvorum.api.KvMap;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Routes;
import io.kvorum.api.internal.ReadCounts.Way;
import io.kvorum.api.internal.lock.LockKeys;
import io.kvorum.api.lock.HeldLock;
import io.kvorum.api.lock.Lease;
import io.kvorum.raft.KvGroups;
import io.kvorum.records.JobState;
import io.kvorum.records.Table;
import io.kvorum.records.WorkQueue;
import io.kvorum.records.Workers;
import io.kvorum.testkit.StableLeader;
import io.kvorum.testkit.ThrowawayGroup;
import io.kvorum.testkit.simulation.Simulated;
import java.io.ByteArrayInputStream;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Which reads of a follower with local reads send a message. */
@Simulated
@Tag("slow")
class LocalReadsTest {
  private static final Duration MINUTE = Duration.ofMinutes(1);
  private static final int TRIES = 5;

  record Row(int id, String email) {}

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void workOnOtherKeysSendsNoReadToTheLeader(boolean isSharded) {
    try (ThrowawayGroup group = start(isSharded)) {
      ReplicatedKv leader = group.cluster().awaitLeader().kv();
      ReplicatedKv follower = group.cluster().awaitFollower().kv();
      Runnable reads = quietReads(follower);
      otherWork(leader)
          .forEach((name, work) ->
              // On real nodes, a busy machine can cost the follower its lease for a while.
              assertThat(IntStream.range(0, TRIES).anyMatch(_ -> staysLocal(follower, reads, work)))
                  .as("beside %s", name)
                  .isTrue());
    }
  }

  private static Runnable quietReads(ReplicatedKv kv) {
    Table<Integer, Row> rows =
        Table.builder("rows", Row.class, "id", Integer.class)
            .uniqueIndex("email", "email")
            .open(kv);
    Row row = new Row(1, "a");
    rows.put(row, Duration.ofHours(1));
    WorkQueue<Row> idle = WorkQueue.builder("idle", Row.class).open(kv);
    idle.enqueue(row);
    return () -> {
      assertThat(rows.get(1)).isEqualTo(row);
      assertThat(rows.getAll(List.of(1, 2))).hasSize(1);
      assertThat(rows.getBy("email", "a")).isEqualTo(row);
      assertThat(rows.entries().page(null, 5).items()).hasSize(1);
      assertThat(rows.entries().stream()).hasSize(1);
      assertThat(rows.entries().count()).isEqualTo(1);
      assertThat(idle.jobs(JobState.WAITING, null, 5).items()).hasSize(1);
      assertThat(rows.entriesBy("email").page(null, 5).items()).hasSize(1);
      assertThat(kv.<Boolean>transact(tx -> row.equals(rows.in(tx).get(1)))).isTrue();
    };
  }

  private static Map<String, Runnable> otherWork(ReplicatedKv kv) {
    KvMap<String, String> services = kv.map("services/", Codec.utf8(), Codec.utf8());
    WorkQueue<Row> jobs = WorkQueue.builder("jobs", Row.class).open(kv);
    Map<String, Runnable> work = new LinkedHashMap<>();
    work.put(
        "expiries",
        () -> {
          for (int i = 0; i < 30; i++) {
            kv.put(b("session/" + i % 10), b("v"), Duration.ofMillis(5 + i));
          }
        });
    work.put(
        "locks and announcements",
        () -> {
          try (Lease lease = Lease.open(kv, MINUTE)) {
            lease.lock("lock", MINUTE).close();
            lease.register(services, "a", "up");
          }
        });
    work.put(
        "jobs",
        () -> {
          CompletableFuture<Boolean> ran = new CompletableFuture<>();
          try (Workers _ = jobs.work(1, job -> ran.complete(true))) {
            jobs.enqueue(new Row(1, "a"));
            assertThat(ran).succeedsWithin(MINUTE);
          }
        });
    work.put("a long value", () -> kv.put(b("long"), new byte[2 << 20]));
    work.put(
        "a streamed value",
        () -> kv.putStream(b("streamed"), new ByteArrayInputStream(new byte[2 << 20])));
    return work;
  }

  private static boolean staysLocal(ReplicatedKv kv, Runnable reads, Runnable work) {
    awaitLease(kv);
    long asked = count(kv, Way.ASKED);
    CompletableFuture<Void> working =
        CompletableFuture.runAsync(work, task -> new Thread(task).start());
    do {
      reads.run();
      LockSupport.parkNanos(500_000);
    } while (!working.isDone());
    working.join();
    return count(kv, Way.ASKED) == asked;
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aReadOfALockIsConfirmedWithoutAClock(boolean isSharded) {
    try (ThrowawayGroup group = start(isSharded)) {
      ReplicatedKv kv = group.cluster().awaitFollower().kv();
      try (Lease lease = Lease.open(kv, MINUTE);
          HeldLock lock = lease.lock("lock", MINUTE)) {
        Map<String, Runnable> reads = new LinkedHashMap<>();
        reads.put(
            "a guard beside a get",
            () ->
                kv.transact(tx -> {
                  lock.check(tx);
                  return kv.get(b("a"));
                }));
        reads.put("a cursor", () -> kv.openCursor(LockKeys.SEATS).close());
        reads.forEach((name, read) -> {
          awaitLease(kv);
          long before = count(kv, Way.LINEARIZABLE);
          read.run();
          assertThat(count(kv, Way.LINEARIZABLE)).as(name).isGreaterThan(before);
        });
      }
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aStaleReadSeesWhatWasAcknowledgedBeforeAGet(boolean hasLocalReads) {
    try (ThrowawayGroup group =
        ThrowawayGroup.start(3, node -> StableLeader.patient(node.localReads(hasLocalReads)))) {
      ReplicatedKv leader = group.cluster().awaitLeader().kv();
      ReplicatedKv follower = group.cluster().awaitFollower().kv();
      if (hasLocalReads) {
        awaitLease(follower);
      }
      for (int i = 0; i < 50; i++) {
        leader.put(b("price"), b("" + i));
        assertThat(follower.get(b("session"))).isNull();
        assertThat(follower.get(b("price"), ReadOptions.stale(MINUTE))).isEqualTo(b("" + i));
      }
    }
  }

  private static ThrowawayGroup start(boolean isSharded) {
    ThrowawayGroup group =
        ThrowawayGroup.start(3, node -> StableLeader.patient(node.localReads(true)));
    if (isSharded) {
      group.cluster().awaitLeader().groups().route(Routes.all(KvGroups.FIRST));
    }
    return group;
  }

  private static void awaitLease(ReplicatedKv kv) {
    long local = count(kv, Way.LOCAL);
    for (int i = 0; count(kv, Way.LOCAL) == local; i++) {
      assertThat(i).as("reads until one is local").isLessThan(2_000);
      LockSupport.parkNanos(50_000_000);
      assertThat(kv.get(b("absent"))).isNull();
    }
  }

  private static long count(ReplicatedKv kv, Way way) {
    return kv.internals().reads(way);
  }

  private static byte[] b(String text) {
    return text.getBytes(UTF_8);
  }
}
