// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.LargeValue;
import io.kvorum.api.LargeValueException;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.internal.range.CallCursor;
import io.kvorum.testkit.history.Latin;
import io.kvorum.testkit.simulation.Cell.State;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The ways to read one key. Each must see every acknowledged write. */
final class CellReads {

  /** A read, and the part of a state that it shows. */
  record Way<T>(String name, Function<State, T> part, BiFunction<ReplicatedKv, Cell, T> read) {
    void check(Session session, Cell cell) {
      Consumer<T> judge = cell.beginRead(name + " at " + session.name(), part);
      judge.accept(session.guarded("read back", () -> read.apply(session.kv(), cell)));
    }
  }

  static final List<Way<?>> ALL =
      List.of(
          value("get", (kv, cell) -> kv.get(cell.key)),
          value("getAsync", (kv, cell) -> Session.join(kv.getAsync(cell.key))),
          value("a lease read", (kv, cell) -> kv.get(cell.key, ReadOptions.lease())),
          value("a linearizable read", (kv, cell) -> kv.get(cell.key, ReadOptions.linearizable())),
          value(
              "a read at the newest timestamp",
              (kv, cell) ->
                  kv.get(
                      cell.key, ReadOptions.at(kv.readTimestamp(cell.range, ReadOptions.lease())))),
          value("a transaction's get", (kv, cell) -> kv.transact(tx -> tx.get(cell.key))),
          value(
              "a transaction's second get",
              (kv, cell) ->
                  kv.transact(tx -> tx.exists(neighbour(cell)) ? null : tx.get(cell.key))),
          entries("getAll", (kv, cell) -> kv.getAll(List.of(neighbour(cell), cell.key))),
          entries("scan", (kv, cell) -> kv.scan(cell.range, 2)),
          entries("reverseScan", (kv, cell) -> kv.reverseScan(KeyRange.only(cell.key), 1)),
          entries("a page", (kv, cell) -> kv.entries(cell.range).page(null, 2).items()),
          entries("a stream", (kv, cell) -> kv.entries(cell.range).stream().toList()),
          entries("a transaction's scan", (kv, cell) -> kv.transact(tx -> tx.scan(cell.range, 2))),
          new Way<>("exists", State::exists, (kv, cell) -> kv.exists(cell.key)),
          new Way<>("count", State::exists, (kv, cell) -> kv.entries(cell.range).count() != 0),
          new Way<>("expiryOf", State::expires, (kv, cell) -> kv.expiryOf(cell.key).isPresent()),
          new Way<>("openStream", State::content, CellReads::stream),
          new Way<>(
              "a cursor",
              state -> state,
              (kv, cell) ->
                  walk(kv.openCursor(cell.range), State::of)
                      .getOrDefault(cell.name, State.ABSENT)));

  private CellReads() {}

  /** Reads and closes a cursor. The function gets each entry and its expiry. */
  static <T> Map<String, T> walk(MvccCursor opened, BiFunction<KeyValue, Long, T> function) {
    Map<String, T> found = new TreeMap<>();
    try (MvccCursor cursor = CallCursor.of(opened)) {
      while (cursor.next()) {
        found.put(Latin.text(cursor.key()), function.apply(cursor.entry(), cursor.expireAt()));
      }
    }
    return found;
  }

  private static Way<Long> value(
      String name, BiFunction<ReplicatedKv, Cell, byte @Nullable []> read) {
    return new Way<>(
        name,
        State::content,
        (kv, cell) -> {
          try {
            return State.contentOf(read.apply(kv, cell));
          } catch (LargeValueException e) {
            return e.length();
          }
        });
  }

  private static Way<Long> entries(
      String name, BiFunction<ReplicatedKv, Cell, List<KeyValue>> read) {
    return new Way<>(
        name,
        State::content,
        read.andThen(found -> found.isEmpty() ? State.NONE : State.contentOf(found.get(0))));
  }

  private static long stream(ReplicatedKv kv, Cell cell) {
    try (LargeValue value = kv.openStream(cell.key)) {
      return State.contentOf(value == null ? null : value.readAllBytes());
    } catch (IOException e) {
      throw new UnavailableException("a stream was broken off", e);
    }
  }

  /** A key that nobody writes. */
  private static byte[] neighbour(Cell cell) {
    return Latin.bytes(cell.prefix + "a");
  }
}
