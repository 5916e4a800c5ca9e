// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.contract;

import static io.kvorum.testkit.contract.Expect.bytes;
import static io.kvorum.testkit.contract.Expect.equal;
import static io.kvorum.testkit.contract.Expect.refused;
import static io.kvorum.testkit.contract.Expect.text;
import static io.kvorum.testkit.contract.Expect.that;

import io.kvorum.api.Codec;
import io.kvorum.api.Commit;
import io.kvorum.api.Counter;
import io.kvorum.api.Guard;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KvMap;
import io.kvorum.api.LargeValueException;
import io.kvorum.api.Mutation;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Sequence;
import io.kvorum.api.Update;
import io.kvorum.api.UpdateResult;
import io.kvorum.api.internal.call.Blocking;
import io.kvorum.api.internal.time.Timestamps;
import java.io.ByteArrayInputStream;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The promises about updates, counters and sequences. */
final class UpdatePromises {

  private static final Duration HOUR = Duration.ofHours(1);
  private static final Duration DAY = Duration.ofDays(1);

  private UpdatePromises() {}

  static List<KvPromise> all() {
    return List.of(
        new KvPromise("an update changes a number and returns it", UpdatePromises::numbers),
        new KvPromise("an update with a condition tells what it found", UpdatePromises::conditions),
        new KvPromise("a write with updates is applied whole or not at all", UpdatePromises::whole),
        new KvPromise("a transaction applies updates", UpdatePromises::transactions),
        new KvPromise("a guard holds for updates", UpdatePromises::guards),
        new KvPromise("an expiry can be read, kept and extended", UpdatePromises::expiries),
        new KvPromise("a map compares values, not only bytes", UpdatePromises::equalValues),
        new KvPromise("a sequence hands out each number once", UpdatePromises::sequences));
  }

  private static ReplicatedKv last(List<ReplicatedKv> replicas) {
    return replicas.get(replicas.size() - 1);
  }

  private static void numbers(List<ReplicatedKv> replicas, String prefix) {
    ReplicatedKv kv = last(replicas);
    byte[] key = bytes(prefix + "n");
    long before = kv.put(bytes(prefix + "no number"), bytes("text")).timestamp();
    UpdateResult first = kv.update(Update.add(key, 5));
    equal(List.of(5L), first.numbers(), "added to nothing");
    try (EventQueue events = EventQueue.of(kv, KeyRange.only(key), before, 1)) {
      equal(
          List.of(
              first.commit().orElseThrow().timestamp()
                  + " "
                  + prefix
                  + "n="
                  + text(Codec.int64().encode(5L))),
          events.take(1),
          "a watch sees a put");
    }
    equal(
        List.of(3L),
        Blocking.join(kv.updateAsync(Update.add(key, -2))).numbers(),
        "asynchronously");
    equal(List.of(9L), kv.update(Update.max(key, 9)).numbers(), "a higher maximum");
    UpdateResult same = kv.update(Update.min(key, 10));
    equal(List.of(9L), same.numbers(), "a higher minimum");
    that(same.isApplied() && same.commit().isEmpty(), "nothing to write: " + same);
    refused(
        InvalidArgumentException.class,
        "overflow",
        () -> kv.update(Update.add(key, Long.MAX_VALUE)));
    refused(
        InvalidArgumentException.class,
        "no number",
        () -> kv.counter(prefix + "no number").increment());
    for (ReplicatedKv replica : replicas) {
      equal(9L, replica.counter(prefix + "n").get(), "as a counter");
      equal(9L, replica.map(prefix, Codec.utf8(), Codec.int64()).get("n"), "in a map");
    }
    var _ = kv.counter(prefix + "n").reset();
    equal(0L, kv.counter(prefix + "n").get(), "after a reset");
  }

  private static void conditions(List<ReplicatedKv> replicas, String prefix) {
    ReplicatedKv kv = last(replicas);
    byte[] key = bytes(prefix + "k");
    for (String value : List.of("", "short", "long".repeat(1_000))) {
      unmet(null, kv.update(Update.compareAndSet(key, bytes(value), bytes("x"))));
      that(kv.update(Update.putIfAbsent(key, bytes(value))).isApplied(), "it was absent");
      unmet(value, kv.update(Update.putIfAbsent(key, bytes("x"))));
      unmet(value, Blocking.join(kv.updateAsync(Update.compareAndDelete(key, bytes("x")))));
      that(kv.update(Update.compareAndSet(key, bytes(value), bytes("x"))).isApplied(), "equal");
      Expect.value("x", replicas.get(0), prefix + "k");
      that(kv.update(Update.compareAndDelete(key, bytes("x"))).isApplied(), "deleted");
    }
    var _ = kv.putStream(key, new ByteArrayInputStream(new byte[2 << 20]));
    refused(LargeValueException.class, "large", () -> kv.update(Update.putIfAbsent(key, key)));
  }

  private static void unmet(@Nullable String found, UpdateResult result) {
    that(!result.isApplied() && result.commit().isEmpty(), "not applied: " + result);
    equal(found, text(result.found()), "found");
  }

  private static void whole(List<ReplicatedKv> replicas, String prefix) {
    ReplicatedKv kv = last(replicas);
    byte[] count = bytes(prefix + "count");
    List<Mutation> put = List.of(Mutation.put(bytes(prefix + "a"), bytes("1")));
    List<Update> updates =
        List.of(
            Update.add(count, 1),
            Update.putIfAbsent(bytes(prefix + "z"), count),
            Update.add(count, 1));
    UpdateResult applied = kv.write(put, updates);
    equal(List.of(1L, 2L), applied.numbers(), "in their order");
    that(applied.commit().isPresent(), "a commit");
    List<Mutation> delete = List.of(Mutation.delete(bytes(prefix + "a")));
    equal(1, Blocking.join(kv.writeAsync(delete, updates)).unmetIndex(), "the second time");
    refused(
        InvalidArgumentException.class,
        "overflow",
        () -> kv.write(delete, List.of(Update.add(count, Long.MAX_VALUE))));
    refused(
        InvalidArgumentException.class,
        "a key twice",
        () -> kv.write(List.of(Mutation.delete(count)), List.of(Update.add(count, 1))));
    refused(InvalidArgumentException.class, "no update", () -> kv.write(delete, List.of()));
    Expect.value("1", kv, prefix + "a");
    equal(2L, kv.counter(prefix + "count").get(), "the count");
    List<Update> many = Collections.nCopies(2_000, Update.add(count, 1));
    equal(2_002L, kv.write(List.of(), many).numbers().get(1_999), "the last of many");
  }

  private static void transactions(List<ReplicatedKv> replicas, String prefix) {
    ReplicatedKv kv = last(replicas);
    Counter a = kv.counter(prefix + "a");
    Counter z = kv.counter(prefix + "z");
    KvMap<String, Long> map = kv.map(prefix, Codec.utf8(), Codec.int64());
    var _ = a.add(10);
    kv.transact(tx -> {
      a.add(tx, 1);
      a.add(tx, 2);
      z.add(tx, 3);
      return null;
    });
    equal(List.of(13L, 3L), List.of(a.get(), z.get()), "without a read");
    kv.transact(tx -> {
      a.add(tx, 1);
      equal(14L, map.in(tx).get("a"), "a read sees the update");
      a.add(tx, 1);
      z.add(tx, 1);
      equal(
          List.of(Map.entry("a", 15L), Map.entry("z", 4L)),
          map.in(tx).entries(null, null, 9),
          "a scan");
      equal(false, tx.update(Update.putIfAbsent(bytes(prefix + "z"), bytes(""))), "it is there");
      kv.counter(prefix + "m").add(tx, 1);
      map.in(tx).put("m", 7L);
      return null;
    });
    refused(
        InvalidArgumentException.class,
        "overflow",
        () ->
            kv.transact(tx -> {
              map.in(tx).remove("a");
              z.add(tx, Long.MAX_VALUE);
              return null;
            }));
    equal(Map.of("a", 15L, "m", 7L, "z", 4L), map.asMap(), "at the end");
  }

  private static void guards(List<ReplicatedKv> replicas, String prefix) {
    ReplicatedKv kv = last(replicas);
    byte[] closed = bytes(prefix + "closed");
    Guard isOpen =
        tx -> {
          if (tx.get(closed) != null) {
            throw new IllegalStateException("closed");
          }
        };
    Counter counter = kv.guardedBy(isOpen).counter(prefix + "n");
    equal(1L, counter.increment(), "while the guard stands");
    var _ = kv.put(closed, closed);
    refused(IllegalStateException.class, "alone", counter::increment);
    refused(
        IllegalStateException.class,
        "in a transaction",
        () ->
            kv.transact(tx -> {
              counter.add(tx, 1);
              return null;
            }));
    equal(1L, counter.get(), "at the end");
  }

  private static void expiries(List<ReplicatedKv> replicas, String prefix) {
    ReplicatedKv kv = last(replicas);
    KvMap<String, Long> map = kv.map(prefix, Codec.utf8(), Codec.int64());
    Counter counter = kv.counter(prefix + "k").withWindow(DAY);
    equal(false, map.expireAfter("k", HOUR), "no value");
    equal(Optional.empty(), map.expiryOf("k"), "no value");
    Commit put = map.put("k", 1L, HOUR);
    Instant end = Instant.ofEpochMilli(put.timestamp() >>> Timestamps.LOGICAL_BITS).plus(HOUR);
    List<Runnable> keeping =
        List.of(
            () -> map.merge("k", 1L, Long::sum),
            () -> map.compute("k", (key, value) -> 3L),
            () -> map.replace("k", 3L, 4L),
            () -> kv.transact(tx -> map.in(tx).replace("k", 4L, 5L)),
            () -> map.asMap().replace("k", 6L),
            counter::increment);
    for (int i = 0; i < keeping.size(); i++) {
      keeping.get(i).run();
      equal(i + 2L, map.get("k"), "step " + i);
      equal(Optional.of(end), replicas.get(0).expiryOf(bytes(prefix + "k")), "after step " + i);
    }
    long inTransaction = kv.transact(tx -> tx.expireAt(bytes(prefix + "k")));
    equal(end.toEpochMilli(), inTransaction >>> Timestamps.LOGICAL_BITS, "in a transaction");
    List<Consumer<Duration>> setting =
        List.of(
            life -> map.expireAfter("k", life),
            life -> kv.transact(tx -> map.in(tx).expireAfter("k", life)),
            life -> map.replace("k", 7L, 8L, life),
            life -> map.merge("k", 1L, Long::sum, life),
            life -> map.compute("k", (key, value) -> value, life));
    for (int i = 0; i < setting.size(); i++) {
      setting.get(i).accept(DAY.multipliedBy(i + 1));
      equal((long) i, Duration.between(end, map.expiryOf("k").orElseThrow()).toDays(), "days more");
    }
    var _ = map.put("k", 1L);
    equal(2L, counter.increment(), "a number without a window");
    equal(Optional.empty(), map.expiryOf("k"), "put makes it permanent");
    var _ = counter.reset();
    equal(1L, counter.increment(), "a new window");
    that(map.expiryOf("k").isPresent(), "the window ends");
  }

  private static void equalValues(List<ReplicatedKv> replicas, String prefix) {
    ReplicatedKv kv = last(replicas);
    KvMap<String, Long> map =
        kv.map(prefix, Codec.utf8(), Codec.utf8().as(Long::valueOf, String::valueOf));
    for (String key : List.of("a", "b", "c")) {
      var _ = kv.put(bytes(prefix + key), bytes("007"));
    }
    equal(true, map.replace("a", 7L, 8L), "replaced");
    equal(true, Blocking.join(map.replaceAsync("b", 7L, 9L)), "replaced asynchronously");
    equal(true, map.remove("c", 7L), "removed");
    Commit nothing = map.putAll(Map.of());
    equal(8L, map.get("a", ReadOptions.at(nothing.timestamp())), "at the commit of no entries");
    equal(Map.of("a", 8L, "b", 9L), map.asMap(), "at the end");
  }

  private static void sequences(List<ReplicatedKv> replicas, String prefix) {
    Sequence one = replicas.get(0).sequence(prefix + "n", 3);
    Sequence other = last(replicas).sequence(prefix + "n", 1);
    equal(
        List.of(1L, 4L, 2L, 3L, 5L, 8L),
        List.of(one.next(), other.next(), one.next(), one.next(), one.next(), other.next()),
        "from two blocks");
    refused(InvalidArgumentException.class, "no block", () -> last(replicas).sequence(prefix, 0));
  }
}
