// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation;

import io.kvorum.api.KvEntry;
import io.kvorum.api.KvException;
import io.kvorum.api.KvListing;
import io.kvorum.api.UnavailableException;
import io.kvorum.records.SchemaException;
import io.kvorum.records.Table;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Backfills and {@code removeAll}, beside updates of an indexed field and beside expiries. A
 * backfill marks each lasting row once, whichever callers run it. A removal leaves none of its
 * rows, wherever they move in its index, and takes no other.
 */
final class Sweeps implements Workload {

  /**
   * @param marks the numbers of the backfills that have handled it
   */
  record Item(int id, int owner, int rank, List<Integer> marks) {
    Item marked(int mark) {
      return new Item(id, owner, rank, Stream.concat(marks.stream(), Stream.of(mark)).toList());
    }

    Item ranked(int newRank) {
      return new Item(id, owner, newRank, marks);
    }
  }

  /** The owner of the even ids below {@link #IDS}, which last. The odd ones expire. */
  private static final int KEEPER = 0;

  private static final int IDS = 8;

  /** Bounds the cost, as in {@link Articles}. */
  private static final int ACTIONS_A_SECOND = 2;

  private final Load load;
  private final Slots slots = new Slots(3);

  private final boolean maySplit;

  private int actions;
  private int completed;
  private int owners;
  private boolean isFilled;

  Sweeps(Load load) {
    this.load = load;
    this.maySplit = load.random.nextInt(3) == 0;
  }

  @Override
  public List<String> borders() {
    return maySplit
        ? List.of("sweep/", "sweep/index/", "sweep/row/", "sweep0")
        : List.of("sweep/", "sweep0");
  }

  @Override
  public boolean isBrief() {
    return false;
  }

  @Override
  public void act(Session session) {
    boolean isDue = actions < ACTIONS_A_SECOND * load.kernel.nanos() / Load.SECOND;
    if (isDue && load.isDataKept()) { // a recovery may lose the schema
      slots.offer(() -> {
        actions++;
        Table<Integer, Item> table = open(session);
        switch (load.random.nextInt(5)) {
          case 0, 1 -> backfill(session, table);
          case 2 -> purge(session, table);
          default -> disturb(session, table, load.random.nextBoolean() ? KEEPER : owners);
        }
      });
    }
  }

  @Override
  public void judge(Session session) {
    if (load.isDataKept()) {
      Table<Integer, Item> table = open(session);
      purge(session, table);
      backfill(session, table);
    }
  }

  private void backfill(Session session, Table<Integer, Item> table) {
    int mark = completed;
    long _ =
        guarded(
            session,
            "backfill",
            () ->
                table.backfill(
                    "mark-" + mark,
                    (tx, item) -> table.in(tx).update(item.id(), old -> old.marked(mark))));
    completed = Math.max(completed, mark + 1);
    List<Item> rows = list(session, table.entries());
    List<Integer> all = IntStream.rangeClosed(0, mark).boxed().toList();
    List<Item> marked =
        rows.stream().filter(item -> isLasting(item.id()) && item.marks.containsAll(all)).toList();
    load.check(
        !load.isDataKept()
            || (marked.size() == IDS / 2
                && rows.stream().allMatch(row -> Set.copyOf(row.marks).size() == row.marks.size())),
        () -> "after backfill " + mark + ", the rows are " + rows);
  }

  private void purge(Session session, Table<Integer, Item> table) {
    int owner = ++owners;
    write(
        session,
        () ->
            session
                .kv()
                .transact(tx -> {
                  for (int id = owner * IDS; id < (owner + 1) * IDS; id++) {
                    put(table.in(tx), id, owner, id % 2 == 1);
                  }
                  return true;
                }));
    var moves = session.process().spawn("load", () -> disturb(session, table, owner));
    long removed =
        guarded(session, "removeAll", () -> table.entriesBy("rank").under(owner).removeAll());
    List<Item> left =
        list(session, table.entries().from(owner * IDS).to((owner + 1) * IDS)).stream()
            .filter(item -> item.id() % 2 == 0)
            .toList();
    load.check(
        !load.isDataKept()
            || load.forgets() // a row that moves may stay once the removal's snapshot is gone
            || (left.isEmpty() && removed >= IDS / 2 && removed <= IDS),
        () -> "removeAll has removed " + removed + " rows, and left " + left);
    Session.join(moves);
  }

  /** Moves rows of an owner in the index, or renews the keeper's expiring rows. */
  private boolean disturb(Session session, Table<Integer, Item> table, int owner) {
    for (int i = 0; i < 3; i++) {
      int id = owner * IDS + load.random.nextInt(IDS);
      int rank = load.random.nextInt(-100, 100);
      if (owner == KEEPER && !isLasting(id)) {
        write(session, () -> put(table, id, owner, true));
      } else {
        write(session, () -> table.update(id, old -> old.ranked(rank)));
      }
    }
    return true;
  }

  private void put(Table<Integer, Item> table, int id, int owner, boolean expires) {
    Item item = new Item(id, owner, id % IDS, List.of());
    if (expires) {
      table.put(item, Duration.ofMillis(load.oneOf(5, 20, 100, 2_500)));
    } else {
      table.put(item);
    }
  }

  private static boolean isLasting(int id) {
    return id < IDS && id % 2 == 0;
  }

  private void write(Session session, Runnable write) {
    boolean _ =
        guarded(
            session,
            "write a row",
            () -> {
              write.run();
              return true;
            });
  }

  private List<Item> list(Session session, KvListing<KvEntry<Integer, Item>> listing) {
    return guarded(session, "list a table", () -> listing.map(KvEntry::getValue).stream().toList());
  }

  /* A call that outlasts a recovery may find the schema, or its backfill, gone. */
  private <T> T guarded(Session session, String name, Supplier<T> call) {
    return session.guarded(
        name,
        () -> {
          try {
            return call.get();
          } catch (KvException e) {
            boolean isLost =
                e instanceof SchemaException || e.getCause() instanceof SchemaException;
            throw isLost && !load.isDataKept() ? new UnavailableException(e.toString(), e) : e;
          }
        });
  }

  private Table<Integer, Item> open(Session session) {
    Table.Builder<Integer, Item> builder =
        Table.builder("sweep", Item.class, "id", Integer.class).index("rank", "owner", "rank");
    Table<Integer, Item> table =
        session.kept(
            "sweeps",
            () ->
                guarded(
                    session,
                    "open a table",
                    () -> builder.open(session.kv(), Session.LONG_TIMEOUT)));
    if (!isFilled) {
      write(session, () -> session.kv().transact(tx -> fill(table.in(tx))));
      isFilled = true;
    }
    return table;
  }

  private boolean fill(Table<Integer, Item> table) {
    boolean isNew = table.get(0) == null;
    for (int id = 0; isNew && id < IDS; id++) {
      put(table, id, KEEPER, !isLasting(id));
    }
    return isNew;
  }
}
