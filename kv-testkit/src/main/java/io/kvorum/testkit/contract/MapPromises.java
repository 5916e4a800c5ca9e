// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.contract;

import static io.kvorum.testkit.contract.Expect.bytes;
import static io.kvorum.testkit.contract.Expect.equal;
import static io.kvorum.testkit.contract.Expect.refused;
import static io.kvorum.testkit.contract.Expect.that;

import io.kvorum.api.Codec;
import io.kvorum.api.CodecException;
import io.kvorum.api.Commit;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KvMap;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.internal.call.Blocking;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/** The promises about typed maps. */
final class MapPromises {

  private static final int MANY = 2_500; // more than two pages of a stream

  private MapPromises() {}

  static List<KvPromise> all() {
    return List.of(
        new KvPromise("a map shows on all replicas what one has put", MapPromises::puts),
        new KvPromise("a map decides and writes in one step", MapPromises::decisions),
        new KvPromise("no step of a counter is lost", MapPromises::counter),
        new KvPromise("a map streams its entries in the order of their keys", MapPromises::order),
        new KvPromise("maps change together in a transaction", MapPromises::together),
        new KvPromise("what a map cannot decode is named", MapPromises::strangers));
  }

  private static KvMap<String, Long> map(ReplicatedKv kv, String prefix) {
    return kv.map(prefix, Codec.utf8(), Codec.int64());
  }

  private static void puts(List<ReplicatedKv> replicas, String prefix) {
    KvMap<String, Long> writer = map(replicas.get(0), prefix + "a/");
    Commit one = writer.put("one", 1L);
    Commit both = writer.putAll(Map.of("two", 2L, "three", 3L));
    Commit other = map(replicas.get(0), prefix + "b/").put("one", 9L);
    that(other.timestamp() > both.timestamp(), "commits rise");
    for (ReplicatedKv kv : replicas) {
      KvMap<String, Long> map = map(kv, prefix + "a/");
      equal(1L, map.get("one"), "a value");
      equal(null, map.get("two", ReadOptions.at(one.timestamp())), "before it was put");
      equal(null, map.get("none"), "no value");
      equal(1L, Blocking.join(map.getAsync("one")), "asynchronously");
      equal(true, map.containsKey("one"), "a key that is there");
      equal(false, map.containsKey("none"), "a key that is not there");
      equal(
          List.of(Map.entry("two", 2L), Map.entry("one", 1L)),
          List.copyOf(map.getAll(List.of("two", "none", "one")).entrySet()),
          "several keys");
      equal(3L, map.size(), "without the other map");
      equal(1L, map.entries().from("p").to("two").count(), "from p up to two");
    }
    var _ = writer.remove("one");
    equal(null, writer.get("one"), "removed");
    var _ = writer.clear();
    equal(0L, writer.size(), "cleared");
    equal(9L, map(replicas.get(0), prefix + "b/").get("one"), "the other map");
  }

  private static void decisions(List<ReplicatedKv> replicas, String prefix) {
    for (ReplicatedKv kv : replicas) {
      KvMap<String, Long> map = map(kv, prefix);
      equal(null, map.putIfAbsent("k", 1L), "nothing was there");
      equal(1L, map.putIfAbsent("k", 2L), "something was there");
      equal(false, map.replace("k", 2L, 3L), "another value than expected");
      equal(true, map.replace("k", 1L, 3L), "the expected value");
      equal(false, map.remove("k", 1L), "another value is not removed");
      equal(6L, map.compute("k", (key, value) -> value == null ? null : 2 * value), "computed");
      equal(7L, map.merge("k", 1L, Long::sum), "merged");
      equal(null, map.merge("k", 1L, (a, b) -> null), "merged to nothing");
      equal(5L, map.merge("k", 5L, Long::sum), "merged with nothing");
      equal(true, map.remove("k", 5L), "the expected value is removed");
      equal(null, map.get("k"), "at the end");
      equal(null, Blocking.join(map.putIfAbsentAsync("k", 1L)), "put asynchronously");
      equal(true, Blocking.join(map.replaceAsync("k", 1L, 2L)), "replaced asynchronously");
      equal(
          4L, Blocking.join(map.computeAsync("k", (key, value) -> 4L)), "computed asynchronously");
      var _ = Blocking.join(map.removeAsync("k"));
    }
  }

  private static void counter(List<ReplicatedKv> replicas, String prefix) {
    List<CompletableFuture<Long>> steps = new ArrayList<>();
    for (int i = 0; i < 30; i++) {
      steps.add(map(replicas.get(i % replicas.size()), prefix).mergeAsync("count", 1L, Long::sum));
    }
    long highest = steps.stream().mapToLong(Blocking::join).max().orElse(0);
    equal(30L, highest, "the highest step");
    equal(30L, map(replicas.get(0), prefix).get("count"), "the count");
  }

  private static void order(List<ReplicatedKv> replicas, String prefix) {
    Map<Long, String> entries = new TreeMap<>();
    for (long i = 0; i < MANY; i++) {
      entries.put(i - MANY / 2, "v" + i);
    }
    KvMap<Long, String> writer = replicas.get(0).map(prefix, Codec.int64(), Codec.utf8());
    var _ = writer.putAll(entries);
    for (ReplicatedKv kv : replicas) {
      KvMap<Long, String> map = kv.map(prefix, Codec.int64(), Codec.utf8());
      equal(List.copyOf(entries.entrySet()), map.stream().toList(), "all");
      equal(List.of(-2L, -1L, 0L), map.keys().from(-2L).to(1L).stream().toList(), "a part");
      equal(
          List.of(0L, -1L, -2L),
          map.keys().to(1L).reverse().stream().limit(3).toList(),
          "downwards");
      long fromOneState =
          map.stream()
              .peek(entry -> delete(writer, entry.getKey()))
              .filter(entry -> entry.getKey() < 3)
              .count();
      equal(MANY / 2 + 3L, fromOneState, "while others change it");
      var _ = writer.putAll(entries);
    }
  }

  private static void delete(KvMap<Long, String> map, long key) {
    if (key == 1) {
      var _ = map.clear();
    }
  }

  private static void together(List<ReplicatedKv> replicas, String prefix) {
    for (ReplicatedKv kv : replicas) {
      KvMap<String, Long> a = map(kv, prefix + "a/");
      KvMap<String, Long> b = map(kv, prefix + "b/");
      var _ = a.put("k", 10L);
      long moved =
          kv.transact(tx -> {
            long amount = a.in(tx).getOrDefault("k", 0L);
            a.in(tx).remove("k");
            b.in(tx).put("k", amount);
            equal(List.of(Map.entry("k", amount)), b.in(tx).entries(null, null, 5), "own");
            equal(false, a.in(tx).containsKey("k"), "removed in the transaction");
            return amount;
          });
      equal(10L, moved, "moved");
      equal(null, a.get("k"), "gone here");
      equal(10L, b.get("k"), "there instead");
    }
  }

  private static void strangers(List<ReplicatedKv> replicas, String prefix) {
    ReplicatedKv kv = replicas.get(0);
    var _ = kv.put(bytes(prefix + "k"), bytes("three"));
    try {
      Long found = map(kv, prefix).get("k");
      throw new AssertionError("expected a decoding failure, but got " + found);
    } catch (CodecException e) {
      equal(prefix + "k", Expect.text(e.key()), "the key");
      that(String.valueOf(e.getMessage()).contains(prefix + "k"), "the message: " + e.getMessage());
    }
    refused(InvalidArgumentException.class, "no prefix", () -> map(kv, "").size());
  }
}
