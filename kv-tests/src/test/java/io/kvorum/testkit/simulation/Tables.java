// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KvEntry;
import io.kvorum.api.KvListing;
import io.kvorum.api.Transaction;
import io.kvorum.records.DuplicateKeyException;
import io.kvorum.records.SchemaException;
import io.kvorum.records.Table;
import io.kvorum.testkit.history.Latin;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Two versions of a table side by side. The second has a further field, with an index that is
 * dropped and built again. Each index equals a scan, names are unique, and no write of the first
 * version takes back a star that the second has given.
 */
final class Tables implements Workload {

  /** The rows from this id on are also removed. */
  private static final int LASTING = 3;

  private static final int ROWS = 5;

  private record Item(int id, String name) {}

  private record Rated(int id, String name, int stars) {}

  private record Reading(List<Rated> scan, List<Rated> byName, List<Rated> byStars, long names) {}

  private final Load load;
  private final int[] stars = new int[LASTING];

  // By the name of the caller.
  private final Map<String, Table<Integer, Item>> firstVersions = new HashMap<>();
  private final Map<String, Table<Integer, Rated>> secondVersions = new HashMap<>();

  Tables(Load load) {
    this.load = load;
  }

  @Override
  public List<String> borders() {
    return List.of("tbl/", "tbl/row/", "tbl0");
  }

  @Override
  public void act(Session session) {
    int id = load.random.nextInt(ROWS);
    int kind = load.random.nextInt(30);
    if (kind == 0) {
      Table<Integer, Item> table = first(session);
      session.guarded("dropIndex", () -> orReopen(session, () -> table.dropIndex("stars")));
    } else if (kind < 14) {
      Table<Integer, Item> table = first(session);
      Item item = new Item(id, "n" + load.random.nextInt(2 * ROWS));
      transact(
          session,
          tx -> (kind < 5 && id >= LASTING) ? table.in(tx).remove(id) : tryPut(table.in(tx), item));
    } else if (kind < 22) {
      Table<Integer, Rated> table = second(session);
      Rated rated =
          transact(
              session,
              tx -> table.in(tx).update(id, old -> new Rated(id, old.name(), old.stars() + 1)));
      if (rated != null && id < LASTING) {
        stars[id] = Math.max(stars[id], rated.stars());
      }
    } else {
      read(session);
    }
  }

  @Override
  public void judge(Session session) {
    if (!firstVersions.isEmpty()) {
      secondVersions.clear();
      load.check(read(session), () -> "an index that was just opened cannot be read");
    }
  }

  private static boolean tryPut(Table<Integer, Item> table, Item item) {
    try {
      table.put(item);
      return true;
    } catch (DuplicateKeyException e) {
      return false;
    }
  }

  private boolean read(Session session) {
    Table<Integer, Rated> table = second(session);
    int[] given = stars.clone();
    KeyRange names = KeyRange.prefix(Latin.bytes("tbl/index/1/"));
    Reading reading =
        transact(
            session,
            tx ->
                new Reading(
                    rows(table.in(tx).entries()),
                    rows(table.in(tx).entriesBy("name")),
                    rows(table.in(tx).entriesBy("stars")),
                    tx.scan(names, 100).size()));
    if (reading == null) {
      return false;
    }
    List<Rated> scan = reading.scan();
    load.check(
        reading.equals(
            new Reading(
                scan,
                scan.stream().sorted(Comparator.comparing(Rated::name)).toList(),
                scan.stream().sorted(Comparator.comparingInt(Rated::stars)).toList(),
                scan.size())),
        () -> "an index differs from a scan: " + reading);
    checkStars(given, scan);
    List<Rated> lookedUp =
        session.guarded("entriesBy", () -> orReopen(session, () -> rows(table.entriesBy("name"))));
    if (lookedUp != null) {
      checkStars(given, lookedUp);
    }
    return true;
  }

  private void checkStars(int[] given, List<Rated> rows) {
    int[] found = new int[ROWS];
    rows.forEach(row -> found[row.id()] = row.stars());
    load.check(
        IntStream.range(0, LASTING).allMatch(id -> found[id] >= given[id]),
        () -> "the stars " + Arrays.toString(given) + " were given, but the rows are " + rows);
  }

  private static List<Rated> rows(KvListing<KvEntry<Integer, Rated>> listing) {
    return listing.stream().map(KvEntry::getValue).toList();
  }

  private Table<Integer, Item> first(Session session) {
    return open(session, firstVersions, define(Item.class));
  }

  private Table<Integer, Rated> second(Session session) {
    return open(
        session, secondVersions, define(Rated.class).added("stars", 0).index("stars", "stars"));
  }

  private static <R extends Record> Table.Builder<Integer, R> define(Class<R> type) {
    return Table.builder("tbl", type, "id", Integer.class).uniqueIndex("name", "name");
  }

  private <R extends Record> Table<Integer, R> open(
      Session session, Map<String, Table<Integer, R>> opened, Table.Builder<Integer, R> builder) {
    Table<Integer, R> table = opened.get(session.name());
    while (table == null) {
      table =
          session.guarded(
              "open a table",
              () -> orReopen(session, () -> builder.open(session.kv(), Session.LONG_TIMEOUT)));
    }
    opened.put(session.name(), table);
    return table;
  }

  private <T> @Nullable T transact(Session session, Function<Transaction, @Nullable T> body) {
    return session.call("transact on a table", kv -> orReopen(session, () -> kv.transact(body)));
  }

  /** Returns null if the index was dropped, or a recovery has lost the table. */
  private <T> @Nullable T orReopen(Session session, Supplier<@Nullable T> call) {
    try {
      return call.get();
    } catch (SchemaException e) {
      load.check(e.toString().contains("index \"stars\""), e::toString);
      firstVersions.remove(session.name());
      secondVersions.remove(session.name());
      return null;
    }
  }
}
