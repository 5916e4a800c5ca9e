// SPDX-License-Identifier: Apache-2.0
package io.kvorum.guide;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.Codec;
import io.kvorum.api.CodecException;
import io.kvorum.api.Commit;
import io.kvorum.api.Counter;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KvEntry;
import io.kvorum.api.KvListing;
import io.kvorum.api.KvMap;
import io.kvorum.api.KvMirror;
import io.kvorum.api.KvPage;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Sequence;
import io.kvorum.api.TransactionMap;
import io.kvorum.api.Update;
import io.kvorum.api.UpdateResult;
import io.kvorum.guide.MapsGuide.OrderKey;
import io.kvorum.testkit.LocalCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.Year;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.ObjectMapper;

/** What the page about maps and the Javadoc of maps show, done. */
class MapsGuideTest {

  @TempDir static Path folder;

  private static LocalCluster cluster;
  private static ReplicatedKv kv;

  @BeforeAll
  static void start() {
    Duration min = Duration.ofMillis(50);
    Duration max = Duration.ofMillis(100);
    cluster = LocalCluster.start(folder, 1, b -> b.electionTimeout(min, max));
    kv = cluster.awaitKv();
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  @Test
  void aCodeIsUsedUpOnlyIfItIsRight() {
    MapsGuide.Codes codes = new MapsGuide.Codes(kv);
    codes.issue("ann", "4711");
    codes.issue("bob", "4711");
    assertThat(Race.of(16, i -> codes.redeem("ann", "4711"))).containsOnlyOnce(true);
    assertThat(codes.redeem("bob", "0815")).isFalse();
    assertThat(kv.map("codes/", Codec.utf8(), Codec.utf8()).stream())
        .containsExactly(Map.entry("bob", "4711"));
  }

  @Test
  void aCounterInOneCall() {
    assertThat(MapsGuide.countVisit(kv, "/")).isEqualTo(1);
    assertThat(MapsGuide.countVisit(kv, "/")).isEqualTo(2);
    assertThat(MapsGuide.isWithinLimit(kv, "ann")).isTrue();
    var _ = kv.counter("calls/ann").add(99);
    assertThat(MapsGuide.isWithinLimit(kv, "ann")).isFalse();
  }

  @Test
  void counters() {
    // javadoc: Counter
    Counter sold = kv.counter("sold/tea");
    long now = sold.add(3);
    // javadoc ends
    // javadoc: Sequence
    Sequence orders = kv.sequence("ids/orders", 100); // one write for 100 numbers
    long id = orders.next();
    // javadoc ends

    assertThat(List.of(now, id, orders.next())).containsExactly(3L, 1L, 2L);
  }

  @Test
  void updates() {
    byte[] record = "record".getBytes(UTF_8);
    byte[] name = "names/ann".getBytes(UTF_8);
    byte[] id = {7};

    // javadoc: Update
    long highest = kv.update(Update.max(record, 42)).numbers().get(0);
    UpdateResult claim = kv.update(Update.putIfAbsent(name, id));
    byte[] owner = claim.isApplied() ? id : claim.found();
    // javadoc ends

    assertThat(highest).isEqualTo(42);
    assertThat(owner).isEqualTo(id);
  }

  @Test
  void keysOfSeveralParts() {
    for (int day = 0; day < 52; day++) {
      for (String customer : List.of("ann", "anna")) {
        MapsGuide.orders(kv)
            .put(new OrderKey(customer, LocalDate.ofEpochDay(day), 1), customer + day);
      }
    }
    String token = MapsGuide.newestFirst(kv, "ann", null).next();
    assertThat(MapsGuide.newestFirst(kv, "ann", token))
        .isEqualTo(new KvPage<>(List.of("ann1", "ann0"), null));
    assertThatThrownBy(() -> MapsGuide.newestFirst(kv, "anna", token))
        .isInstanceOf(InvalidArgumentException.class);
    assertThat(MapsGuide.countSince(kv, "ann", LocalDate.ofEpochDay(49))).isEqualTo(3);

    KvMap<OrderKey, String> orders = MapsGuide.orders(kv);
    // javadoc: KvListing
    // record OrderKey(String customer, LocalDate day, long id) {}
    KvListing<OrderKey> newestFirst = orders.keys().under("ann").reverse();
    KvPage<OrderKey> first = newestFirst.page(null, 50);
    KvPage<OrderKey> second = newestFirst.page(first.next(), 50); // if next() is not null
    // javadoc ends
    assertThat(second.items()).hasSize(2);
  }

  @Test
  void oneOfManyEditorsSaves() {
    KvMap<String, String> articles = kv.map("articles/", Codec.utf8(), Codec.utf8());
    articles.put("tea", "Tea is hot.");
    // javadoc: KvEntry
    KvEntry<String, String> read = Objects.requireNonNull(articles.getEntry("tea"));
    String edited = read.getValue() + " Add milk.";
    boolean saved = articles.replaceIfVersion("tea", read.version(), edited); // false if outdated
    // javadoc ends
    assertThat(saved).isTrue();
    String version = Objects.requireNonNull(articles.getEntry("tea")).version();
    assertThat(Race.of(64, i -> articles.replaceIfVersion("tea", version, "" + i)))
        .containsOnlyOnce(true);
  }

  @Test
  void racingCallersStayWithinLimits() {
    var _ = kv.counter("calls/eve").add(99);
    assertThat(Race.of(16, i -> MapsGuide.isWithinLimit(kv, "eve"))).containsOnlyOnce(true);
  }

  @Test
  void aCachedConfiguration() {
    try (KvMirror<String, String> config = MapsGuide.config(kv)) {
      assertThat(MapsGuide.maxUploads(config)).isEqualTo(4);
      Commit commit = kv.map("config/", Codec.utf8(), Codec.utf8()).put("uploads", "8");
      config.await(commit.timestamp(), Duration.ofSeconds(30));
      assertThat(MapsGuide.maxUploads(config)).isEqualTo(8);
    }
  }

  @Test
  void mirrors() {
    KvMap<String, Long> prices = kv.map("prices/", Codec.utf8(), Codec.int64());
    List<String> log = Collections.synchronizedList(new ArrayList<>());
    // javadoc: KvMirror
    KvMirror<String, Long> mirror = prices.mirror(100_000, Duration.ofSeconds(30));
    mirror.onChange((key, before, now) -> log.add(key + " costs " + now));
    Commit commit = prices.put("tea", 3L);
    mirror.await(commit.timestamp(), Duration.ofSeconds(5)); // only to see a write of one's own
    Long price = mirror.get("tea"); // from memory
    // javadoc ends
    assertThat(price).isEqualTo(3);
    assertThat(log).containsExactly("tea costs 3");
    mirror.close();
  }

  @Test
  void aLibraryMakesTheValues() {
    KvMap<String, MapsGuide.User> users = MapsGuide.users(kv, new ObjectMapper());
    var _ = users.put("1", new MapsGuide.User("Ada", 36));
    assertThat(users.get("1")).isEqualTo(new MapsGuide.User("Ada", 36));
  }

  @Test
  void maps() {
    // javadoc: KvMap
    KvMap<String, Long> visits = kv.map("counts/", Codec.utf8(), Codec.int64());
    visits.merge("/home", 1L, Long::sum); // reads, computes and writes in one step
    Long home = visits.get("/home");
    List<String> pages = visits.stream().map(Map.Entry::getKey).toList(); // in order
    // javadoc ends
    assertThat(home).isEqualTo(1);
    assertThat(pages).containsExactly("/home");
  }

  record Visit(String page, Instant at) {}

  @Test
  void codecs() {
    // javadoc: Codec
    // record Visit(String page, Instant at) {} is sorted by page, then by time
    KvMap<Visit, String> visits = kv.map("visitors/", Codec.ofRecord(Visit.class), Codec.utf8());
    Codec<Year> year = Codec.int32().as(Year::of, Year::getValue);
    KvMap<Year, Long> totals = kv.map("totals/", year, Codec.int64());
    // javadoc ends
    Visit visit = new Visit("/", Instant.EPOCH);
    var _ = visits.put(visit, "ann");
    var _ = totals.put(Year.of(2000), 7L);
    assertThat(visits.stream()).containsExactly(Map.entry(visit, "ann"));
    assertThat(totals.stream()).containsExactly(Map.entry(Year.of(2000), 7L));
  }

  @Test
  void transactions() {
    KvMap<String, Long> accounts = kv.map("balances/", Codec.utf8(), Codec.int64());
    // javadoc: TransactionMap
    kv.transact(tx -> {
      TransactionMap<String, Long> balances = accounts.in(tx);
      balances.merge("ann", -50L, Long::sum);
      balances.merge("bob", 50L, Long::sum);
      return null;
    });
    // javadoc ends
    assertThat(accounts.stream()).containsExactly(Map.entry("ann", -50L), Map.entry("bob", 50L));
  }

  @Test
  void strangers() {
    var _ = kv.put("ages/ann".getBytes(UTF_8), "old".getBytes(UTF_8));
    KvMap<String, Long> ages = kv.map("ages/", Codec.utf8(), Codec.int64());
    assertThat(age(ages)).isNull();
    assertThat(ages.containsKey("ann")).isFalse();
  }

  private static @Nullable Long age(KvMap<String, Long> ages) {
    // javadoc: CodecException
    try {
      return ages.get("ann");
    } catch (CodecException e) { // no number: written by other code
      kv.delete(e.key());
      return null;
    }
    // javadoc ends
  }
}
