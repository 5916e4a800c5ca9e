// SPDX-License-Identifier: Apache-2.0
package io.kvorum.guide;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.Codec;
import io.kvorum.api.CodecException;
import io.kvorum.api.Commit;
import io.kvorum.api.Counter;
import io.kvorum.api.KvMap;
import io.kvorum.api.KvMirror;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Sequence;
import io.kvorum.api.TransactionMap;
import io.kvorum.api.Update;
import io.kvorum.api.UpdateResult;
import io.kvorum.testkit.LocalCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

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
    assertThat(MapsGuide.sendAndCheck(kv, "ann", "4711", "4711")).isTrue();
    assertThat(MapsGuide.sendAndCheck(kv, "bob", "4711", "0815")).isFalse();
    assertThat(kv.map("codes/", Codec.utf8(), Codec.utf8()).stream())
        .containsExactly(Map.entry("bob", "4711"));
  }

  @Test
  void aCounterInOneCall() {
    assertThat(MapsGuide.countVisit(kv, "/")).isEqualTo(1);
    assertThat(MapsGuide.countVisit(kv, "/")).isEqualTo(2);
    assertThat(MapsGuide.isWithinLimit(kv, "ann")).isTrue();
    long unused = kv.counter("calls/ann").add(99);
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
    UUID sensor = new UUID(1, 2);
    KvMap<MapsGuide.Reading, Double> map =
        kv.map("readings/", Codec.ofRecord(MapsGuide.Reading.class), Codec.float64());
    for (long second : List.of(30, 10, 20)) {
      var unused =
          map.put(new MapsGuide.Reading(sensor, Instant.ofEpochSecond(second)), second / 1.0);
      unused = map.put(new MapsGuide.Reading(new UUID(1, 3), Instant.ofEpochSecond(second)), 0.0);
    }
    assertThat(MapsGuide.since(kv, sensor, Instant.ofEpochSecond(15))).containsExactly(20.0, 30.0);
  }

  @Test
  void severalEntriesInOneStep() {
    var unused = kv.map("accounts/", Codec.utf8(), Codec.int64()).put("ann", 80L);
    assertThat(MapsGuide.transfer(kv, "ann", "bob", 50)).isTrue();
    assertThat(MapsGuide.transfer(kv, "ann", "bob", 50)).isFalse();
    assertThat(kv.map("accounts/", Codec.utf8(), Codec.int64()).getAll(List.of("ann", "bob")))
        .containsExactly(Map.entry("ann", 30L), Map.entry("bob", 50L));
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
    MapsGuide.ObjectMapper json =
        new MapsGuide.ObjectMapper() {
          @Override
          public byte[] writeValueAsBytes(Object value) {
            return ((MapsGuide.User) value).name().getBytes(UTF_8);
          }

          @Override
          public <T> T readValue(byte[] bytes, Class<T> type) {
            return type.cast(new MapsGuide.User(new String(bytes, UTF_8), 36));
          }
        };
    KvMap<String, MapsGuide.User> users = MapsGuide.users(kv, json);
    var unused = users.put("1", new MapsGuide.User("Ada", 36));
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
    Codec<LocalDate> date = Codec.int64().as(LocalDate::ofEpochDay, LocalDate::toEpochDay);
    KvMap<LocalDate, Long> days = kv.map("days/", date, Codec.int64());
    // javadoc ends
    Visit visit = new Visit("/", Instant.EPOCH);
    var unused = visits.put(visit, "ann");
    unused = days.put(LocalDate.EPOCH, 7L);
    assertThat(visits.stream()).containsExactly(Map.entry(visit, "ann"));
    assertThat(days.stream()).containsExactly(Map.entry(LocalDate.EPOCH, 7L));
  }

  @Test
  void transactions() {
    KvMap<String, Long> accounts = kv.map("balances/", Codec.utf8(), Codec.int64());
    // javadoc: TransactionMap
    kv.transact(
        tx -> {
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
    var unused = kv.put("ages/ann".getBytes(UTF_8), "old".getBytes(UTF_8));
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
