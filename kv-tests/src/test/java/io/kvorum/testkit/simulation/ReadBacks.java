// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation;

import static io.kvorum.testkit.simulation.Load.MILLI;

import io.kvorum.api.Codec;
import io.kvorum.api.Commit;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KvMap;
import io.kvorum.api.Mutation;
import io.kvorum.api.Update;
import io.kvorum.api.lock.Announcement;
import io.kvorum.api.lock.Lease;
import io.kvorum.fsm.interpret.LogTime;
import io.kvorum.testkit.history.Latin;
import io.kvorum.testkit.simulation.Cell.State;
import java.io.ByteArrayInputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/**
 * Has each kind of write meet each way to read, a watch, and moves. In the moment of an
 * acknowledgement all callers read the key, and share the ways among them. The key then rests
 * through all later moves and faults, and must stay as it is.
 */
final class ReadBacks implements Workload {

  static final String PREFIX = "back/";
  static final KeyRange RANGE = KeyRange.prefix(Latin.bytes(PREFIX));

  /** Bounds the cost: each key is read many times, and travels in each move. */
  private static final int MAX_CELLS = 100;

  private static final int READS_OF_A_CALLER = 2;
  private static final Duration SHORT_LIFE = Duration.ofMillis(100);

  private final Load load;
  private final WatchedCopy watched;
  private final Slots slots = new Slots(2);
  private final List<Cell> cells = new ArrayList<>();
  private final List<BiConsumer<Session, Cell>> changes = new ArrayList<>();
  private final List<CellReads.Way<?>> ways = new ArrayList<>();

  ReadBacks(Load load) {
    this.load = load;
    this.watched = new WatchedCopy(load, RANGE);
    CellWrites.ALL.forEach(kind -> changes.add(kind::run));
    changes.add(this::expire);
    changes.add((session, cell) -> announce(session, cell, true));
    changes.add((session, cell) -> announce(session, cell, false));
    Collections.shuffle(changes, load.random);
  }

  @Override
  public List<String> borders() {
    return List.of(PREFIX, PREFIX + "3", PREFIX + "6", "back0");
  }

  @Override
  public boolean isBrief() {
    return false;
  }

  @Override
  public void act(Session session) {
    slots.offer(() -> {
      watched.tend(session);
      if (cells.size() < MAX_CELLS) {
        change(session, fill(session, 1).get(0), changes.get(load.random.nextInt(changes.size())));
      } else {
        nextWay().check(session, cells.get(load.random.nextInt(cells.size())));
      }
    });
  }

  /** Makes each kind of change once, at any callers. Waits for that. */
  void tour() {
    List<Cell> filled = new ArrayList<>();
    load.anywhere(watched::followAt);
    load.anywhere(session -> filled.addAll(fill(session, changes.size())));
    for (int i = 0; i < filled.size(); i++) {
      Cell cell = filled.get(i);
      BiConsumer<Session, Cell> change = changes.get(i);
      load.anywhere(session -> change(session, cell, change));
    }
    load.anywhere(watched::compare);
  }

  /** Writes new keys. The result changes them with each kind of write. Both wait. */
  Runnable prepareWrites() {
    List<Cell> filled = new ArrayList<>();
    load.anywhere(session -> filled.addAll(fill(session, CellWrites.ALL.size())));
    return () ->
        IntStream.range(0, filled.size())
            .forEach(
                i -> load.anywhere(session -> CellWrites.ALL.get(i).run(session, filled.get(i))));
  }

  void checkAll(Session session) {
    Map<String, Consumer<State>> judges = new TreeMap<>();
    cells.forEach(cell -> judges.put(cell.name, cell.beginRead("a read of all", state -> state)));
    Map<String, State> found =
        session.guarded("cursor", () -> CellReads.walk(session.kv().openCursor(RANGE), State::of));
    judges.forEach((name, judge) -> judge.accept(found.getOrDefault(name, State.ABSENT)));
  }

  @Override
  public void judge(Session session) {
    checkAll(session);
    watched.finish(
        session, () -> session.call("put", kv -> kv.put(Latin.bytes(PREFIX), CellWrites.bytes(0))));
  }

  private List<Cell> fill(Session session, int count) {
    List<Cell> added = new ArrayList<>();
    while (added.size() < count) {
      Cell cell = new Cell(load, PREFIX + load.random.nextInt(9) + "." + cells.size() + "./");
      cell.mayBecome("its first write", new State(CellWrites.OLD, false));
      cells.add(cell);
      added.add(cell);
    }
    Commit _ =
        new AnyCall(session, load.random)
            .write(
                added.stream()
                    .map(cell -> Mutation.put(cell.key, CellWrites.bytes(CellWrites.OLD)))
                    .toList());
    added.forEach(Cell::acknowledge);
    return added;
  }

  /* The first read fills caches, which the change must outdate. */
  private void change(Session session, Cell cell, BiConsumer<Session, Cell> change) {
    nextWay().check(session, cell);
    change.accept(session, cell);
    readEverywhere(cell);
  }

  /* Only a replica that has not applied the write can go wrong, so all reads begin at once. */
  private void readEverywhere(Cell cell) {
    for (int i = 0; i < READS_OF_A_CALLER; i++) {
      load.everywhere(session -> nextWay().check(session, cell));
    }
    load.kernel.sleep(10 * MILLI);
  }

  private CellReads.Way<?> nextWay() {
    if (ways.isEmpty()) {
      ways.addAll(CellReads.ALL);
      Collections.shuffle(ways, load.random);
    }
    return ways.remove(0);
  }

  /* The write of another key takes the time of the log past the expiry. */
  private void expire(Session session, Cell cell) {
    cell.mayBecome("a short TTL", new State(CellWrites.OLD, true));
    cell.mayBecome("its expiry", State.ABSENT);
    byte[] value = CellWrites.bytes(CellWrites.OLD);
    int way = load.random.nextInt(3);
    Commit written =
        session.guarded(
            "put that expires",
            () ->
                switch (way) {
                  case 0 -> session.kv().put(cell.key, value, SHORT_LIFE);
                  case 1 ->
                      session.kv().putStream(cell.key, new ByteArrayInputStream(value), SHORT_LIFE);
                  default ->
                      session
                          .kv()
                          .update(Update.add(cell.key, 0).withTimeToLive(SHORT_LIFE))
                          .commit()
                          .orElseThrow();
                });
    load.kernel.sleep(SHORT_LIFE.toNanos());
    Commit later = session.call("delete", kv -> kv.delete(Latin.bytes(cell.name + "z")));
    if (later.timestamp() >= LogTime.after(written.timestamp(), SHORT_LIFE.toMillis())
        && !load.maySplitAnywhere) {
      cell.acknowledge();
    }
  }

  /* Under faults an announcement may come and go. */
  private void announce(Session session, Cell cell, boolean endsWithLease) {
    long began = load.kernel.nanos();
    cell.isJudged = () -> session.isQuietSince(began) && !load.limits.areTight();
    KvMap<String, Long> map = session.kv().map(cell.prefix, Codec.utf8(), Codec.int64());
    try (Lease lease = Lease.open(session.kv(), Duration.ofSeconds(3))) {
      cell.mayBecome("an announcement", new State(0, false));
      Announcement<Long> entry = session.guarded("register", () -> lease.register(map, "k", 0L));
      cell.acknowledge();
      readEverywhere(cell);
      cell.mayBecome(endsWithLease ? "the close of its lease" : "its withdrawal", State.ABSENT);
      if (!endsWithLease) {
        entry.close();
        cell.acknowledge();
        readEverywhere(cell);
      }
    }
    cell.acknowledge();
  }
}
