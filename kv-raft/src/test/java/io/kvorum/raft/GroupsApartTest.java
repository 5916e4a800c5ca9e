// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import static io.kvorum.raft.ThreeGroups.BOUND;
import static io.kvorum.raft.ThreeGroups.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.Codec;
import io.kvorum.api.Commit;
import io.kvorum.api.Guard;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KvMap;
import io.kvorum.api.KvMirror;
import io.kvorum.api.Mutation;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Transaction;
import io.kvorum.api.lock.HeldLock;
import io.kvorum.api.lock.Lease;
import io.kvorum.fsm.interpret.LogTime;
import io.kvorum.fsm.wire.Request;
import io.kvorum.fsm.wire.TransactionId;
import io.kvorum.fsm.wire.TransactionRequest;
import io.kvorum.raft.internal.node.replica.Replica;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A group that is lost, busy or ahead of the clocks leaves the other groups alone. */
@Timeout(240)
@Tag("slow")
@SuppressWarnings("NullAway.Init")
class GroupsApartTest {

  private static final byte[] A = bytes("a1");
  private static final byte[] B = bytes("b1");
  private static final byte[] C = bytes("c1");
  private static final KeyRange A_AND_B = KeyRange.of(null, bytes("c"));
  private static final KeyRange LOCK_QUEUES = KeyRange.prefix(bytes("kvorum.lock/queue/"));

  @TempDir Path dir;
  private ThreeGroups groups;
  private ReplicatedKv kv;

  @BeforeEach
  void start() {
    groups = new ThreeGroups(dir.resolve("node"));
    kv = groups.kv;
    var _ = kv.write(List.of(Mutation.put(A, A), Mutation.put(B, B), Mutation.put(C, C)));
  }

  @AfterEach
  void stop() {
    groups.close();
  }

  // ---- a lost group ----

  @Test
  void itsLocksInOtherGroupsHoldUpNoOtherKey() {
    long lost = groups.replica("a").router().group().number();
    groups.replica("a").close();
    TransactionRequest part =
        new TransactionRequest(
            groups.timeOf("c"), List.of(Mutation.put(bytes("c9"), C)), List.of(), List.of());
    groups.carryOut("c", new Request.Prepare(TransactionId.decidedBy(lost), part, 0));
    KvMap<String, Long> map = kv.map("c/", Codec.utf8(), Codec.int64());

    assertThat(map.merge("x", 1L, Long::sum)).isEqualTo(1L);
    assertThat(map.getAll(List.of("x", "y"))).hasSize(1);
    handOverALock();
    try (KvorumClient client = groups.client()) {
      List<byte[]> many = IntStream.range(1, 400).mapToObj(i -> bytes("c0" + i)).toList();
      assertThat(client.sharded().getAll(many)).isEmpty();
    }
  }

  @Test
  void withoutKeysItHoldsUpNoTimestamp() throws InterruptedException {
    Replica emptied = groups.replica("a");
    groups.node.groups().move(KeyRange.of(null, bytes("b")), "b", BOUND);
    emptied.close();

    Watched watch = Watched.of(kv, KeyRange.all(), kv.readTimestamp());
    long ts = kv.put(A, B).timestamp();

    assertThat(watch.next()).isEqualTo(ts);
    assertThat(kv.scan(KeyRange.all(), 9, ReadOptions.stale(BOUND))).hasSize(3);
    assertThat(kv.<Long>transact(tx -> tx.readTimestamp())).isGreaterThanOrEqualTo(ts);
  }

  /** No state machine keeps locks whose keys lie in two groups. */
  @Test
  void aClaimQueuesWithoutIt() {
    groups.node.groups().move(LOCK_QUEUES, "b", BOUND);
    groups.replica("a").close();

    handOverALock();
  }

  private void handOverALock() {
    try (Lease one = Lease.open(kv, BOUND);
        Lease two = Lease.open(kv, BOUND)) {
      HeldLock first = one.lock("job", BOUND);
      CompletableFuture<HeldLock> second = two.lockAsync("job", BOUND);
      await().atMost(BOUND).until(() -> !kv.scan(LOCK_QUEUES, 1).isEmpty());
      first.close();
      assertThat(second.join().token()).isGreaterThan(first.token());
    }
  }

  /** Guarded entries are renewed in transactions, each time with a new version. */
  @Test
  void aLeaseRenewsItsEntriesInOtherGroups() throws InterruptedException {
    Map<Transaction, Set<String>> touched = new ConcurrentHashMap<>();
    try (Lease lease = Lease.open(kv, Duration.ofSeconds(3))) {
      for (String prefix : List.of("a/1/", "b/1/", "a/2/", "b/2/")) {
        Guard noting =
            tx -> touched.computeIfAbsent(tx, any -> new HashSet<>()).add(prefix.substring(0, 1));
        lease.register(kv.map(prefix, Codec.utf8(), Codec.utf8()).guardedBy(noting), "x", "up");
      }
      groups.replica("a").close();
      Watched renewals = Watched.of(kv, KeyRange.prefix(bytes("b/")), groups.timeOf("b"));
      try {
        assertThat(renewals.next()).isInstanceOf(Long.class);
      } finally {
        groups.close(); // else the lease would wait to withdraw the other entries
      }
    }
    assertThat(touched.values()).allSatisfy(names -> assertThat(names).hasSizeLessThan(2));
  }

  @Test
  void aReadAfterItsLastCommitIsAnswered() {
    groups.replica("a").close();
    long heard = Math.max(groups.timeOf("b"), groups.timeOf("c"));
    long unheard = LogTime.after(Math.max(heard, LogTime.ofMillis(System.currentTimeMillis())), 50);

    assertThat(kv.get(B, ReadOptions.atLeast(unheard))).isEqualTo(B);
  }

  // ---- a busy group ----

  @Test
  void theLastResortOfAClientLeavesOutTheGroupsBetweenItsKeys() {
    groups.replica("b").close();
    try (KvorumClient client = groups.client()) {
      ReplicatedKv far = client.sharded();
      whileWritten(
          () -> IntStream.range(0, 10).allMatch(i -> far.getAll(List.of(A, C)).size() == 2));
    }
  }

  /** Maintenance may add an entry at any time, so reads without one are searched for. */
  @Test
  void readsOfHotKeysAddNoEntryToAnotherGroup() {
    whileWritten(() -> {
      long before = groups.timeOf("c");
      for (int i = 0; i < 5; i++) {
        assertThat(kv.scan(A_AND_B, 9)).hasSize(2);
        assertThat(
                kv.entries(A_AND_B).reverse().with(ReadOptions.stale(BOUND)).page(null, 9).items())
            .hasSize(2);
      }
      return groups.timeOf("c") == before;
    });
  }

  private void whileWritten(BooleanSupplier reads) {
    AtomicBoolean ended = new AtomicBoolean();
    List<CompletableFuture<Commit>> writers = new ArrayList<>();
    for (int i = 0; i < 4; i++) {
      writers.add(
          CompletableFuture.supplyAsync(
              () -> {
                Commit last = kv.put(A, A);
                while (!ended.get()) {
                  last = kv.put(A, A);
                }
                return last;
              },
              task -> new Thread(task).start()));
    }
    try {
      await().atMost(BOUND.multipliedBy(2)).until(reads::getAsBoolean);
    } finally {
      ended.set(true);
    }
    writers.forEach(CompletableFuture::join);
  }

  @Test
  void aWatchOfQuietKeysFollowsThemToAGroupThatHasForgottenItsStart() throws InterruptedException {
    KeyRange moved = KeyRange.prefix(A);
    try (KvorumClient client = groups.client()) {
      Watched watch = Watched.of(client.sharded(), moved, groups.timeOf("a"));
      long first = kv.put(A, B).timestamp();
      assertThat(watch.next()).isEqualTo(first);
      groups.leap("b", first + 1);
      groups.carryOut("b", new Request.Watermark(kv.put(B, A).timestamp()));

      groups.node.groups().move(moved, "b", BOUND);

      long second = kv.put(A, C).timestamp();
      assertThat(watch.next()).isEqualTo(second);
    }
  }

  // ---- quiet groups ----

  @Test
  void idleMirrorsOverSeveralGroupsAddNoEntry() {
    groups.node.groups().move(KeyRange.of(bytes("a/m"), bytes("a0")), "b", BOUND);
    try (KvorumClient client = groups.client();
        KvMirror<String, String> near = spreadMap(kv).mirror(9, BOUND);
        KvMirror<String, String> far = spreadMap(client.sharded()).mirror(9, BOUND)) {
      long ts = spreadMap(kv).put("z", "v").timestamp();
      near.await(ts, BOUND);
      far.await(ts, BOUND);

      await().atMost(BOUND).until(() -> learnWithoutAnEntry(List.of(near, far)));
    }
  }

  private static KvMap<String, String> spreadMap(ReplicatedKv store) {
    return store.map("a/", Codec.utf8(), Codec.utf8());
  }

  /* Whether no time passes in any group while each mirror asks how new it is, and is told. */
  private boolean learnWithoutAnEntry(List<KvMirror<String, String>> mirrors) {
    List<Long> before = ThreeGroups.NAMES.stream().map(groups::timeOf).toList();
    long began = System.nanoTime();
    await()
        .atMost(BOUND)
        .until(() ->
            mirrors.stream()
                .allMatch(mirror -> System.nanoTime() - began > mirror.age().toNanos()));
    return ThreeGroups.NAMES.stream().map(groups::timeOf).toList().equals(before);
  }

  // ---- a group whose log is ahead of the clocks ----

  @Test
  void noClockStopsAReadOrEndsALease() throws InterruptedException {
    try (KvorumClient client = groups.client();
        Lease lease = Lease.open(kv, Duration.ofMinutes(30));
        HeldLock lock = lease.lock("job", BOUND)) {
      for (ReplicatedKv store : List.of(kv, client.sharded())) {
        long ahead = leapAnHour();
        try (MvccCursor cursor = store.openCursor(KeyRange.all())) {
          assertThat(cursor.readTimestamp()).isGreaterThanOrEqualTo(ahead);
        }
        ahead = leapAnHour();
        assertThat(store.get(B, ReadOptions.atLeast(ahead))).isEqualTo(B);

        Watched watch =
            Watched.of(store, A_AND_B, store.readTimestamp(A_AND_B, ReadOptions.linearizable()));
        ahead = leapAnHour();
        long ts = store.put(A, A).timestamp();
        assertThat(watch.next()).isEqualTo(ts);
        assertThat(ts).isGreaterThan(ahead);
        watch.cancel();
      }

      var _ = kv.guardedBy(lock).put(C, C);
    }
  }

  @Test
  void noClockStopsABackup() {
    var _ = leapAnHour();
    var _ = kv.put(A, B);

    var _ = groups.node.backup(dir.resolve("backups"));

    groups.close();
    var _ = KvNode.builder().dataDir(dir.resolve("new")).restore(dir.resolve("backups"));
    try (KvNode restored =
        KvNode.builder().dataDir(dir.resolve("new")).requestTimeout(BOUND).start()) {
      assertThat(restored.groups().sharded().get(A)).isEqualTo(B);
      assertThat(restored.groups().sharded().scan(KeyRange.all(), 9)).hasSize(3);
    }
  }

  private long leapAnHour() {
    long ahead = LogTime.after(groups.timeOf("a"), 3_600_000);
    groups.leap("a", ahead);
    return ahead;
  }
}
