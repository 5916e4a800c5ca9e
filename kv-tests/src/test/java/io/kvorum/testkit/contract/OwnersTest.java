// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.contract;

import static io.kvorum.testkit.contract.EveryStore.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.kvorum.api.Codec;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KvMap;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Routes;
import io.kvorum.api.Sequence;
import io.kvorum.api.lock.HeldLock;
import io.kvorum.api.lock.Lease;
import io.kvorum.raft.KvGroups;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.KvorumClient;
import io.kvorum.raft.internal.client.owners.OwnerRegister;
import io.kvorum.records.Table;
import io.kvorum.records.WorkQueue;
import io.kvorum.testkit.ThrowawayGroup;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** No map lists, changes or removes the keys of another owner unasked, in whichever process. */
final class OwnersTest {

  record Order(long id) {}

  record Paid(String payer, String payee) {}

  record Renamed(String from, String to) {}

  record Swapped(String payee, String payer) {}

  record RenamedAndSwapped(String to, String from) {}

  record Booking(long id, Paid paid) {}

  record SwappedBooking(long id, Swapped payment) {}

  private static final Codec<String> TEXT = Codec.utf8();
  private static final Duration PATIENCE = Duration.ofSeconds(60);

  private final ThrowawayGroup group = ThrowawayGroup.start(1, node -> {});
  private ReplicatedKv kv = group.node().kv();

  @AfterEach
  void stop() {
    group.close();
  }

  private KvMap<String, String> map(String prefix) {
    return kv.map(prefix, TEXT, TEXT);
  }

  private <R extends Record> KvMap<String, R> records(String prefix, Class<R> type) {
    return kv.map(prefix, TEXT, Codec.ofRecord(type));
  }

  private void restart() {
    kv = group.cluster().restart(group.node().id()).kv();
  }

  private void inAnotherProcess(Consumer<ReplicatedKv> work) {
    String address = group.cluster().address(group.node().id());
    try (KvorumClient other = KvorumClient.builder().seeds(address).start()) {
      work.accept(other.kv());
    }
  }

  private static void assertRefused(ThrowingCallable call, String... words) {
    assertThatThrownBy(call)
        .isInstanceOf(InvalidArgumentException.class)
        .hasMessageContainingAll(words);
  }

  private static void assertRefusedLater(CompletableFuture<?> call) {
    assertThatThrownBy(call::join).cause().isInstanceOf(InvalidArgumentException.class);
  }

  private void assertEachCallRefused(KvMap<String, String> map, String key, String... words) {
    for (ThrowingCallable call :
        List.<ThrowingCallable>of(
            () -> map.put(key, "new"),
            () -> map.put(key, "new", PATIENCE),
            () -> map.putAll(Map.of(key, "new")),
            () -> map.putIfAbsent(key, "new"),
            () -> map.replace(key, "kept", "new"),
            () -> map.compute(key, (same, old) -> "new"),
            () -> map.compute(key, (same, old) -> null),
            () -> map.expireAfter(key, PATIENCE),
            () -> map.remove(key),
            () -> map.remove(key, "kept"),
            () -> map.guardedBy(tx -> {}).put(key, "new"),
            () -> map.asMap().remove(key),
            map.asMap()::isEmpty,
            map::size,
            map::stream,
            map::clear,
            map::rewriteAll,
            () -> map.keys().page(null, 1),
            () -> map.with(ReadOptions.stale(PATIENCE)).keys().first(),
            () -> map.keys().filter(any -> true).removeAll(),
            () -> map.mirror(10, PATIENCE).close(),
            () -> kv.transact(tx -> map.in(tx).entries(null, null, 1)),
            () -> kv.transact(tx -> map.in(tx).keys().removeAll()))) {
      assertRefused(call, words);
    }
    assertRefusedLater(map.putAsync(key, "new"));
    assertRefusedLater(map.putIfAbsentAsync(key, "new"));
    assertRefusedLater(map.replaceAsync(key, "kept", "new"));
    assertRefusedLater(map.mergeAsync(key, "new", String::concat));
    assertRefusedLater(map.removeAsync(key));
    try (Lease lease = Lease.open(kv, PATIENCE)) {
      assertRefused(() -> lease.register(map, key, "new").close(), words);
    }
  }

  @Test
  void aMapAroundOrWithinAnotherIsRefusedAfterARestart() {
    map("mail/bounces/").put("ann", "kept");
    map("users/").put("byMail/ann", "kept");
    restart();

    assertEachCallRefused(map("mail/"), "bounces/ann", "\"mail/\"", "\"mail/bounces/\"");
    assertEachCallRefused(map("users/byMail/"), "ann", "\"users/\"", "overlappingMap");
    inAnotherProcess(
        other -> assertRefused(() -> other.map("user", TEXT, TEXT).put("a", ""), "\"users/\""));
    assertRefused(() -> map("users/old/").put("a", ""), "\"users/\"");
    assertThat(kv.scan(KeyRange.all(), 9))
        .map(entry -> TEXT.decode(entry.value()))
        .hasSize(2)
        .containsOnly("kept");
  }

  @Test
  void namesThatOnlyResembleEachOtherAreApart() {
    kv.counter("tag").increment();
    kv.counter("tag/s").get();
    kv.counter("app/hits").increment();
    kv.counter("app/hits/today").increment();
    List<String> prefixes =
        List.of("tag/", "tags/", "tag0", "app/users/", "app/hits2/", "kvorum/", "kvorum.mine/");
    prefixes.forEach(prefix -> map(prefix).put("schema", "{\"kind\":\"invoice\"}"));
    restart();
    for (String prefix : prefixes) {
      assertThat(map(prefix).size()).isOne();
      map(prefix).clear();
    }
    assertThat(kv.scan(KeyRange.all(), 9)).hasSize(3);
  }

  @Test
  void sequencesCountersAndLocksAreOwnersToo() {
    Sequence ids = kv.sequence("tickets/id", 1);
    assertThat(ids.next()).isOne();
    kv.counter("visits/home").increment();
    map("users/").put("ann", "");
    try (Lease lease = Lease.open(kv, PATIENCE);
        HeldLock lock = lease.lock("billing", PATIENCE)) {
      assertRefused(map("tickets/")::clear, "the sequence \"tickets/id\"");
      assertRefused(kv.map("tickets/", TEXT, Codec.int64())::clear, "the sequence");
      assertRefused(map("visits/")::size, "the counter \"visits/home\"");
      for (String prefix : List.of("kv", "kvorum.lock/", "kvorum.lock/seat/")) {
        assertRefused(map(prefix)::clear, "\"kvorum.lock/\"");
        assertRefused(map(prefix)::size, "\"kvorum.lock/\"");
      }
      assertThat(lock.isHeld()).isTrue();
    }
    assertRefused(() -> map("k").put("a", ""), "Kvorum's own prefix");
    assertRefused(kv.counter("users/count")::increment, "\"users/\"");
    assertRefused(kv.counter("users/ann")::reset, "\"users/\"");
    assertRefused(kv.sequence("users/id", 1)::next, "\"users/\"");
    assertThat(ids.next()).isEqualTo(2);
  }

  @Test
  void aMapOfNumbersHasTheCountersWithinIt() {
    KvMap<String, Long> visits = kv.map("visits/", TEXT, Codec.int64());
    kv.counter("visits/home").add(2);
    assertThat(visits.asMap()).isEqualTo(Map.of("home", 2L));
    assertThat(kv.sequence("visits/id", 1).next()).isOne();
    assertThat(visits.asMap()).isEqualTo(Map.of("home", 2L, "id", 1L));
    assertRefused(visits.keys()::removeAll, "the sequence");
    map("visits/agents/").put("curl", "");
    assertRefused(visits::size, "the map \"visits/agents/\"");
    map("visits/agents/").clear();

    kv.counter("visits/id").reset();
    visits.put("shop", 1L);
    assertThat(kv.counter("visits/shop").increment()).isEqualTo(2);
    visits.clear();
    assertThat(kv.counter("visits/home").get()).isZero();
  }

  @Test
  void aMapOfNumbersWhoseKeysAreNoNamesHasNoCounters() {
    kv.counter("accounts/opened").increment();

    assertRefused(kv.map("accounts/", Codec.int64(), Codec.int64())::clear, "the counter");
    assertRefused(
        kv.map("accounts/", Codec.ofRecord(Order.class), Codec.int64())::size, "the counter");
    assertThat(kv.counter("accounts/opened").get()).isOne();
  }

  @Test
  void tablesAndQueuesAreKnownByTheirKeys() {
    inAnotherProcess(other -> {
      Table.builder("orders", Order.class, "id", Long.class).open(other).insert(new Order(1));
      WorkQueue.builder("mails", Order.class).open(other).enqueue(new Order(1));
    });
    for (String prefix : List.of("ord", "orders/", "orders/row/")) {
      assertRefused(map(prefix)::clear, "the table \"orders\"");
      assertRefused(map(prefix)::size, "the table \"orders\"");
    }
    assertRefused(() -> map("mail").put("a", ""), "the queue \"mails\"");
    assertRefused(kv.counter("orders/count")::increment, "the table \"orders\"");

    map("user").put("ann", "");
    assertRefused(
        () -> Table.builder("users", Order.class, "id", Long.class).open(kv), "the map \"user\"");
    map("user").clear();
    Table.builder("users", Order.class, "id", Long.class).open(kv).insert(new Order(1));
    assertRefused(() -> map("user").put("ann", ""), "the table \"users\"");
  }

  @Test
  void aSequenceThatAnEarlierReleaseHasStoredBesideATablesRowsGoesOn() {
    Table.builder("orders", Order.class, "id", Long.class).open(kv).insert(new Order(1));
    kv.put(bytes("orders/id"), Codec.int64().encode(7L));

    assertThat(kv.sequence("orders/id", 1).next()).isEqualTo(8);
    for (String own : List.of("orders/schema", "orders/row/0000000000000000001")) {
      assertThat(kv.exists(bytes(own))).isTrue();
      assertRefused(kv.counter(own)::reset, "the table \"orders\"");
    }
  }

  @Test
  void anEmptyMapGivesWayAndItsProcessLearnsOfIt() {
    KvMap<String, String> mail = map("mail/");
    mail.put("ann", "");
    mail.remove("ann");
    inAnotherProcess(other -> other.map("mail/bounces/", TEXT, TEXT).put("ann", "kept"));

    assertRefused(() -> mail.put("bounces/ann", "lost"), "\"mail/bounces/\"");
    map("mail/bounces/").clear();
    mail.put("ann", "back");
    assertRefused(() -> map("mail/bounces/").put("ann", ""), "\"mail/\"");
  }

  @Test
  void mapsThatAnEarlierReleaseHasStoredWithinEachOtherGoOn() {
    ListAppender<ILoggingEvent> log = new ListAppender<>();
    Logger logger = (Logger) LoggerFactory.getLogger(OwnerRegister.class);
    log.start();
    logger.addAppender(log);
    try {
      for (List<String> prefixes : List.of(List.of("a/", "a/in/"), List.of("b/in/", "b/"))) {
        prefixes.forEach(prefix -> kv.put(bytes(prefix + "old"), bytes("")));
        prefixes.forEach(prefix -> map(prefix).put("new", ""));
      }
      kv.put(bytes("kv/old"), bytes(""));
      map("kv").put("/new", "");
    } finally {
      logger.detachAppender(log);
    }
    assertThat(log.list)
        .map(event -> event.getArgumentArray()[0])
        .containsExactly("the map \"a/in/\"", "the map \"b/\"", "the map \"kv\"");

    restart();
    for (String outer : List.of("a/", "b/")) {
      assertThat(map(outer).size()).isEqualTo(4);
      assertRefused(map(outer)::clear, "\"" + outer + "in/\"");
      assertRefused(() -> map(outer + "third/").put("new", ""), "\"" + outer + "\"");
      map(outer + "in/").clear();
      map(outer).clear();
    }
  }

  @Test
  void anOverlappingMapSharesItsKeysButIsNotClearedWithThem() {
    map("mail/").put("ann", "own");
    KvMap<String, String> outer = kv.overlappingMap("mail/", TEXT, TEXT);
    outer.put("bounces/bob", "inner");
    KvMap<String, String> inner = map("mail/bounces/");
    inner.put("cy", "inner");

    for (ThrowingCallable removal :
        List.<ThrowingCallable>of(
            outer::clear,
            outer.asMap()::clear,
            outer.asMap().keySet()::clear,
            outer.entries()::removeAll,
            outer.keys().reverse().skip(1)::removeAll,
            () -> kv.transact(tx -> outer.in(tx).keys().removeAll()))) {
      assertRefused(removal, "\"mail/bounces/\"", "filter");
    }
    assertThat(outer.keys().filter(key -> !key.startsWith("bounces/")).removeAll()).isOne();
    assertThat(inner.size()).isEqualTo(2);
    kv.deletePrefix(bytes("mail/"));
    assertThat(inner.size()).isZero();
  }

  @Test
  void aComponentMayBeRenamedButNotMoved() {
    Paid paid = new Paid("ann", "bob");
    records("paid/", Paid.class).put("1", paid);
    records("nested/", Booking.class).put("1", new Booking(1, paid));
    kv.map("keys/", Codec.ofRecord(Paid.class), TEXT).put(paid, "");
    restart();

    KvMap<String, Swapped> swapped = records("paid/", Swapped.class);
    assertRefused(() -> swapped.get("1"), "payee");
    assertRefused(() -> swapped.getAll(List.of("1")), "payee");
    assertRefused(() -> swapped.put("2", new Swapped("bob", "ann")), "payee");
    assertRefused(() -> kv.transact(tx -> swapped.in(tx).get("1")), "payee");
    assertRefused(swapped::stream, "payee");
    assertRefusedLater(swapped.getAsync("1"));
    assertRefused(() -> records("nested/", SwappedBooking.class).get("1"), "payee");
    Codec<String> payees =
        Codec.ofRecord(Swapped.class).as(Swapped::payee, payee -> new Swapped(payee, "ann"));
    assertRefused(() -> kv.map("keys/", payees, TEXT).containsKey("bob"), "key.payee");

    records("paid/", Renamed.class).put("2", new Renamed("cy", "di"));
    assertThat(records("paid/", Paid.class).get("2")).isEqualTo(new Paid("cy", "di"));
    assertRefused(() -> records("paid/", RenamedAndSwapped.class).get("1"), "from");
    assertRefused(() -> swapped.get("1"), "payee");

    records("paid/", Paid.class).clear();
    swapped.put("1", new Swapped("bob", "ann"));
    assertRefused(() -> records("paid/", Paid.class).get("1"), "payee");
  }

  @Test
  void ofTwoNestedMapsThatBeginAtOnceOneIsRefused() {
    for (int round = 0; round < 3; round++) {
      List<CompletableFuture<?>> puts =
          List.of(map(round + "/").putAsync("a", ""), map(round + "/in/").putAsync("a", ""));
      await().until(() -> puts.stream().allMatch(CompletableFuture::isDone));
      assertThat(puts).filteredOn(CompletableFuture::isCompletedExceptionally).hasSize(1);
    }
  }

  @Test
  void belowItsLevelThereIsNoRegisterAndAMapEntersAfterTheRaise(@TempDir Path dir) {
    try (KvNode node = KvNode.builder().dataDir(dir).holdFeatureLevel(5).start()) {
      kv = node.kv();
      map("mail/").put("ann", "");
      assertRefused(map("kv")::clear, "Kvorum's own prefix");

      node.cluster().raiseFeatureLevel(6, PATIENCE);
      map("users/").put("ann", "");
      map("mail/").put("bob", "");
      assertRefused(() -> map("mail/bounces/").put("ann", ""), "\"mail/\"");
    }
  }

  @Test
  void belowItsLevelAClearSparesTheMapsOfItsOwnProcess(@TempDir Path dir) {
    try (KvNode node = KvNode.builder().dataDir(dir).holdFeatureLevel(5).start()) {
      kv = node.kv();
      map("mail/").put("ann", "");
      map("mail/bounces/").put("ann", "kept");
      assertRefused(map("mail/")::clear, "\"mail/bounces/\"");
      assertRefused(kv.overlappingMap("mail/", TEXT, TEXT)::clear, "\"mail/bounces/\"");

      map("mail/bounces/").clear();
      map("mail/").clear();
    }
  }

  @Test
  @Tag("slow")
  void anAsynchronousReadOfAStaleViewNeedsNoMajority() {
    try (ThrowawayGroup two = ThrowawayGroup.start(2, node -> {})) {
      KvNode follower = two.cluster().awaitFollower();
      kv = follower.kv();
      kv.put(bytes("paid/1"), Codec.ofRecord(Paid.class).encode(new Paid("ann", "bob")));
      assertThat(kv.exists(bytes("paid/1"))).isTrue();
      two.cluster().stop(two.cluster().awaitLeader().id());

      KvMap<String, Paid> view =
          records("paid/", Paid.class).with(ReadOptions.stale(Duration.ofHours(1)));
      assertThat(view.getAsync("1").join()).isEqualTo(new Paid("ann", "bob"));
    }
  }

  @Test
  @Tag("slow")
  void aMapForEachOfThousandsOfTenants() {
    IntStream.range(0, 3_000)
        .mapToObj(tenant -> map("cart/" + tenant + "/").putAsync("tea", ""))
        .toList()
        .forEach(CompletableFuture::join);
    restart();
    assertRefused(() -> map("cart/").put("a", ""), "\"cart/0/\"");
    assertRefused(() -> map("cart/2999/old/").put("a", ""), "\"cart/2999/\"");

    kv.deletePrefix(bytes("cart/"));
    map("cart/").put("a", "");
    assertRefused(() -> map("cart/2999/").put("a", ""), "\"cart/\"");
  }

  @Test
  @Tag("slow")
  void theRegisterHoldsAfterAMoveAndARestore(@TempDir Path dir) {
    map("mail/bounces/").put("ann", "kept");
    var _ = group.node().backup(dir.resolve("backups"));
    KvNode.Builder copy = KvNode.builder().dataDir(dir.resolve("copy"));
    var _ = copy.restore(dir.resolve("backups"));
    try (KvNode restored = copy.start()) {
      assertRefused(restored.kv().map("mail/", TEXT, TEXT)::clear, "\"mail/bounces/\"");
    }

    KvGroups groups = group.node().groups();
    groups.route(Routes.all(KvGroups.FIRST));
    groups.add("g", group.cluster().group()).awaitLeader(PATIENCE);
    groups.move(KeyRange.from(bytes("mail/b")), "g", PATIENCE);
    map("users/").put("ann", "kept");
    inAnotherProcess(other -> {
      assertRefused(other.map("mail/", TEXT, TEXT)::clear, "\"mail/bounces/\"");
      assertRefused(() -> other.map("users/old/", TEXT, TEXT).put("a", ""), "\"users/\"");
    });
  }
}
