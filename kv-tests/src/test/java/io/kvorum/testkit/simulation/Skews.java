// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation;

import io.kvorum.api.Codec;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.KvListing;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Transaction;
import io.kvorum.api.internal.range.CallCursor;
import io.kvorum.testkit.history.Latin;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Invites write skew and phantoms. A transaction finds the highest number of a range, and writes
 * the next one under any key of it. It reads piece by piece, each in another way. If the commit
 * fails to check one key or gap, two transactions write the same number.
 */
final class Skews implements Workload {

  private static final int KEYS = 12;

  /** All conflict with each other, so a longer queue would outlast a quiet call's bound. */
  private static final int MAX_OPEN = 12;

  private final Load load;
  private final Set<Long> committed = new HashSet<>();

  /** The highest number that was acknowledged or read. */
  private long highest;

  private final Slots slots = new Slots(MAX_OPEN);

  Skews(Load load) {
    this.load = load;
  }

  @Override
  public List<String> borders() {
    return List.of("skew/", Latin.text(key(4)), Latin.text(key(8)), "skew0");
  }

  @Override
  public void act(Session session) {
    slots.offer(() -> transact(session, load.random.nextInt(4) > 0));
  }

  @Override
  public void judge(Session session) {
    transact(session, true);
  }

  private void transact(Session session, boolean writes) {
    long least = highest;
    long script = load.random.nextLong();
    ReplicatedKv store = load.random.nextBoolean() ? session.kv() : null;
    Function<Transaction, Long> body = tx -> run(tx, store, new Random(script), writes);
    // Each read through the store has a timeout of its own.
    long found =
        store == null
            ? session.call("transact", kv -> kv.transact(body))
            : session.guarded("transact with reads of the store", () -> store.transact(body));
    load.check(found >= least, () -> "a transaction finds " + found + " after " + least);
    load.check(!writes || committed.add(found), () -> "two transactions have followed " + found);
    highest = Math.max(highest, writes ? found + 1 : found);
  }

  private static long run(
      Transaction tx, @Nullable ReplicatedKv store, Random random, boolean writes) {
    List<KeyValue> entries = new ArrayList<>();
    for (int from = 0, to; from < KEYS; from = to) {
      to = Math.min(KEYS, from + random.nextInt(1, 6));
      KeyRange range = KeyRange.of(key(from), key(to));
      List<byte[]> keys = IntStream.range(from, to).mapToObj(Skews::key).toList();
      entries.addAll(
          store == null || random.nextBoolean()
              ? read(tx, range, keys, random)
              : read(tx, store, range, keys, random));
    }
    long found =
        entries.stream().mapToLong(entry -> Codec.int64().decode(entry.value())).max().orElse(0);
    if (writes) {
      tx.delete(key(random.nextInt(KEYS)));
      tx.put(key(random.nextInt(KEYS)), Codec.int64().encode(found + 1));
    }
    return found;
  }

  private static List<KeyValue> read(
      Transaction tx, KeyRange range, List<byte[]> keys, Random random) {
    return switch (random.nextInt(6)) {
      case 0 -> each(keys, tx::get);
      case 1 -> tx.getAll(keys);
      case 2 -> tx.reverseScan(range, KEYS);
      case 3 -> oneByOne(range, rest -> tx.scan(rest, 1));
      default -> tx.scan(range, KEYS);
    };
  }

  private static List<KeyValue> read(
      Transaction tx, ReplicatedKv store, KeyRange range, List<byte[]> keys, Random random) {
    KvListing<KeyValue> listing =
        random.nextBoolean() ? store.entries(range) : store.entries(range).reverse();
    return switch (random.nextInt(8)) {
      case 0 -> each(keys, store::get);
      case 1 -> store.getAll(keys);
      case 2 -> store.reverseScan(range, KEYS);
      case 3 -> oneByOne(range, rest -> store.scan(rest, 1));
      case 4 -> walk(CallCursor.of(store.openCursor(range)));
      case 5 -> listing.stream().toList();
      case 6 -> AnyCall.pagesOf(listing, () -> 2);
      default -> AnyCall.pagesOf(listing.in(tx), () -> 2);
    };
  }

  private static List<KeyValue> each(List<byte[]> keys, Function<byte[], byte @Nullable []> get) {
    return keys.stream()
        .flatMap(key -> Stream.ofNullable(get.apply(key)).map(value -> new KeyValue(key, value)))
        .toList();
  }

  private static List<KeyValue> oneByOne(KeyRange range, Function<KeyRange, List<KeyValue>> scan) {
    List<KeyValue> found = new ArrayList<>();
    for (List<KeyValue> next = scan.apply(range); !next.isEmpty(); ) {
      found.addAll(next);
      next = scan.apply(KeyRange.of(KeyRange.only(next.get(0).key()).end(), range.end()));
    }
    return found;
  }

  private static List<KeyValue> walk(MvccCursor cursor) {
    List<KeyValue> found = new ArrayList<>();
    try (cursor) {
      while (cursor.next()) {
        found.add(cursor.entry());
      }
    }
    return found;
  }

  private static byte[] key(int number) {
    return Latin.bytes("skew/" + (char) ('a' + number));
  }
}
