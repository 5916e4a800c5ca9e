// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.records;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.Codec;
import io.kvorum.api.KvEntry;
import io.kvorum.api.KvListing;
import io.kvorum.api.KvMap;
import io.kvorum.api.KvPage;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Transaction;
import io.kvorum.records.Table;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Makes random writes and random listings on a table and a map, and on a sorted list beside them.
 */
@SuppressWarnings("NullAway") // null is one of the values
final class ListingModel {
  private static final List<String> VALUES = Arrays.asList(null, "", "a", "a\0", "ab", "b");
  private static final int IDS = 100;
  private static final Duration LIFE = Duration.ofMinutes(20);

  /** The two digits of the id are the fields of a unique index. */
  record Row(
      String id, String a, String b, List<String> tags, String ones, String tens, boolean expires) {
    Key key() {
      return new Key(a, b, id);
    }
  }

  record Key(String a, String b, String id) {}

  private record State(Map<String, Row> table, Map<String, Row> map) {
    State copy() {
      return new State(new TreeMap<>(table), new TreeMap<>(map));
    }
  }

  /** An entry of a listing: the components that are not given yet, and its row. */
  private record Line(List<String> rest, String id) {}

  private final Random random;
  private final Consumer<Duration> clock;
  private final List<ReplicatedKv> stores;
  private final List<Table<String, Row>> tables;
  private final NavigableMap<Long, State> history = new TreeMap<>();
  private State state = new State(new TreeMap<>(), new TreeMap<>());

  ListingModel(long seed, List<ReplicatedKv> stores, Consumer<Duration> clock) {
    this.random = new Random(seed);
    this.clock = clock;
    this.stores = stores;
    this.tables =
        stores.stream()
            .map(kv ->
                Table.builder("t", Row.class, "id", String.class)
                    .index("plain", "a", "b")
                    .index("tag-first", "tags[]", "b")
                    .index("tag-last", "a", "tags[]")
                    .uniqueIndex("unique", "ones", "tens")
                    .open(kv))
            .toList();
  }

  void round() {
    int at = random.nextInt(stores.size());
    ReplicatedKv kv = stores.get(at);
    long seed = random.nextLong();
    state =
        kv.transact(tx -> {
          Actor body = new Actor(new Random(seed), at, state.copy(), tx);
          for (int i = 0; i < 4; i++) {
            body.write();
            body.list(null, i == 2 && seed % 3 == 0);
          }
          return body.now;
        });
    history.put(kv.readTimestamp(), state.copy());
    switch (random.nextInt(6)) {
      case 0 -> {
        clock.accept(LIFE.plusMinutes(1));
        state.table.values().removeIf(Row::expires);
        state.map.values().removeIf(Row::expires);
      }
      case 1 -> {
        kv.deletePrefix(Instances.bytes("m/a"));
        state.map.values().removeIf(row -> row.a != null && row.a.startsWith("a"));
      }
      case 2, 3 -> new Actor(random, at, state, null).list(null, true);
      default ->
          Instances.atomically(
              kv, tx -> new Actor(new Random(seed), at, state, null).list(null, false));
    }
    for (int i = 0; i < 8; i++) {
      int reader = random.nextInt(stores.size());
      long past =
          List.copyOf(history.descendingKeySet()).get(random.nextInt(Math.min(4, history.size())));
      new Actor(random, reader, state, null).list(null, false);
      new Actor(random, reader, history.get(past), null).list(ReadOptions.at(past), false);
    }
  }

  private final class Actor {
    private final Random dice;
    private final State now;
    private final @Nullable Transaction tx;
    private final Table<String, Row> table;
    private final KvMap<Key, String> map;

    // The listing under construction, its expected entries, and the calls so far.
    private KvListing<String> listing;
    private List<Line> lines;
    private String calls;
    private String source;

    Actor(Random dice, int store, State now, @Nullable Transaction tx) {
      this.dice = dice;
      this.now = now;
      this.tx = tx;
      table = tables.get(store);
      map = stores.get(store).map("m/", Codec.ofRecord(Key.class), Codec.utf8());
    }

    void write() {
      for (int i = dice.nextInt(14); i > 0; i--) {
        String id = Integer.toString(IDS + dice.nextInt(IDS)).substring(1);
        List<String> tags =
            Stream.generate(this::value).limit(dice.nextInt(4)).filter(Objects::nonNull).toList();
        Row row =
            new Row(
                id,
                value(),
                value(),
                tags,
                id.substring(1),
                id.substring(0, 1),
                dice.nextInt(30) == 0);
        Row old = now.map.put(id, row);
        now.table.put(id, row);
        if (old != null) {
          map.in(tx).remove(old.key());
        }
        if (row.expires) {
          table.in(tx).put(row, LIFE);
          map.in(tx).put(row.key(), id, LIFE);
        } else {
          table.in(tx).put(row);
          map.in(tx).put(row.key(), id);
        }
      }
    }

    void list(@Nullable ReadOptions options, boolean removes) {
      source =
          List.of("map", "map", "plain", "tag-first", "tag-last", "unique").get(dice.nextInt(6));
      Map<String, Row> rows = isMap() ? now.map : now.table;
      lines = rows.values().stream().flatMap(this::linesOf).distinct().toList();
      listing =
          isMap()
              ? map.entries().map(KvEntry::getValue)
              : table.entriesBy(source).map(row -> row.getValue().id());
      listing = tx != null ? listing.in(tx) : options != null ? listing.with(options) : listing;
      calls =
          source
              + " at store "
              + tables.indexOf(table)
              + (tx != null ? " in a transaction" : " with " + options);
      int given = List.of(0, 0, 1, 1, 1, 2).get(dice.nextInt(6));
      for (int i = 0; i < given; i++) {
        under();
      }
      if (given < 2) {
        bound();
      }
      if (dice.nextInt(4) == 0) {
        listing = listing.filter(id -> id.hashCode() % 3 > 0);
        keep("filter", line -> line.id.hashCode() % 3 > 0);
      }
      if (!removes && given < 2 && dice.nextInt(3) == 0) {
        checkGroups();
        return;
      }
      Comparator<Line> order =
          (x, y) ->
              Arrays.compare(x.rest.toArray(String[]::new), y.rest.toArray(String[]::new), order());
      List<String> ids =
          new ArrayList<>(
              lines.stream().sorted(order.thenComparing(Line::id)).map(Line::id).toList());
      List<String> skipped = new ArrayList<>(ids);
      KvListing<String> checked = check(listing, ids);
      if (removes) {
        ids.forEach(skipped::remove); // once for each entry
        ids.removeAll(skipped);
        assertThat(checked.removeAll()).as(calls).isEqualTo(Set.copyOf(ids).size());
        ids.forEach(rows::remove);
      }
    }

    private Stream<Line> linesOf(Row row) {
      return switch (source) {
        case "tag-first" ->
            row.tags.stream().map(tag -> new Line(Arrays.asList(tag, row.b), row.id));
        case "tag-last" ->
            row.tags.stream().map(tag -> new Line(Arrays.asList(row.a, tag), row.id));
        case "unique" -> Stream.of(new Line(List.of(row.ones, row.tens), row.id));
        default -> Stream.of(new Line(Arrays.asList(row.a, row.b), row.id));
      };
    }

    private void under() {
      boolean isOne = dice.nextInt(3) == 0;
      List<String> values =
          Stream.generate(this::component).limit(isOne ? 1 : dice.nextInt(7)).toList();
      listing = isOne ? listing.under(values.toArray()) : listing.underAny(values);
      keep((isOne ? "under" : "underAny") + values, line -> values.contains(line.rest.get(0)));
      lines =
          lines.stream()
              .map(line -> new Line(line.rest.subList(1, line.rest.size()), line.id))
              .distinct()
              .toList();
    }

    private void bound() {
      String from = component();
      String to = component();
      if (dice.nextInt(4) == 0) {
        listing = listing.from(from);
        keep("from " + from, line -> order().compare(line.rest.get(0), from) >= 0);
      }
      if (dice.nextInt(4) == 0) {
        listing = listing.to(to);
        keep("to " + to, line -> order().compare(line.rest.get(0), to) < 0);
      }
    }

    private void checkGroups() {
      Map<String, Long> counts = new TreeMap<>(Comparator.nullsFirst(String::compareTo));
      lines.forEach(line -> counts.merge(line.rest.get(0), 1L, Long::sum));
      KvListing<Map.Entry<Object, Long>> groups = listing.counts();
      calls += ", counts";
      if (dice.nextInt(4) == 0) {
        groups = groups.filter(group -> group.getValue() % 2 == 0);
        counts.values().removeIf(count -> count % 2 != 0);
      }
      var _ = check(groups, new ArrayList<>(new LinkedHashMap<Object, Long>(counts).entrySet()));
    }

    /** Reverses and skips both at random, and reads the listing in each way. */
    private <T> KvListing<T> check(KvListing<T> rising, List<T> expected) {
      KvListing<T> found = rising;
      if (dice.nextBoolean()) {
        found = found.reverse();
        Collections.reverse(expected);
        calls += ", reverse";
      }
      while (dice.nextInt(5) < 2) {
        int skipped = dice.nextInt(expected.size() + 2);
        found = found.skip(skipped);
        expected.subList(0, Math.min(skipped, expected.size())).clear();
        calls += ", skip " + skipped;
      }
      assertThat(found.count()).as(calls + ", count").isEqualTo(expected.size());
      assertThat(found.stream().toList()).as(calls + ", stream").isEqualTo(expected);
      assertThat(found.first())
          .as(calls + ", first")
          .isEqualTo(expected.isEmpty() ? null : expected.get(0));
      int done = 0;
      for (String token = ""; token != null; ) {
        int limit = 1 + dice.nextInt(1 + expected.size() / 2);
        KvPage<T> page = found.page(token, limit);
        assertThat(page.items())
            .as(calls + ", page")
            .isEqualTo(expected.subList(done, Math.min(done + limit, expected.size())));
        done += limit;
        token = page.next();
        assertThat(token == null).as(calls + ", token").isEqualTo(done >= expected.size());
      }
      return found;
    }

    private void keep(String call, Predicate<Line> test) {
      calls += ", " + call;
      lines = lines.stream().filter(test).toList();
    }

    /* In a record key, null sorts as the empty string. */
    private Comparator<String> order() {
      return isMap()
          ? Comparator.comparing(value -> value == null ? "" : value)
          : Comparator.nullsFirst(String::compareTo);
    }

    private boolean isMap() {
      return source.equals("map");
    }

    private String component() {
      return source.equals("unique") ? "" + dice.nextInt(10) : value();
    }

    private String value() {
      return VALUES.get(dice.nextInt(VALUES.size()));
    }
  }
}
