// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation;

import io.kvorum.api.Codec;
import io.kvorum.api.KvEntry;
import io.kvorum.api.KvListing;
import io.kvorum.api.KvMap;
import io.kvorum.api.KvMirror;
import io.kvorum.api.TransactionMap;
import java.math.BigDecimal;
import java.time.DayOfWeek;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The calls of a typed map, alone, through its view and in transactions, and its mirror and feed,
 * compared with a {@link TreeMap}. Each action has a new map to itself, and ends at its first
 * failure.
 */
final class Maps implements Workload {

  private static final int MAX_OPEN = 2;
  private static final int STEPS = 8;
  private static final Duration LONG_LIFE = Duration.ofDays(365);
  private static final List<String> SHOPS = List.of("", "a", "a\0", "ab");
  private static final List<String> PRICES = List.of("-20", "-0.5", "0", "0.01", "3", "3.5");

  /** Follows from the price, so it has no part in the order. */
  record Details(double rough, boolean isFree, @Nullable DayOfWeek day, Instant at, UUID id) {
    static Details of(BigDecimal price) {
      int whole = price.intValue();
      return new Details(
          price.doubleValue(),
          price.signum() == 0,
          whole == 0 ? null : DayOfWeek.MONDAY.plus(whole),
          Instant.ofEpochSecond(whole, whole),
          new UUID(whole, -whole));
    }
  }

  record Key(String shop, BigDecimal price, Details details) {
    static final Comparator<Key> ORDER = Comparator.comparing(Key::shop).thenComparing(Key::price);

    Key {
      price = price.stripTrailingZeros();
    }
  }

  /** One call in its three forms, which must have the same result. */
  private record Step(
      String name,
      Function<KvMap<Key, Long>, @Nullable Object> alone,
      Function<TransactionMap<Key, Long>, @Nullable Object> inTransaction,
      Function<Map<Key, Long>, @Nullable Object> onModel) {}

  private final Load load;
  private final Slots slots = new Slots(MAX_OPEN);
  private int maps;

  Maps(Load load) {
    this.load = load;
  }

  @Override
  public List<String> borders() {
    return List.of("maps/", "maps/2", "maps0");
  }

  @Override
  public boolean isBrief() {
    return false;
  }

  @Override
  public void act(Session session) {
    slots.offer(() -> judge(session));
  }

  @Override
  public void judge(Session session) {
    KvMap<Key, Long> map =
        session.kv().map("maps/" + maps++ + "/", Codec.ofRecord(Key.class), Codec.int64());
    NavigableMap<Key, Long> model = new TreeMap<>(Key.ORDER);
    for (int i = 0; i < 12; i++) {
      model.put(anyKey(), anyValue());
    }
    session.guarded("putAll", () -> map.putAll(model));
    FedCopy<Key> fed = new FedCopy<>();
    try (KvMirror<Key, Long> mirror =
            session.guarded("mirror", () -> map.mirror(100, Session.LONG_TIMEOUT));
        var _ = map.feed(fed)) {
      for (int i = 0; i < STEPS && session.goesOn(); i++) {
        switch (load.random.nextInt(5)) {
          case 0 -> view(session, map, model);
          case 1 -> list(session, map, model);
          default -> call(session, map, model);
        }
      }
      compareAll(session, map, mirror, fed, model);
      session.guarded("clear", map::clear);
      model.clear();
      compareAll(session, map, mirror, fed, model);
    }
    session.guarded("clear", map::clear);
  }

  /* The commit of a last put tells how far the followers must come. */
  private void compareAll(
      Session session,
      KvMap<Key, Long> map,
      KvMirror<Key, Long> mirror,
      FedCopy<Key> fed,
      NavigableMap<Key, Long> model) {
    Key key = anyKey();
    model.put(key, 7L);
    long ts = session.guarded("a map", () -> map.put(key, 7L)).timestamp();
    List<Map.Entry<Key, Long>> entries = List.copyOf(model.entrySet());
    compare(session, "the entries", () -> map.stream().toList(), entries);
    compare(session, "the size", map::size, (long) model.size());
    compare(
        session,
        "a mirror",
        () -> {
          mirror.await(ts, Session.LONG_TIMEOUT);
          return mirror.stream().toList();
        },
        entries);
    long end = load.kernel.nanos() + Session.LONG_TIMEOUT.toNanos();
    while (fed.position < ts && load.kernel.nanos() < end) {
      load.kernel.sleep(20 * Load.MILLI);
    }
    if (fed.position >= ts) { // Mirrors judges the progress of feeds
      compare(session, "a feed", () -> fed.entries, model);
    }
  }

  private void compare(
      Session session, String what, Supplier<@Nullable Object> call, @Nullable Object expected) {
    Object found = session.guarded("a map", call);
    load.check(
        Objects.equals(expected, found), () -> what + " gives " + found + ", and not " + expected);
  }

  private void call(Session session, KvMap<Key, Long> map, NavigableMap<Key, Long> model) {
    Step step = anyStep(anyKey(), anyValue(), anyValue());
    Supplier<@Nullable Object> call =
        load.random.nextBoolean()
            ? () -> step.alone.apply(map)
            : () -> session.kv().transact(tx -> step.inTransaction.apply(map.in(tx)));
    compare(session, step.name, call, step.onModel.apply(model));
  }

  private Step anyStep(Key key, Long old, Long value) {
    return switch (load.random.nextInt(11)) {
      case 0 ->
          new Step(
              "getOrDefault",
              map -> map.getOrDefault(key, -1L),
              map -> map.getOrDefault(key, -1L),
              map -> map.getOrDefault(key, -1L));
      case 1 ->
          new Step(
              "putIfAbsent",
              map -> map.putIfAbsent(key, value),
              map -> map.putIfAbsent(key, value),
              map -> map.putIfAbsent(key, value));
      case 2 ->
          new Step(
              "putIfAbsent with a time to live",
              map ->
                  map.putIfAbsent(key, value, LONG_LIFE) == null && map.expiryOf(key).isPresent(),
              map -> map.putIfAbsent(key, value, LONG_LIFE) == null && map.containsKey(key),
              map -> map.putIfAbsent(key, value) == null);
      case 3 ->
          new Step(
              "replace",
              map -> map.replace(key, old, value),
              map -> map.replace(key, old, value),
              map -> map.replace(key, old, value));
      case 4 ->
          new Step(
              "replace with a time to live",
              map -> map.replace(key, old, value, LONG_LIFE) && map.expiryOf(key).isPresent(),
              map -> map.replace(key, old, value, LONG_LIFE),
              map -> map.replace(key, old, value));
      case 5 ->
          new Step(
              "remove",
              map -> map.remove(key, old),
              map -> map.remove(key, old),
              map -> map.remove(key, old));
      case 6 ->
          new Step(
              "merge",
              map -> map.merge(key, value, Maps::sumOrNone),
              map -> map.merge(key, value, Maps::sumOrNone),
              map -> map.merge(key, value, Maps::sumOrNone));
      case 7 ->
          new Step(
              "compute",
              map -> map.compute(key, (same, found) -> found == null ? value : null),
              map -> map.compute(key, (same, found) -> found == null ? value : null),
              map -> map.compute(key, (same, found) -> found == null ? value : null));
      case 8 ->
          new Step(
              "replaceIfVersion",
              map -> withVersion(map.getEntry(key), tag -> map.replaceIfVersion(key, tag, value)),
              map -> withVersion(map.getEntry(key), tag -> map.replaceIfVersion(key, tag, value)),
              map -> map.replace(key, value) != null);
      case 9 ->
          new Step(
              "removeIfVersion, twice",
              map ->
                  withVersion(
                      map.getEntry(key),
                      tag -> map.removeIfVersion(key, tag) && !map.removeIfVersion(key, tag)),
              map ->
                  withVersion(
                      map.getEntry(key),
                      tag -> map.removeIfVersion(key, tag) && !map.removeIfVersion(key, tag)),
              map -> map.remove(key) != null);
      default ->
          new Step(
              "expireAfter",
              map -> map.expireAfter(key, LONG_LIFE) && map.expiryOf(key).isPresent(),
              map -> map.expireAfter(key, LONG_LIFE),
              map -> map.containsKey(key));
    };
  }

  private static @Nullable Long sumOrNone(Long one, Long other) {
    return one.equals(other) ? null : one + other;
  }

  private static boolean withVersion(
      @Nullable KvEntry<Key, Long> entry, Function<String, Boolean> call) {
    return entry != null && call.apply(entry.version());
  }

  private void view(Session session, KvMap<Key, Long> map, NavigableMap<Key, Long> model) {
    Key key = anyKey();
    Key other = anyKey();
    Long value = anyValue();
    List<Function<Map<Key, Long>, @Nullable Object>> calls =
        List.of(
            view -> view.put(key, value),
            view -> view.remove(key),
            view -> view.replace(key, value),
            view -> view.containsValue(value),
            view -> view.equals(new HashMap<>(view)),
            view -> view.computeIfAbsent(key, absent -> value),
            view -> view.computeIfPresent(key, (same, found) -> sumOrNone(found, value)),
            view -> view.keySet().remove(key),
            view -> view.values().removeIf(value::equals),
            view -> view.values().retainAll(List.of(value, 0L, 1L)),
            view -> view.entrySet().contains(Map.entry(key, value)),
            view -> view.entrySet().remove(Map.entry(key, value)),
            view -> view.entrySet().removeAll(List.of(Map.entry(key, value), Map.entry(other, 1L))),
            view -> view.entrySet().retainAll(List.of(Map.entry(key, value), Map.entry(other, 1L))),
            view -> view.values().removeAll(List.of(value)),
            view -> {
              view.putAll(Map.of(key, value));
              List<Long> seen = new ArrayList<>();
              view.forEach((each, found) -> seen.add(found));
              return seen;
            },
            view -> {
              var entries = view.entrySet().iterator();
              Long first = entries.hasNext() ? entries.next().setValue(value) : null;
              if (entries.hasNext()) {
                var _ = entries.next();
                entries.remove();
              }
              return first;
            },
            view -> {
              view.replaceAll((each, found) -> each.equals(key) ? value : found);
              return view.size();
            });
    int number = load.random.nextInt(calls.size());
    compare(
        session,
        "call " + number + " of the view",
        () -> calls.get(number).apply(map.asMap()),
        calls.get(number).apply(model));
  }

  private void list(Session session, KvMap<Key, Long> map, NavigableMap<Key, Long> model) {
    Key bound = anyKey();
    KvListing<Key> listing = map.keys();
    List<Key> expected = new ArrayList<>(model.keySet());
    boolean isOfShop = load.random.nextBoolean();
    if (isOfShop) {
      listing = listing.under(bound.shop);
      expected.removeIf(key -> !key.shop.equals(bound.shop));
    }
    Object[] components = {isOfShop ? bound.price : bound};
    if (load.random.nextBoolean()) {
      listing = listing.from(components);
      expected.removeIf(key -> Key.ORDER.compare(key, bound) < 0);
    } else if (load.random.nextBoolean()) {
      listing = listing.to(components);
      expected.removeIf(key -> Key.ORDER.compare(key, bound) >= 0);
    }
    if (load.random.nextBoolean()) {
      listing = listing.reverse();
      Collections.reverse(expected);
    }
    KvListing<Key> chosen = listing;
    switch (load.random.nextInt(4)) {
      case 0 -> compare(session, "a count", chosen::count, (long) expected.size());
      case 1 -> compare(session, "a listing", () -> chosen.stream().toList(), expected);
      case 2 -> compare(session, "the pages", () -> pages(chosen), expected);
      default ->
          compare(
              session,
              "pages in a transaction",
              () ->
                  session
                      .kv()
                      .transact(tx -> pages(load.random.nextBoolean() ? chosen.in(tx) : chosen)),
              expected);
    }
  }

  private List<Key> pages(KvListing<Key> listing) {
    return AnyCall.pagesOf(listing, () -> load.oneOf(2, 5));
  }

  private Key anyKey() {
    BigDecimal price = new BigDecimal(PRICES.get(load.random.nextInt(PRICES.size())));
    return new Key(SHOPS.get(load.random.nextInt(SHOPS.size())), price, Details.of(price));
  }

  private Long anyValue() {
    return (long) load.random.nextInt(3);
  }
}
