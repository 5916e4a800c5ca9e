// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.Codec;
import io.kvorum.api.Guard;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KvMap;
import io.kvorum.api.KvMirror;
import io.kvorum.api.LockLostException;
import io.kvorum.api.OverloadedException;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Routes;
import io.kvorum.api.Transaction;
import io.kvorum.api.TransactionMap;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.internal.lock.LockKeys;
import io.kvorum.api.lock.HeldLock;
import io.kvorum.api.lock.Lease;
import io.kvorum.raft.internal.group.watch.Watches;
import java.lang.ref.WeakReference;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Maps, mirrors and locks give a right answer or an error, also where they meet. */
@Timeout(180)
class MapsAndLocksTest {

  private static final Duration PATIENCE = Duration.ofSeconds(60);

  @TempDir static Path folder;
  private static KvNode node;
  private static ReplicatedKv kv;

  @BeforeAll
  static void start() {
    node = KvNode.open(folder.resolve("node"));
    kv = node.kv().withTimeout(PATIENCE);
  }

  @AfterAll
  static void stop() {
    node.close();
  }

  private static KvMap<String, String> map(ReplicatedKv store, String prefix) {
    return store.map(prefix, Codec.utf8(), Codec.utf8());
  }

  private static void transact(ReplicatedKv store, Consumer<Transaction> body) {
    boolean _ =
        store.transact(tx -> {
          body.accept(tx);
          return true;
        });
  }

  @Test
  void anAnnouncementUnderALostLockIsRefusedAtItsFirstTry() {
    try (Lease lease = Lease.open(kv, Lease.LONGEST)) {
      HeldLock lock = lease.lock("registry", PATIENCE);
      lock.close();
      AtomicInteger tries = new AtomicInteger();
      KvMap<String, String> guarded =
          map(kv, "registry/")
              .guardedBy(tx -> {
                tries.incrementAndGet();
                lock.check(tx);
              });

      assertThatThrownBy(() -> lease.register(guarded, "a", "late"))
          .isInstanceOf(LockLostException.class);
      assertThat(tries).hasValue(1);
      assertThat(guarded.get("a")).isNull();
    }
  }

  @Test
  void aGuardHoldsForEachWriteInATransaction() {
    KvMap<String, String> orders = map(kv, "orders/");
    try (Lease lease = Lease.open(kv, Lease.LONGEST)) {
      HeldLock lock = lease.lock("orders", PATIENCE);
      KvMap<String, String> guarded = orders.guardedBy(lock).guardedBy(tx -> {});
      transact(kv, tx -> guarded.in(tx).put("7", "held"));
      lock.close();
      List<Consumer<TransactionMap<String, String>>> writes =
          List.of(
              map -> map.put("7", "late"),
              map -> map.put("7", "late", PATIENCE),
              map -> map.putIfAbsent("8", "late"),
              map -> map.replace("7", "held", "late"),
              map -> map.merge("7", "late", String::concat),
              map -> map.remove("7"),
              map -> map.remove("7", "held"));
      for (var write : writes) {
        assertThatThrownBy(() -> transact(kv, tx -> write.accept(guarded.in(tx))))
            .isInstanceOf(LockLostException.class);
      }
      transact(kv, tx -> assertThat(guarded.in(tx).get("7")).isEqualTo("held"));
    }
  }

  @Test
  void aGuardDoesNotJudgeTheWritesThatItHasAllowed() {
    KvMap<String, String> year = map(kv, "year/");
    KvMap<String, String> open =
        year.guardedBy(tx -> assertThat(year.in(tx).get("closed")).isNull());
    transact(
        kv,
        tx -> {
          open.in(tx).put("closed", "yes");
          open.in(tx).put("sum", "7");
        });
    assertThat(year.size()).isEqualTo(2);
  }

  @Test
  void aGuardChecksATransactionOnceThroughAllItsViews() {
    KvMap<String, String> month = map(kv, "month/");
    Guard isOpen =
        tx -> {
          if (month.in(tx).get("closed") != null) {
            throw new IllegalStateException("closed");
          }
        };
    transact(
        kv.guardedBy(isOpen),
        tx -> {
          month.in(tx).put("closed", "yes");
          month.guardedBy(isOpen).in(tx).put("sum", "7");
        });
    assertThatThrownBy(() -> month.guardedBy(isOpen).put("sum", "8")).hasMessage("closed");
    assertThat(month.get("sum")).isEqualTo("7");
  }

  @Test
  @Tag("slow")
  @SuppressWarnings("ReferenceEquality")
  void aMapNeverWritesIntoAnotherStore() {
    String members = node.id() + "=" + node.members().values().iterator().next().address();
    KvGroup group = node.groups().add("other", members);
    group.awaitLeader(PATIENCE);
    node.groups().route(Routes.all("other"));
    try (KvNode namesake = KvNode.open(folder.resolve("namesake"))) {
      List<ReplicatedKv> stores = List.of(kv, group.kv(), node.groups().sharded(), namesake.kv());
      Awaitility.await("both have a history")
          .atMost(PATIENCE)
          .until(() -> !kv.transact(namesake.kv()::owns));
      for (ReplicatedKv store : stores) {
        assertThat(store.withTimeout(PATIENCE).transact(store::owns)).isTrue();
        for (ReplicatedKv other : stores.stream().filter(one -> one != store).toList()) {
          KvMap<String, String> foreign = map(other, "foreign/");
          assertThatThrownBy(() -> transact(store, tx -> foreign.in(tx).put("k", "v")))
              .isInstanceOf(InvalidArgumentException.class)
              .hasMessageContaining("another store");
          try (Lease lease = Lease.open(store, Lease.LONGEST)) {
            assertThatThrownBy(() -> lease.register(foreign, "k", "v"))
                .isInstanceOf(InvalidArgumentException.class);
            try (HeldLock lock = lease.lock("guard", PATIENCE)) {
              boolean sharesKeys = other.exists(new LockKeys.SeatKey("guard", 0).encode());
              if (!sharesKeys) { // sharded() shows the keys of its groups
                assertThatThrownBy(() -> foreign.guardedBy(lock).put("k", "v"))
                    .isInstanceOf(InvalidArgumentException.class)
                    .hasMessageContaining("another store");
              }
            }
            assertThat(foreign.size()).isZero();
          }
        }
      }
      map(namesake.kv(), "moved/").put("there", "v");
      map(kv, "moved/").put("here", "v");
      try (KvMirror<String, String> mirror = map(kv, "moved/").mirror(9, PATIENCE)) {
        mirror.moveTo(map(namesake.kv(), "moved/"));
        Awaitility.await()
            .atMost(PATIENCE)
            .untilAsserted(
                () -> assertThat(mirror.stream()).containsExactly(Map.entry("there", "v")));
        namesake.close();
        mirror.moveTo(map(kv, "moved/"));
        Awaitility.await()
            .atMost(PATIENCE)
            .untilAsserted(
                () -> assertThat(mirror.stream()).containsExactly(Map.entry("here", "v")));
      }
    }
  }

  @Test
  @Tag("slow")
  void aWatchOverGroupsEndsAsUnavailableWhenItsNodeCloses() throws InterruptedException {
    Watched watched;
    try (KvNode own = KvNode.open(folder.resolve("closing"))) {
      String members = own.id() + "=" + own.members().values().iterator().next().address();
      own.groups().add("a", members).awaitLeader(PATIENCE);
      own.groups().route(Routes.all("a"));
      ReplicatedKv sharded = own.groups().sharded().withTimeout(PATIENCE);
      watched = Watched.of(sharded, KeyRange.all(), sharded.readTimestamp());
      long written = map(sharded, "closing/").put("k", "v").timestamp();
      assertThat(watched.next()).isEqualTo(written);
    }
    assertThat(watched.next()).isInstanceOf(UnavailableException.class);
  }

  @Test
  void aMirrorOfAClosedNodeIsKeptByNoThreadAndFollowsAgainOnceItIsMoved() {
    KvMirror<String, String> moved;
    WeakReference<KvMirror<String, String>> forgotten;
    try (KvNode own = KvNode.open(folder.resolve("left open"))) {
      moved = map(own.kv(), "left/").mirror(9, PATIENCE);
      forgotten = new WeakReference<>(map(own.kv(), "left/").mirror(9, PATIENCE));
    }

    try (KvMirror<String, String> mirror = moved) {
      Awaitility.await()
          .atMost(PATIENCE)
          .until(() -> {
            System.gc();
            return forgotten.get() == null;
          });
      map(kv, "left/").put("k", "v");
      mirror.moveTo(map(kv, "left/"));
      Awaitility.await().atMost(PATIENCE).until(() -> mirror.containsKey("k"));
    }
  }

  @Test
  void aMirrorWithoutRoomForItsWatchIsRefused() {
    Awaitility.await().atMost(PATIENCE).until(() -> node.statistics().watches().open() == 0);
    List<Watched> all = new ArrayList<>();
    long now = kv.readTimestamp();
    try {
      for (int i = 0; i < Watches.MOST; i++) {
        all.add(Watched.of(kv, KeyRange.all(), now));
      }
      assertThatThrownBy(() -> map(kv, "crowded/").mirror(9, PATIENCE))
          .isInstanceOf(OverloadedException.class);
    } finally {
      all.forEach(Watched::cancel);
      Awaitility.await().atMost(PATIENCE).until(() -> node.statistics().watches().open() == 0);
    }
  }

  @Test
  void manyMirrorsFollowOnAFewThreads() {
    List<KvMirror<String, String>> mirrors = new ArrayList<>();
    try {
      for (int i = 0; i < 1_100; i++) {
        mirrors.add(map(kv, "tenant" + i + "/").mirror(9, PATIENCE));
      }
      transact(
          kv,
          tx -> {
            for (int i = 0; i < mirrors.size(); i++) {
              map(kv, "tenant" + i + "/").in(tx).put("plan", "of " + i);
            }
          });
      long written = kv.readTimestamp();
      for (int i = 0; i < mirrors.size(); i++) {
        mirrors.get(i).await(written, PATIENCE);
        assertThat(mirrors.get(i).stream()).containsExactly(Map.entry("plan", "of " + i));
      }
      assertThat(Thread.getAllStackTraces().keySet())
          .filteredOn(thread -> thread.getName().startsWith("kvorum-mirror"))
          .hasSizeLessThan(100);
    } finally {
      mirrors.forEach(KvMirror::close);
    }
  }

  @Test
  void aListenerHearsPresentEntriesThenChangesUntilItIsRemoved() {
    KvMap<String, String> config = map(kv, "replayed/");
    config.putAll(Map.of("a", "1", "b", "2"));
    try (KvMirror<String, String> mirror = config.mirror(9, PATIENCE)) {
      List<String> heard = new CopyOnWriteArrayList<>();
      KvMirror.Listener<String, String> listener =
          (key, before, now) -> heard.add(key + " " + before + " " + now);
      mirror.replayAndListen(listener);
      mirror.await(config.put("a", "3").timestamp(), PATIENCE);
      mirror.removeListener(listener);
      mirror.await(config.put("a", "4").timestamp(), PATIENCE);
      assertThat(heard).containsExactly("a null 1", "b null 2", "a 1 3");
    }
  }

  @Test
  void mirrorsThatAreStuckWhileTheyLoadHoldUpNoOther() throws InterruptedException {
    int stuck = 8; // as many as the store has threads for at first
    CountDownLatch loading = new CountDownLatch(stuck);
    CompletableFuture<Void> goOn = new CompletableFuture<>();
    Codec<String> slow =
        Codec.of(
            Codec.utf8()::encode,
            bytes -> {
              loading.countDown();
              goOn.join();
              return "";
            });
    KvMap<String, String> map = kv.map("stuck/", Codec.utf8(), slow);
    map.put("k", "v");
    List<CompletableFuture<Void>> mirrors = new ArrayList<>();
    try {
      for (int i = 0; i < stuck; i++) {
        mirrors.add(
            CompletableFuture.runAsync(
                () -> map.mirror(9, PATIENCE.multipliedBy(2)).close(),
                task -> new Thread(task).start()));
      }
      loading.await();
      try (KvMirror<String, String> other = map(kv, "stuck/").mirror(9, PATIENCE)) {
        assertThat(other.get("k")).isEqualTo("v");
      }
    } finally {
      goOn.complete(null);
      mirrors.forEach(CompletableFuture::join);
    }
  }

  @Test
  void aMirrorOutlivesAnErrorOfAListener() {
    KvMap<String, String> config = map(kv, "config/");
    try (KvMirror<String, String> mirror = config.mirror(9, PATIENCE)) {
      List<String> heard = new CopyOnWriteArrayList<>();
      mirror.onChange((key, before, now) -> {
        throw new AssertionError("as the test wants");
      });
      mirror.onChange((key, before, now) -> heard.add(key));
      config.put("a", "1");
      mirror.await(config.put("b", "2").timestamp(), PATIENCE);
      assertThat(heard).containsExactly("a", "b");
      assertThat(mirror.stream("b", "a")).isEmpty();
    }
  }

  @Test
  void aMirrorFailsWhileItCannotApplyACommit() {
    Codec<String> fragile =
        Codec.of(
            Codec.utf8()::encode,
            bytes -> {
              if (bytes.length == 0) {
                throw new AssertionError("as the test wants");
              }
              return Codec.utf8().decode(bytes);
            });
    KvMap<String, String> map = kv.map("fragile/", Codec.utf8(), fragile);
    try (KvMirror<String, String> mirror = map.mirror(9, PATIENCE)) {
      map.put("k", "");
      Awaitility.await()
          .atMost(PATIENCE)
          .untilAsserted(
              () -> assertThatThrownBy(mirror::size).hasMessageContaining("cannot follow"));
      mirror.await(map.put("k", "v").timestamp(), PATIENCE);
      assertThat(mirror.get("k")).isEqualTo("v");
    }
  }

  @Test
  void aLeaseReleasesAnyNumberOfLocksInAnInterruptedThread() {
    Lease lease = Lease.open(kv, Lease.LONGEST);
    List<HeldLock> locks = new ArrayList<>();
    for (int i = 0; i < 70; i++) {
      locks.add(lease.lead("many" + i, "me", Duration.ZERO));
    }
    KvMap<String, String> leaders = map(kv, "leaders/");
    lease.register(leaders.guardedBy(locks.get(0)), "fallen", "me");
    lease.register(leaders.guardedBy(locks.get(1)), "standing", "me");
    Thread.currentThread().interrupt();
    locks.get(0).close();
    lease.close();
    assertThat(Thread.interrupted()).isTrue();
    assertThat(locks).allSatisfy(lock -> assertThat(lease.leader(lock.name())).isEmpty());
    assertThat(leaders.stream()).as("left to expire").containsExactly(Map.entry("fallen", "me"));
  }

  @Test
  void anAnnouncementReplacesTheLastOne() {
    KvMap<String, String> services = map(kv, "services/");
    try (Lease lease = Lease.open(kv, Lease.LONGEST)) {
      lease.register(services, "a", "up");
      lease.register(map(kv, "others/"), "a", "up");
      lease.register(map(kv, "services/"), "a", "draining");
      services.put("a", "up"); // of a successor
    }
    assertThat(services.get("a")).isEqualTo("up");
    assertThat(map(kv, "others/").size()).isZero();
  }

  @Test
  void getAllAnswersUnderTheCallersArrays() {
    KvMap<byte[], String> map = kv.map("arrays/", Codec.bytes(), Codec.utf8());
    byte[] key = {1};
    map.put(key, "v");
    assertThat(map.getAll(List.of(key)).get(key)).isEqualTo("v");
  }

  record Chain(Chain next) {}

  @Test
  void aRecursiveRecordIsRefused() {
    assertThatThrownBy(() -> Codec.ofRecord(Chain.class))
        .isInstanceOf(InvalidArgumentException.class);
  }
}
