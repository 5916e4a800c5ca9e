// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation;

import io.kvorum.api.Codec;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.Mutation;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Transaction;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.Update;
import io.kvorum.api.lock.Lease;
import io.kvorum.testkit.history.Latin;
import io.kvorum.testkit.simulation.Cell.State;
import java.io.ByteArrayInputStream;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.function.Function;

/** The kinds of write. Each changes a key that holds the number {@link #OLD} without an expiry. */
final class CellWrites {

  /** A write, and the state that it leaves. */
  record Kind(String name, State result, BiConsumer<ReplicatedKv, Cell> write) {
    void run(Session session, Cell cell) {
      cell.mayBecome(name, result);
      session.guarded(
          "write a cell",
          () -> {
            write.accept(session.kv(), cell);
            return true;
          });
      cell.acknowledge();
    }
  }

  static final long OLD = 1;

  private static final long NEW = 2;

  /** A put of this length is staged, and a stream has blobs, if {@link LargeValues} run. */
  private static final int LONG = 2_500;

  private static final Duration YEAR = Duration.ofDays(365);
  private static final State LASTING = new State(NEW, false);
  private static final State EXPIRING = new State(NEW, true);

  static final List<Kind> ALL =
      List.of(
          new Kind("put", LASTING, (kv, cell) -> kv.put(cell.key, bytes(NEW))),
          new Kind("put with a TTL", EXPIRING, (kv, cell) -> kv.put(cell.key, bytes(NEW), YEAR)),
          new Kind(
              "long put", new State(LONG, false), (kv, cell) -> kv.put(cell.key, new byte[LONG])),
          new Kind(
              "putStream",
              new State(LONG, true),
              (kv, cell) -> kv.putStream(cell.key, new ByteArrayInputStream(new byte[LONG]), YEAR)),
          new Kind("delete", State.ABSENT, (kv, cell) -> kv.delete(cell.key)),
          new Kind(
              "deletePrefix",
              State.ABSENT,
              (kv, cell) -> kv.deletePrefix(Latin.bytes(cell.prefix))),
          new Kind(
              "wide write",
              State.ABSENT,
              (kv, cell) ->
                  kv.write(
                      List.of(
                          Mutation.delete(far("~")),
                          Mutation.delete(cell.key),
                          Mutation.delete(far("!"))))),
          update("add", LASTING, key -> Update.add(key, NEW - OLD)),
          update(
              "compareAndSet",
              EXPIRING,
              key -> Update.compareAndSet(key, bytes(OLD), bytes(NEW)).withTimeToLive(YEAR)),
          update("compareAndDelete", State.ABSENT, key -> Update.compareAndDelete(key, bytes(OLD))),
          update("expireAfter", new State(OLD, true), key -> Update.expireAfter(key, YEAR)),
          transaction(
              "update in a transaction", LASTING, (tx, key) -> tx.update(Update.max(key, NEW))),
          transaction(
              "wide transaction",
              EXPIRING,
              (tx, key) -> {
                tx.delete(far("!"));
                tx.put(key, bytes(NEW), YEAR);
                tx.delete(far("~"));
              }),
          new Kind("copy of a stream", new State(LONG, false), CellWrites::copy),
          new Kind("guarded put", LASTING, CellWrites::putGuarded));

  private CellWrites() {}

  static byte[] bytes(long number) {
    return Codec.int64().encode(number);
  }

  /** A key at one end of the workload's range, so often in another group. */
  private static byte[] far(String end) {
    return Latin.bytes(ReadBacks.PREFIX + end);
  }

  private static Kind update(String name, State result, Function<byte[], Update> update) {
    return new Kind(name, result, (kv, cell) -> kv.update(update.apply(cell.key)));
  }

  private static Kind transaction(String name, State result, BiConsumer<Transaction, byte[]> body) {
    return new Kind(
        name,
        result,
        (kv, cell) ->
            kv.transact(tx -> {
              body.accept(tx, cell.key);
              return true;
            }));
  }

  private static void copy(ReplicatedKv kv, Cell cell) {
    byte[] original = Objects.requireNonNull(cell.range.end());
    kv.putStream(original, new ByteArrayInputStream(new byte[LONG]), YEAR);
    try {
      kv.transact(tx -> {
        boolean isCopied = tx.copy(original, cell.key);
        tx.delete(original);
        return isCopied;
      });
    } catch (InvalidArgumentException e) {
      throw new UnavailableException("a balance has parted the two keys", e);
    }
  }

  private static void putGuarded(ReplicatedKv kv, Cell cell) {
    try (Lease lease = Lease.open(kv, Duration.ofSeconds(3))) {
      kv.guardedBy(lease.lock(cell.name, Duration.ZERO)).put(cell.key, bytes(NEW));
    }
  }
}
