// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.contract;

import static io.kvorum.testkit.contract.Expect.bytes;
import static io.kvorum.testkit.contract.Expect.equal;
import static io.kvorum.testkit.contract.Expect.refused;
import static io.kvorum.testkit.contract.Expect.that;
import static io.kvorum.testkit.contract.Expect.until;

import io.kvorum.api.Codec;
import io.kvorum.api.CodecException;
import io.kvorum.api.Commit;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KvMap;
import io.kvorum.api.KvMirror;
import io.kvorum.api.LargeValueException;
import io.kvorum.api.Mutation;
import io.kvorum.api.OverloadedException;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.internal.time.Timestamps;
import java.io.ByteArrayInputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** The promises about mirrors. */
final class MirrorPromises {

  private static final Duration PATIENCE = Duration.ofSeconds(60);
  private static final Duration SHORT = Duration.ofMillis(300);
  private static final int LARGE = 2 << 20;

  private MirrorPromises() {}

  static List<KvPromise> all() {
    return List.of(
        new KvPromise("a mirror is complete and follows", MirrorPromises::follows),
        new KvPromise("a mirror tells every change once", MirrorPromises::tells),
        new KvPromise("a mirror compares arrays by their content", MirrorPromises::arrays),
        new KvPromise("a mirror lets values expire", MirrorPromises::expires),
        new KvPromise("a mirror says how old it is", MirrorPromises::age),
        new KvPromise("a mirror names what it cannot show", MirrorPromises::strangers),
        new KvPromise("a mirror has a limit", MirrorPromises::limit),
        new KvPromise("a mirror at its limit follows replacements", MirrorPromises::replacements));
  }

  private static KvMap<String, Long> map(ReplicatedKv kv, String prefix) {
    return kv.map(prefix, Codec.utf8(), Codec.int64());
  }

  private static void follows(List<ReplicatedKv> replicas, String prefix) {
    KvMap<String, Long> writer = map(replicas.get(0), prefix);
    for (ReplicatedKv kv : replicas) {
      Commit commit = writer.putAll(Map.of("a", 1L, "b", 2L, "c", 3L));
      try (KvMirror<String, Long> mirror = map(kv, prefix).mirror(100, PATIENCE)) {
        that(mirror.timestamp() >= commit.timestamp(), "complete");
        equal(1L, mirror.get("a"), "a value");
        equal(null, mirror.get("d"), "no value");
        equal(3, mirror.size(), "size");
        commit = writer.put("d", 4L);
        commit = writer.remove("a");
        mirror.await(commit.timestamp(), PATIENCE);
        equal(4L, mirror.get("d"), "an entry that came");
        equal(false, mirror.containsKey("a"), "an entry that went");
        equal(
            List.of(Map.entry("b", 2L), Map.entry("c", 3L)),
            mirror.stream("a", "d").toList(),
            "a part, in order");
        mirror.moveTo(map(replicas.get(0), prefix));
        commit = writer.clear();
        mirror.await(commit.timestamp(), PATIENCE);
        equal(0, mirror.size(), "after a prefix was deleted");
        equal(List.of(), mirror.stream().toList(), "nothing is left");
        refused(
            InvalidArgumentException.class,
            "another map",
            () -> mirror.moveTo(map(kv, "beside " + prefix)));
      }
    }
  }

  private static void tells(List<ReplicatedKv> replicas, String prefix) {
    KvMap<String, Long> writer = map(replicas.get(0), prefix);
    for (ReplicatedKv kv : replicas) {
      Commit last = writer.put("k", -1L);
      try (KvMirror<String, Long> mirror = map(kv, prefix).mirror(100, PATIENCE)) {
        List<String> told = Collections.synchronizedList(new ArrayList<>());
        mirror.onChange((key, before, now) -> told.add(key + " " + before + " " + now));
        List<String> written = new ArrayList<>();
        for (long i = 0; i < 50; i++) {
          last = writer.put("k", i);
          written.add("k " + (i - 1) + " " + i);
        }
        last = writer.put("k", 49L); // no change
        last = writer.remove("k");
        written.add("k 49 null");
        mirror.await(last.timestamp(), PATIENCE);
        equal(written, List.copyOf(told), "each change once, in order");
      }
    }
  }

  /** A value with an array in it. */
  record Image(String name, byte[] pixels) {}

  private static void arrays(List<ReplicatedKv> replicas, String prefix) {
    ReplicatedKv kv = replicas.get(0);
    tellsOnce(kv.map(prefix + "a/", Codec.utf8(), Codec.bytes()), bytes("1"), bytes("1"));
    tellsOnce(
        kv.map(prefix + "b/", Codec.utf8(), Codec.ofRecord(Image.class)),
        new Image("dot", bytes("1")),
        new Image("dot", bytes("1")));
  }

  private static <V> void tellsOnce(KvMap<String, V> map, V value, V same) {
    try (KvMirror<String, V> mirror = map.mirror(100, PATIENCE)) {
      List<String> told = Collections.synchronizedList(new ArrayList<>());
      mirror.onChange((key, before, now) -> told.add(key));
      long first = map.put("k", value).timestamp();
      long second = map.put("k", same).timestamp();
      that(second > first, "commits rise");
      mirror.await(second, PATIENCE);
      equal(List.of("k"), List.copyOf(told), "told");
    }
  }

  private static void expires(List<ReplicatedKv> replicas, String prefix) {
    KvMap<String, Long> writer = map(replicas.get(0), prefix);
    for (ReplicatedKv kv : replicas) {
      Commit loaded = writer.put("loaded", 1L, Duration.ofSeconds(2));
      try (KvMirror<String, Long> mirror = map(kv, prefix).mirror(100, PATIENCE)) {
        List<String> told = Collections.synchronizedList(new ArrayList<>());
        mirror.onChange((key, before, now) -> told.add(key + " " + before + " " + now));
        writer.put("followed", 2L, SHORT);
        Commit brief = writer.put("renewed", 3L, SHORT);
        Commit renewed = writer.put("renewed", 3L);
        that(renewed.timestamp() > brief.timestamp(), "commits rise");
        mirror.await(renewed.timestamp(), PATIENCE);
        until("what was loaded", () -> !mirror.containsKey("loaded"));
        until("what came later", () -> !mirror.containsKey("followed"));
        equal(3L, mirror.get("renewed"), "it has no expiry any more");
        until(
            "it was there to the end of its life", // the entry goes first
            () -> mirror.timestamp() >= loaded.timestamp() + (2_000L << Timestamps.LOGICAL_BITS));
        until("the listener", () -> told.contains("loaded 1 null"));
        until("the listener", () -> told.contains("followed 2 null"));
      }
    }
  }

  private static void age(List<ReplicatedKv> replicas, String prefix) {
    for (ReplicatedKv kv : replicas) {
      try (KvMirror<String, Long> mirror = map(kv, prefix).mirror(100, PATIENCE)) {
        Duration first = mirror.age();
        Commit outside = replicas.get(0).put(bytes(prefix.replace('/', '|')), bytes("v"));
        until("it is confirmed again", () -> mirror.timestamp() >= outside.timestamp());
        that(!first.isNegative(), "an age");
        refused(
            UnavailableException.class,
            "a commit that never comes",
            () -> mirror.await(Long.MAX_VALUE, Duration.ofMillis(20)));
        mirror.close();
        Duration closed = mirror.age();
        until("it gets older", () -> mirror.age().compareTo(closed) > 0);
      }
    }
  }

  private static void strangers(List<ReplicatedKv> replicas, String prefix) {
    ReplicatedKv writer = replicas.get(0);
    var _ = writer.put(bytes(prefix + "text"), bytes("three"));
    var _ = writer.putStream(bytes(prefix + "large"), new ByteArrayInputStream(new byte[LARGE]));
    var _ = map(writer, prefix).put("number", 1L);
    for (ReplicatedKv kv : replicas) {
      try (KvMirror<String, Long> mirror = map(kv, prefix).mirror(100, PATIENCE)) {
        refused(CodecException.class, "another codec's", () -> mirror.get("text"));
        refused(LargeValueException.class, "a large value", () -> mirror.get("large"));
        equal(1L, mirror.get("number"), "the others");
      }
    }
  }

  private static void limit(List<ReplicatedKv> replicas, String prefix) {
    KvMap<String, Long> map = map(replicas.get(0), prefix);
    Map<String, Long> entries = new TreeMap<>();
    for (long i = 0; i < 10; i++) {
      entries.put("k" + i, i);
    }
    var _ = map.putAll(entries);
    refused(OverloadedException.class, "too many", () -> map.mirror(9, PATIENCE).close());
    refused(InvalidArgumentException.class, "no limit", () -> map.mirror(0, PATIENCE).close());
    try (KvMirror<String, Long> mirror = map.mirror(10, PATIENCE)) {
      Commit more = map.put("more", 1L);
      refused(
          OverloadedException.class,
          "one more",
          () -> {
            mirror.await(more.timestamp(), PATIENCE);
            equal(0L, mirror.get("k0"), "");
          });
      var _ = map.remove("more");
      until("it fits again", () -> canRead(mirror));
      equal(entries, new TreeMap<>(map.getAll(entries.keySet())), "the map");
      equal(10, mirror.size(), "all of it");
    }
  }

  /** The new key comes first in its transaction, when the old key is still there. */
  private static void replacements(List<ReplicatedKv> replicas, String prefix) {
    KvMap<String, Long> map = map(replicas.get(0), prefix);
    var _ = map.putAll(Map.of("x", 1L, "y", 2L));
    try (KvMirror<String, Long> mirror = map.mirror(2, PATIENCE)) {
      for (String key : List.of("c", "b", "a")) {
        Commit replaced =
            replicas
                .get(0)
                .write(
                    List.of(
                        Mutation.put(bytes(prefix + key), Codec.int64().encode(3L)),
                        Mutation.delete(bytes(prefix + mirror.stream().toList().get(1).getKey()))));
        mirror.await(replaced.timestamp(), PATIENCE);
        equal(3L, mirror.get(key), "the new one");
        equal(2, mirror.size(), "without the old one");
      }
    }
  }

  private static boolean canRead(KvMirror<String, Long> mirror) {
    try {
      return mirror.size() == 10;
    } catch (OverloadedException e) {
      return false;
    }
  }
}
