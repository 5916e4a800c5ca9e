// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.BackgroundTask;
import io.kvorum.api.Codec;
import io.kvorum.api.CodecException;
import io.kvorum.api.FeedHandler;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KvEntry;
import io.kvorum.api.KvException;
import io.kvorum.api.KvListing;
import io.kvorum.api.KvMap;
import io.kvorum.api.KvMirror;
import io.kvorum.api.KvPage;
import io.kvorum.api.MapChange;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReadTimestampCompactedException;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Routes;
import io.kvorum.api.Transaction;
import io.kvorum.api.Update;
import io.kvorum.raft.KvGroups;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.KvorumClient;
import io.kvorum.testkit.LocalCluster;
import io.kvorum.testkit.Seeds;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Listings, comparisons, mirrors and feeds of maps. Each subclass reaches the store another way.
 */
@Timeout(300)
@SuppressWarnings("NullAway.Init") // each subclass calls start
abstract class MapCases {

  private static final Duration PATIENCE = Duration.ofMinutes(1);
  private static final Codec<String> TEXT = Codec.utf8();

  record Usage(@Nullable String tenant, long number) {}

  record Folder(long tenant, @Nullable String name) {}

  /** An older version of "city;credit". */
  record City(String name) {
    static final Codec<City> CODEC = TEXT.as(text -> new City(text.split(";", -1)[0]), City::name);
  }

  /** All products are equal, as entities with one id are. */
  record Product(long price) {
    static final Codec<Product> CODEC =
        TEXT.as(text -> new Product(Long.parseLong(text)), product -> "" + product.price());

    @Override
    public boolean equals(Object o) {
      return o instanceof Product;
    }

    @Override
    public int hashCode() {
      return 0;
    }
  }

  /** Mutable, without equals, and with a field that old rows lack. */
  private static final Codec<StringBuilder> BEAN =
      TEXT.as(
          text -> new StringBuilder(text.contains(";") ? text : text + ";"),
          StringBuilder::toString);

  private static final Codec<BigDecimal> CENTS =
      TEXT.as(BigDecimal::new, amount -> amount.setScale(2, RoundingMode.HALF_UP).toString());

  record Grant(Set<String> roles) {
    static final Codec<Grant> CODEC =
        TEXT.as(Grant::parse, grant -> String.join(",", grant.roles()));

    static Grant parse(String roles) {
      return new Grant(new LinkedHashSet<>(List.of(roles.split(",", -1))));
    }
  }

  @SuppressWarnings("NonApiType") // the type says that the order counts
  record Route(LinkedHashSet<String> stops) {
    static final Codec<Route> CODEC =
        TEXT.as(text -> new Route(stops(text)), route -> String.join(",", route.stops()));

    static LinkedHashSet<String> stops(String text) {
      return new LinkedHashSet<>(List.of(text.split(",", -1)));
    }
  }

  /** Inherits an equals that ignores its own field. */
  static final class Cart extends ArrayList<String> {
    private static final long serialVersionUID = 1L;
    static final Codec<Cart> CODEC = TEXT.as(Cart::new, cart -> cart.state);

    final String state;

    Cart(String state) {
      this.state = state;
    }
  }

  private static LocalCluster cluster;
  private static @Nullable KvorumClient client;
  private static ReplicatedKv kv;
  private static KvMap<String, String> texts;
  private static boolean isSpread;

  static void start(Path folder, boolean asClient, boolean spread) {
    cluster = LocalCluster.start(folder, 1, node -> node.retention(Duration.ofSeconds(20)));
    KvNode node = cluster.awaitLeader();
    isSpread = spread;
    if (spread) {
      var _ = node.groups().add("right", cluster.group()).awaitLeader(PATIENCE);
      node.groups().route(Routes.all(KvGroups.FIRST));
      node.groups().move(KeyRange.from(TEXT.encode("m/b")), "right", PATIENCE);
    }
    client = asClient ? KvorumClient.builder().seeds(cluster.address("n1")).start() : null;
    kv = (client == null ? node.kv() : client.kv()).withTimeout(PATIENCE);
    texts = map(TEXT);
  }

  @AfterAll
  static void stop() {
    if (client != null) {
      client.close();
    }
    cluster.close();
  }

  @BeforeEach
  void clear() {
    texts.clear();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aStreamInABodyShowsTheStateAtItsStart(boolean reverse) {
    Random random = new Random(Seeds.of(MapCases.class));
    KvMap<String, Long> numbers = map(Codec.int64());
    Supplier<String> anyKey = () -> (random.nextBoolean() ? "a" : "c") + random.nextInt(600);
    NavigableMap<String, Long> model = new TreeMap<>();
    Stream.generate(anyKey).limit(1_500).forEach(key -> model.put(key, 1L));
    numbers.putAll(model);

    for (int taken : List.of(1, 64, 65, 600)) {
      kv.transact(tx -> {
        Runnable writes =
            () -> {
              for (String key : Stream.generate(anyKey).limit(90).toList()) {
                switch (random.nextInt(3)) {
                  case 0 -> numbers.in(tx).put(key, model.merge(key, 5L, Long::sum));
                  case 1 -> {
                    tx.delete(TEXT.encode("m/" + key));
                    model.remove(key);
                  }
                  default -> {
                    tx.update(Update.add(TEXT.encode("m/" + key), 7));
                    model.merge(key, 7L, Long::sum);
                  }
                }
              }
            };
        writes.run();
        List<String> expected =
            (reverse ? model.descendingMap() : model)
                .entrySet().stream().map(Object::toString).toList();
        var entries = reverse ? numbers.in(tx).entries().reverse() : numbers.in(tx).entries();
        List<String> seen = new ArrayList<>();
        entries.stream()
            .forEach(entry -> {
              seen.add(entry.getKey() + "=" + entry.getValue());
              if (seen.size() == taken) {
                writes.run();
                assertThat(numbers.in(tx).keys().from("c").stream().findFirst())
                    .contains(model.ceilingKey("c"));
                writes.run();
              }
            });
        assertThat(seen).isEqualTo(expected);
        return null;
      });
    }
  }

  private static <V> KvMap<String, V> map(Codec<V> values) {
    return kv.map("m/", TEXT, values);
  }

  private static KvMap<Usage, String> usage(int each, @Nullable String... tenants) {
    KvMap<Usage, String> map = kv.map("m/", Codec.ofRecord(Usage.class), TEXT);
    for (String tenant : tenants) {
      map.putAll(usages(tenant, 0, each).stream().collect(Collectors.toMap(key -> key, key -> "")));
    }
    return map;
  }

  private static List<Usage> usages(@Nullable String tenant, int from, int to) {
    return IntStream.range(from, to).mapToObj(i -> new Usage(tenant, i)).toList();
  }

  private static <T> void assertLists(KvListing<T> listing, List<T> rising) {
    List<T> expected = new ArrayList<>(rising);
    for (KvListing<T> way : List.of(listing, listing.reverse())) {
      List<T> paged = new ArrayList<>();
      String token = "";
      while (token != null) {
        KvPage<T> page = way.page(token, Math.max(1, expected.size() / 3));
        assertThat(page.items().isEmpty()).isEqualTo(expected.isEmpty());
        paged.addAll(page.items());
        token = page.next();
      }
      assertThat(paged).isEqualTo(expected);
      assertThat(way.page(null, Integer.MAX_VALUE).items()).isEqualTo(expected);
      assertThat(way.stream().toList()).isEqualTo(expected);
      assertThat(way.count()).isEqualTo(expected.size());
      Collections.reverse(expected);
    }
  }

  // ---- listings ------------------------------------------------------------------------------

  @Test
  void componentsSelectKeys() {
    KvListing<Usage> keys = usage(7, null, "", "ann", "anna", "bob").keys();
    for (String tenant : Arrays.asList(null, "", "ann", "bob")) {
      assertLists(keys.under(tenant), usages(tenant, 0, 7));
    }
    assertLists(keys.under("ann").from(2).to(5L), usages("ann", 2, 5));
    assertLists(keys.under("ann").from(5).to(2), List.of());
    assertLists(keys.under("ann", 3), usages("ann", 3, 4));
    assertLists(
        keys.from(new Usage("anna", 6)).to("bob", 1),
        List.of(new Usage("anna", 6), new Usage("bob", 0)));
  }

  @Test
  void textsAndBytesHavePrefixes() {
    long first = texts.putAll(Map.of("a/1", "x", "a/2", "y", "ab", "z")).timestamp();
    texts.remove("a/1");
    ReadOptions then = ReadOptions.at(first);
    assertLists(texts.keys().under("a/").with(then), List.of("a/1", "a/2"));
    assertThat(texts.getAll(List.of("a/1"), then)).isEqualTo(Map.of("a/1", "x"));
    assertLists(
        kv.entries(KeyRange.prefix(TEXT.encode("m/a/")))
            .under(TEXT.encode("m/"))
            .map(entry -> TEXT.decode(entry.value())),
        List.of("y"));
  }

  @Test
  void aNullInABoundIsTheLowestValue() {
    KvMap<Folder, String> map = kv.map("m/", Codec.ofRecord(Folder.class), TEXT);
    List<Folder> own = List.of(new Folder(1, ""), new Folder(1, null), new Folder(1, "docs"));
    own.forEach(folder -> map.putAll(Map.of(folder, "", new Folder(2, folder.name()), "")));
    assertThat(keysBetween(map, new Folder(1, null), new Folder(2, null))).isEqualTo(own);
  }

  @Test
  void aPageInATransactionSkipsTheKeysThatOnlyLookLikeItsOwn() {
    KvMap<Usage, String> map = usage(12, "", null);
    map.putAll(Map.of(new Usage(null, 20), "", new Usage(null, 21), ""));
    KvListing<Usage> keys = map.keys().under("");
    for (KvListing<Usage> listing : List.of(keys, keys.reverse())) {
      for (int limit : new int[] {1, 5, 12, 30}) {
        List<Usage> inTransaction = kv.transact(tx -> listing.in(tx).page(null, limit).items());
        assertThat(inTransaction).isEqualTo(listing.stream().limit(limit).toList());
      }
    }
  }

  private <K> List<K> keysBetween(KvMap<K, String> map, @Nullable K from, @Nullable K to) {
    return kv.transact(tx -> map.in(tx).entries(from, to, 99)).stream()
        .map(Map.Entry::getKey)
        .toList();
  }

  @Test
  void aWholeKeyIsAnExactBound() {
    KvMap<Usage, String> map = usage(1, "", null, "ann");
    Usage bound = new Usage(null, 0);
    assertThat(keysBetween(map, bound, null)).containsExactly(bound, new Usage("ann", 0));
    assertThat(keysBetween(map, null, bound)).hasSize(1);
    assertThat(map.keys().from(bound).count()).as("in a listing, null is lowest").isEqualTo(3);
  }

  @Test
  void foreignTokensAndBadComponentsAreRefused() {
    KvListing<Usage> keys = usage(3, "ann", "bob").keys();
    String bobs = keys.under("bob").page(null, 1).next();
    for (Runnable bad :
        List.<Runnable>of(
            () -> keys.under("ann").page(bobs, 1),
            () -> keys.under("bob").reverse().page(bobs, 1),
            () -> keys.page(bobs, 1),
            () -> keys.page("?", 1),
            () -> keys.page(null, 0),
            () -> keys.under(),
            () -> keys.under(1),
            () -> keys.under("ann", null),
            () -> keys.under("ann", 1).from(1),
            () -> keys.from("a").under("ann"),
            () -> texts.keys().from(1),
            () -> texts.keys().to("a", "b"),
            () -> kv.map("m/", Codec.int32(), TEXT).keys().under(1))) {
      assertThatThrownBy(bad::run).isInstanceOf(InvalidArgumentException.class);
    }
    assertThat(keys.under("bob").from(2).page(bobs, 9).items()).isEqualTo(usages("bob", 2, 3));
  }

  @Test
  void aTransactionListsItsOwnWrites() {
    KvMap<Usage, String> map = usage(300, "ann", "bob");
    kv.transact(tx -> {
      map.in(tx).remove(new Usage("ann", 0));
      map.in(tx).put(new Usage("ann", 300), "", Duration.ofDays(1));
      assertLists(map.in(tx).keys().under("ann"), usages("ann", 1, 301));
      assertThat(map.in(tx).size()).isEqualTo(600);
      assertThat(map.in(tx).expiryOf(new Usage("ann", 300))).isPresent();
      return true;
    });
  }

  @Test
  void aStreamDoesNotMeetTheWritesThatItCauses() {
    KvMap<Usage, String> map = usage(300, "ann", "bob");
    for (int step : List.of(1000, -1000)) {
      List<Usage> seen =
          kv.transact(tx -> {
            List<Usage> moved = new ArrayList<>();
            KvListing<Usage> keys = map.in(tx).keys();
            (step > 0 ? keys : keys.reverse())
                .stream()
                    .limit(601)
                    .forEach(key -> {
                      map.in(tx).remove(key);
                      map.in(tx).put(new Usage(key.tenant(), key.number() + step), "");
                      moved.add(key);
                    });
            return moved;
          });
      assertThat(seen.size()).isEqualTo(600);
    }
    assertLists(map.keys().under("bob"), usages("bob", 0, 300));
  }

  @Test
  void theCommitChecksEachKindOfRead() {
    for (var read :
        List.<Function<Transaction, Boolean>>of(
            tx -> texts.in(tx).size() == 0,
            tx -> texts.in(tx).keys().reverse().page(null, 1).items().isEmpty(),
            tx -> texts.in(tx).getEntry("c") == null,
            tx -> texts.size() == 0,
            tx -> texts.getEntry("c") == null,
            tx -> texts.keys().reverse().stream().findAny().isEmpty(),
            tx -> texts.keys().page(null, 1).items().isEmpty())) {
      texts.clear();
      Runnable rival = once(() -> texts.put("c", ""));
      kv.transact(tx -> {
        texts.in(tx).put("a", read.apply(tx) ? "alone" : "second");
        rival.run();
        return true;
      });
      assertThat(texts.get("a")).isEqualTo("second");
    }
  }

  @Test
  void aCounterThatIsReadWithOptionsIsNotChecked() {
    Runnable rival = once(() -> kv.counter("m/c").increment());
    kv.transact(tx -> {
      texts.in(tx).put("a", "" + kv.counter("m/c").get(ReadOptions.linearizable()));
      rival.run();
      return true;
    });
    assertThat(texts.get("a")).isEqualTo("0");
    assertThat(kv.counter("m/c").get(ReadOptions.linearizable())).isOne();
  }

  /* A write by another thread, during the first run of a body. */
  private static Runnable once(Runnable write) {
    AtomicBoolean isDone = new AtomicBoolean();
    return () -> {
      if (!isDone.getAndSet(true)) {
        CompletableFuture.runAsync(write, task -> new Thread(task).start()).join();
      }
    };
  }

  // ---- comparisons ---------------------------------------------------------------------------

  @Test
  void aComputeThatChangesNothingErasesNoField() {
    KvMap<String, City> old = map(City.CODEC);
    City rome = new City("Rome");
    texts.put("a", "Rome;100");
    old.compute("a", (key, same) -> same);
    old.computeAsync("a", (key, same) -> rome).join();
    old.merge("a", rome, (found, given) -> found, Duration.ofDays(1));
    old.asMap().replaceAll((key, same) -> same);
    assertThat(texts.get("a")).isEqualTo("Rome;100");
    assertThat(texts.expiryOf("a")).isPresent();
  }

  @Test
  void aChangeOfAnUnknownFieldOutdatesWhatWasRead() {
    texts.put("a", "Rome;1");
    City read = Objects.requireNonNull(map(City.CODEC).get("a"));
    texts.put("a", "Rome;2");
    KvMap<String, City> old = map(City.CODEC);
    City oslo = new City("Oslo");
    assertThat(old.replace("a", read, oslo)).isFalse();
    assertThat(old.replaceAsync("a", read, oslo).join()).isFalse();
    assertThat(old.remove("a", read)).isFalse();
    assertThat(old.replace("a", Objects.requireNonNull(old.get("a")), oslo)).isTrue();
  }

  @Test
  void aRowWithARemovedFieldMatchesWhatWasRead() {
    texts.putAll(Map.of("a", "Rome;fax", "b", "Rome;fax", "c", "Rome;fax"));
    KvMap<String, City> map = map(City.CODEC);
    City read = Objects.requireNonNull(map.get("a"));
    assertThat(map.replace("a", read, new City("Oslo"))).isTrue();
    assertThat(map.replaceAsync("b", read, new City("Oslo")).join()).isTrue();
    assertThat(map.remove("c", new City("Rome"))).isTrue();
  }

  @Test
  void mergeTakesAnOperandThatCannotBeStored() {
    Codec<Long> stock = TEXT.as(Long::valueOf, count -> "" + Objects.checkIndex(count, 100L));
    texts.put("a", "5");
    assertThat(map(stock).merge("a", -2L, Long::sum)).isEqualTo(3);
  }

  @Test
  void mergeDoesNotRoundItsOperand() {
    texts.putAll(Map.of("a", "1000", "b", "1000", "c", "1000"));
    BigDecimal factor = new BigDecimal("1.077");
    map(CENTS).merge("a", factor, BigDecimal::multiply);
    map(CENTS).merge("b", factor, BigDecimal::multiply, Duration.ofDays(1));
    map(CENTS).mergeAsync("c", factor, BigDecimal::multiply).join();
    assertThat(texts.asMap().values()).containsOnly("1077.00");
  }

  @Test
  void aMutableOperandIsNeitherRoundedNorModified() {
    KvMap<String, BigDecimal[]> map =
        map(CENTS.as(amount -> new BigDecimal[] {amount}, box -> box[0]));
    texts.putAll(Map.of("0.125", "1", "0.001", "1", "sum", "1"));
    for (String divisor : List.of("0.125", "0.001")) {
      map.merge(
          divisor,
          new BigDecimal[] {new BigDecimal(divisor)},
          (found, given) -> {
            found[0] = found[0].divide(given[0], 2, RoundingMode.HALF_UP);
            return found;
          });
    }
    BigDecimal[] ten = {BigDecimal.TEN};
    Runnable rival = once(() -> texts.put("sum", "2"));
    map.merge(
        "sum",
        ten,
        (found, given) -> {
          rival.run();
          given[0] = given[0].add(found[0]);
          return given;
        });
    assertThat(texts.asMap().values()).containsExactly("1000.00", "8.00", "12.00");
    assertThat(ten).containsExactly(BigDecimal.TEN);
  }

  @Test
  void aMergeInATransactionCallsItsFunctionOnce() {
    KvMap<String, BigDecimal[]> map =
        map(CENTS.as(amount -> new BigDecimal[] {amount}, box -> box[0]));
    texts.put("balance", "1");
    kv.transact(tx ->
        map.in(tx)
            .merge(
                "balance",
                new BigDecimal[] {BigDecimal.TEN},
                (found, given) -> {
                  map(CENTS).in(tx).merge("total", given[0], BigDecimal::add);
                  return new BigDecimal[] {found[0].add(given[0])};
                }));
    assertThat(texts.asMap().values()).containsExactly("11.00", "10.00");
  }

  @Test
  void theOwnFieldsOfACollectionAreCompared() {
    texts.put("a", "paid");
    assertThat(map(Cart.CODEC).replace("a", new Cart("open"), new Cart("cancelled"))).isFalse();
    assertThat(map(Cart.CODEC).remove("a", new Cart("open"))).isFalse();
    assertThat(map(Cart.CODEC).remove("a", new Cart("paid"))).isTrue();
  }

  @Test
  void equalValuesWithOtherBytesMatch() {
    texts.putAll(Map.of("a", "x,y", "b", "x,y", "c", "x,y"));
    KvMap<String, Grant> map = map(Grant.CODEC);
    Grant equal = Grant.parse("y,x");
    assertThat(map.asMap().containsValue(equal)).isTrue();
    assertThat(map.replace("a", equal, Grant.parse("z"))).isTrue();
    assertThat(map.replaceAsync("b", equal, Grant.parse("z")).join()).isTrue();
    assertThat(map.remove("c", equal)).isTrue();
    assertThat(map.remove("a", equal)).isFalse();
  }

  @Test
  void rewriteAllKeepsExpiriesAndConcurrentWrites() {
    IntStream.range(0, 70).forEach(i -> texts.put("b" + i, "1"));
    texts.putAll(Map.of("a", "1", "a2", "1", "current", "1.00"));
    texts.put("expiring", "1", Duration.ofDays(1));
    Runnable rival =
        once(() -> {
          texts.put("a", "2");
          texts.remove("a2");
        });
    Codec<BigDecimal> racing =
        CENTS.as(
            amount -> amount,
            amount -> {
              rival.run();
              return amount;
            });
    assertThat(map(racing).rewriteAll()).isEqualTo(72);
    assertThat(texts.remove("a", "2.00")).isTrue();
    assertThat(texts.asMap().values()).hasSize(72).containsOnly("1.00");
    assertThat(texts.expiryOf("expiring")).isPresent();
    assertThat(map(CENTS).rewriteAll()).isZero();

    texts.putAll(Map.of("a", "free", "z", "0".repeat(70_000) + "3"));
    assertThatThrownBy(map(CENTS)::rewriteAll)
        .isInstanceOf(CodecException.class)
        .hasMessageContaining("m/a");
    assertThat(texts.get("z")).isEqualTo("3.00");
  }

  @Test
  void rewriteAllGoesOnAfterPagesThatEndByNumberAndByBytes() {
    texts.putAll(IntStream.range(0, 300).boxed().collect(Collectors.toMap(i -> "a" + i, i -> "x")));
    IntStream.range(0, 4).forEach(i -> texts.put("c" + i, "x".repeat(400_000)));
    Codec<String> marking = TEXT.as(text -> text, text -> text.endsWith("!") ? text : text + "!");

    assertThat(map(marking).rewriteAll()).isEqualTo(304);
    assertThat(map(marking).rewriteAll()).isZero();
  }

  @Test
  void aCodecMayDecodeInPlace() {
    Codec<String> wiping =
        Codec.of(
            TEXT::encode,
            bytes -> {
              String text = TEXT.decode(bytes).strip();
              Arrays.fill(bytes, (byte) 0);
              return text;
            });
    texts.put("a", " secret");
    map(wiping).compute("a", (key, same) -> same);
    assertThat(texts.get("a")).isEqualTo(" secret");
  }

  @Test
  void aVersionCoversAllStoredBytes() {
    KvMap<String, City> old = map(City.CODEC);
    Supplier<String> version = () -> Objects.requireNonNull(old.getEntry("a")).version();
    texts.put("a", "Rome;1");
    String outdated = version.get();
    texts.put("a", "Rome;2", Duration.ofDays(1));
    assertThat(old.replaceIfVersion("a", outdated, new City("Oslo"))).isFalse();
    assertThat(old.removeIfVersion("a", outdated)).isFalse();
    String current = version.get();
    old.expireAfter("a", Duration.ofDays(2));
    assertThat(old.entries().map(KvEntry::version).stream()).containsExactly(current);
    assertThat(old.replaceIfVersion("a", current, new City("Oslo"))).isTrue();
    assertThat(old.expiryOf("a")).isPresent();
    assertThat(old.removeIfVersion("a", version.get())).isTrue();
    assertThat(old.replaceIfVersion("a", current, new City("Oslo"))).isFalse();
    assertThat(old.getEntry("a")).isNull();
  }

  @Test
  void equalValuesWithOtherContentDoNotMatch() {
    texts.putAll(Map.of("a", "12", "b", "2", "c", "3", "d", "4"));
    ConcurrentMap<String, Product> map = map(Product.CODEC).asMap();
    Product other = new Product(21);
    assertThat(
            List.of(
                map.replace("a", other, other),
                map.remove("a", other),
                map.containsValue(other),
                map.values().remove(other),
                map.values().removeAll(Set.of(other)),
                map.entrySet().contains(Map.entry("a", other)),
                map.entrySet().removeAll(Set.of(Map.entry("a", other)))))
        .containsOnly(false);
    map.compute("a", (key, found) -> other);
    map.values().retainAll(List.of(other, new Product(2)));
    map.entrySet().retainAll(Map.of("a", other, "b", other).entrySet());
    assertThat(texts.stream()).containsExactly(Map.entry("a", "21"));
  }

  @Test
  void valuesNeedNoEqualsAndMayBeModified() {
    texts.putAll(Map.of("a", "1", "b", "2", "c", "3", "d", "4"));
    ConcurrentMap<String, StringBuilder> map = map(BEAN).asMap();
    assertThat(map.replace("a", map.get("a"), new StringBuilder("1;x"))).isTrue();
    assertThat(map.values().removeIf(value -> value.append("!").charAt(0) == '2')).isTrue();
    assertThat(map.entrySet().removeIf(entry -> entry.getKey().equals("c"))).isTrue();
    map.replaceAll((key, value) -> value.append("y"));
    Runnable rival = once(() -> texts.put("d", "5"));
    map.merge(
        "d",
        new StringBuilder("given;"),
        (found, given) -> {
          rival.run();
          return given.append(found);
        });
    assertThat(texts.stream()).containsExactly(Map.entry("a", "1;xy"), Map.entry("d", "given;5;"));
    assertThat(map.values().removeIf(value -> texts.putAll(Map.of("a", "new", "d", "new")) != null))
        .as("values that the filter has not seen")
        .isFalse();
  }

  @Test
  void aModifiedKeyDoesNotMoveTheWrite() {
    Runnable rival = once(() -> texts.put("a", "1"));
    kv.map("m/", Codec.bytes(), TEXT)
        .compute(
            TEXT.encode("a"),
            (key, found) -> {
              rival.run();
              key[0] = 'z';
              return found + "2";
            },
            Duration.ofDays(1));
    assertThat(texts.stream()).containsExactly(Map.entry("a", "12"));
  }

  @Test
  void codecsWithoutOneEncodingStillCompare() {
    AtomicInteger nonce = new AtomicInteger(1000);
    KvMap<String, City> salted =
        map(
            TEXT.as(
                text -> new City(text.substring(4)),
                city -> nonce.incrementAndGet() + city.name()));
    salted.put("a", new City("Rome"));
    assertThat(salted.remove("a", new City("Oslo"))).isFalse();
    assertThat(salted.remove("a", new City("Rome"))).isTrue();
    KvMap<String, Set<String>> sets =
        map(
            TEXT.as(
                text -> new LinkedHashSet<>(List.of(text.split(",", -1))),
                set -> String.join(",", set)));
    texts.putAll(Map.of("a", "y,x", "b", " Rome\n"));
    assertThat(sets.remove("a", new LinkedHashSet<>(List.of("x", "y")))).isTrue();
    assertThat(
            map(TEXT.as(text -> new City(text.strip()), City::name)).remove("b", new City("Rome")))
        .isTrue();
  }

  @Test
  void aNewOrderSinceTheLastGetFailsTheComparison() {
    AtomicInteger nonce = new AtomicInteger(1000);
    Codec<Route> salted =
        TEXT.as(
            text -> new Route(Route.stops(text.substring(4))),
            route -> nonce.incrementAndGet() + String.join(",", route.stops()));
    Route forth = new Route(Route.stops("x,y"));
    Route back = new Route(Route.stops("y,x"));
    Route other = new Route(Route.stops("z"));
    for (Codec<Route> codec : List.of(Route.CODEC, salted)) {
      KvMap<String, Route> map = map(codec);
      map.put("a", forth);
      Route seen = Objects.requireNonNull(map.get("a"));
      map.put("a", back);
      assertThat(map.replace("a", seen, other)).isFalse();
      assertThat(map.replaceAsync("a", seen, other).join()).isFalse();
      assertThat(map.remove("a", seen)).isFalse();

      seen = Objects.requireNonNull(map.get("a"));
      assertThat(seen.stops()).containsExactly("y", "x");
      map.put("a", back);
      assertThat(map.replace("a", seen, back)).as("a write of the same order").isTrue();
      assertThat(map.replace("a", forth, other)).as("a value that the caller built").isTrue();
    }
  }

  @Test
  void anUnreadableValueHidesNoOtherEntry() {
    texts.putAll(Map.of("a", "free", "b", "2"));
    KvMap<String, Product> map = map(Product.CODEC);
    assertLists(map.entries().map(KvEntry::isReadable), List.of(false, true));
    assertLists(map.keys(), List.of("a", "b"));
    assertThat(map.asMap().keySet()).containsExactly("a", "b");
    assertThat(map.asMap().entrySet().stream().map(Map.Entry::getKey)).containsExactly("a", "b");
    assertThatThrownBy(map.stream().toList().get(0)::getValue).isInstanceOf(CodecException.class);
    List<String> visited = new ArrayList<>();
    assertThatThrownBy(() -> map.asMap().forEach((key, value) -> visited.add(key)))
        .isInstanceOf(CodecException.class);
    assertThat(visited).containsExactly("b");
    assertThatThrownBy(() -> map.asMap().values().removeIf(any -> true))
        .isInstanceOf(CodecException.class);
    assertThat(map.asMap().keySet().remove("a")).isTrue();
    assertThat(map.size()).isZero();
  }

  // ---- mirrors and feeds ---------------------------------------------------------------------

  @Test
  void aListenerHearsEachChangeOfContent() {
    texts.put("a", "free");
    List<String> heard = new CopyOnWriteArrayList<>();
    try (KvMirror<String, Product> mirror = map(Product.CODEC).mirror(9, PATIENCE)) {
      mirror.replayAndListen(
          new KvMirror.Listener<>() {
            @Override
            public void changed(String key, @Nullable Product before, @Nullable Product now) {
              heard.add(
                  key
                      + " "
                      + (before == null ? "-" : before.price())
                      + " "
                      + (now == null ? "-" : now.price()));
            }

            @Override
            public void unreadable(String key, KvException why) {
              heard.add(key + "?");
            }
          });
      for (String value : List.of("new", "1", "1", "2", "free", "3")) {
        mirror.await(texts.put("b", value).timestamp(), PATIENCE);
      }
      assertThat(mirror.stream().map(Map.Entry::getKey)).containsExactly("a", "b");
      mirror.await(texts.remove("a").timestamp(), PATIENCE);
      assertThat(heard).containsExactly("a?", "b?", "b - 1", "b 1 2", "b?", "b 2 3", "a - -");
    }
  }

  @Test
  void aListenerDoesNotHearOfAnEqualValue() {
    texts.put("a", "x,y");
    List<String> heard = new CopyOnWriteArrayList<>();
    try (KvMirror<String, Grant> mirror = map(Grant.CODEC).mirror(9, PATIENCE)) {
      mirror.onChange((key, before, now) -> heard.add(String.valueOf(now)));
      texts.put("a", "y,x");
      mirror.await(texts.put("a", "z").timestamp(), PATIENCE);
      assertThat(heard).containsExactly("Grant[roles=[z]]");
    }
  }

  @Test
  void aListenerHearsOfANewOrderWhereTheTypeKeepsOne() {
    texts.put("a", "x,y");
    List<Object> heard = new CopyOnWriteArrayList<>();
    try (var sets =
            map(TEXT.<Set<String>>as(text -> Route.stops(text), set -> String.join(",", set)))
                .mirror(9, PATIENCE);
        var routes = map(Route.CODEC).mirror(9, PATIENCE)) {
      sets.onChange((key, before, now) -> heard.add(String.valueOf(now)));
      routes.onChange((key, before, now) -> heard.add(String.valueOf(now)));
      texts.put("a", "x,y,x"); // other bytes for the same order
      long last = texts.put("a", "y,x").timestamp();
      sets.await(last, PATIENCE);
      routes.await(last, PATIENCE);
      assertThat(heard).containsExactlyInAnyOrder("[y, x]", "Route[stops=[y, x]]");
    }
  }

  /** Logs its calls, and fails them while it is broken. */
  private static final class Receiver implements FeedHandler<String, Long> {
    final List<String> log = new CopyOnWriteArrayList<>();
    final AtomicBoolean losesReply = new AtomicBoolean();
    volatile boolean isBroken;
    volatile long position;

    BackgroundTask start() {
      Codec<String> neverEmpty = TEXT.as(key -> key.charAt(0) + key.substring(1), key -> key);
      return kv.map("m/", neverEmpty, TEXT.<Long>as(Long::valueOf, String::valueOf)).feed(this);
    }

    @Override
    public long position() {
      return position;
    }

    @Override
    public void reload(Stream<MapChange<String, Long>> entries, long at) throws IOException {
      store(List.of("reload " + entries.map(Receiver::show).toList()), at);
    }

    @Override
    public void apply(List<MapChange<String, Long>> changes, long at) throws IOException {
      store(changes.stream().map(Receiver::show).toList(), at);
    }

    private void store(List<String> lines, long at) throws IOException {
      if (isBroken) {
        throw new IOException("connection refused");
      }
      position = at;
      log.addAll(lines);
      if (losesReply.getAndSet(false)) {
        throw new IOException("connection reset");
      }
    }

    private static String show(MapChange<String, Long> change) {
      return change.isReadable()
          ? change + change.expiry().map(at -> " expires").orElse("")
          : change.key() + "?";
    }

    void awaitCalls(String... expected) {
      await().atMost(PATIENCE).untilAsserted(() -> assertThat(log).containsExactly(expected));
      log.clear();
    }
  }

  @Test
  void aFeedRetriesAndResumes() {
    Receiver receiver = new Receiver();
    receiver.isBroken = true;
    texts.put("b", "1", Duration.ofDays(1));
    try (BackgroundTask feed = receiver.start()) {
      await().atMost(PATIENCE).until(() -> feed.failure().isPresent());
      receiver.isBroken = false;
      receiver.awaitCalls("reload [b=1 expires]");
      await().atMost(PATIENCE).until(() -> feed.failure().isEmpty());

      receiver.isBroken = true;
      receiver.losesReply.set(true);
      IntStream.range(0, 40).forEach(i -> texts.put("a", "" + i));
      await().atMost(PATIENCE).until(() -> feed.failure().isPresent());
      receiver.isBroken = false;
      receiver.awaitCalls(IntStream.range(0, 40).mapToObj(i -> "a=" + i).toArray(String[]::new));
    }
    texts.remove("b");
    texts.put("c", "free");
    texts.put("c", "2", Duration.ofDays(1));
    try (var _ = receiver.start()) {
      receiver.awaitCalls("b removed", "c?", "c=2 expires");
      kv.deletePrefix(TEXT.encode("m/c"));
      texts.put("c", "3");
      receiver.awaitCalls("reload [a=39]", "c=3");
    }
  }

  @Test
  void aFeedShowsLargeValuesNewExpiriesAndAClear() {
    Receiver receiver = new Receiver();
    kv.putStream(TEXT.encode("m/a"), new ByteArrayInputStream(new byte[1 << 20]));
    texts.put("c", "1");
    try (var _ = receiver.start()) {
      receiver.awaitCalls("reload [a?, c=1]");
      kv.transact(tx -> tx.copy(TEXT.encode("m/a"), TEXT.encode("m/a2")));
      receiver.awaitCalls("a2?");
      texts.expireAfter("c", Duration.ofDays(1));
      receiver.awaitCalls("c=1 expires");
      assertLists(texts.keys(), List.of("a", "a2", "c"));
      texts.clear();
      if (isSpread) {
        receiver.awaitCalls("a removed", "a2 removed", "c removed");
      } else {
        receiver.awaitCalls("reload []");
      }
    }
  }

  @Test
  void aFeedReportsExpiriesAlsoThoseThatPassWhileItIsStopped() {
    Duration life = Duration.ofSeconds(2);
    Receiver receiver = new Receiver();
    texts.put("a", "1", life);
    try (var _ = receiver.start()) {
      receiver.awaitCalls("reload [a=1 expires]");
      texts.put("b", "1", life);
      texts.put("b", "2");
      texts.put("c", "1", life);
      receiver.awaitCalls("b=1 expires", "b=2", "c=1 expires", "a removed", "c removed");
      texts.put("a", "2", life);
      texts.put("c", "2", life);
      receiver.awaitCalls("a=2 expires", "c=2 expires");
    }
    await().atMost(PATIENCE).until(() -> texts.get("c") == null);
    texts.put("c", "3");
    try (var _ = receiver.start()) {
      receiver.awaitCalls("a removed", "c=3");
    }
  }

  @Test
  void tokensAndFeedsOutliveTheRetention() {
    texts.putAll(Map.of("a", "1", "b", "2", "c", "3"));
    String token = texts.keys().page(null, 1).next();
    Receiver stopped = new Receiver();
    stopped.position = kv.readTimestamp();
    texts.remove("b");
    assertThat(texts.keys().page(token, 9).items()).as("no older state").containsExactly("c");

    Receiver running = new Receiver();
    try (var _ = running.start()) {
      running.awaitCalls("reload [a=1, c=3]");
      ReadOptions loaded = ReadOptions.at(running.position);
      await()
          .atMost(PATIENCE.multipliedBy(3))
          .pollInterval(Duration.ofSeconds(1))
          .untilAsserted(() -> {
            kv.counter("elsewhere").increment();
            assertThatThrownBy(() -> texts.get("a", loaded))
                .isInstanceOf(ReadTimestampCompactedException.class);
          });
    }
    assertThat(texts.keys().page(token, 9).items()).containsExactly("c");
    try (var _ = stopped.start();
        var _ = running.start()) {
      stopped.awaitCalls("reload [a=1, c=3]");
      texts.put("d", "4");
      stopped.awaitCalls("d=4");
      running.awaitCalls("d=4");
    }
  }
}
