// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.contract;

import static io.kvorum.testkit.contract.Expect.bytes;
import static io.kvorum.testkit.contract.Expect.equal;
import static io.kvorum.testkit.contract.Expect.refused;
import static io.kvorum.testkit.contract.Expect.that;

import io.kvorum.api.Commit;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.Mutation;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** The promises about watches. */
final class WatchPromises {

  private WatchPromises() {}

  static List<KvPromise> all() {
    return List.of(
        new KvPromise("a watch shows history, then news, on every replica", WatchPromises::order),
        new KvPromise("a watch shows its range only, whole commits of it", WatchPromises::range),
        new KvPromise("a watch goes on at any replica after its last event", WatchPromises::resume),
        new KvPromise("a watch shows no more than was asked for", WatchPromises::demand),
        new KvPromise("a watch of a quiet range tells its progress", WatchPromises::progress),
        new KvPromise("bad arguments of a watch are refused", WatchPromises::invalid));
  }

  /* Another group could still commit at the same timestamp, until it has been read there. */
  private static long begin(ReplicatedKv kv, String prefix) {
    long start = kv.put(bytes(prefix), bytes("begin")).timestamp();
    var _ = kv.scan(KeyRange.prefix(bytes(prefix)), 1_000, ReadOptions.at(start));
    return start;
  }

  private static void order(List<ReplicatedKv> replicas, String prefix) {
    long start = begin(replicas.get(0), prefix);
    Written written = new Written();
    for (int i = 0; i < 5; i++) {
      written.put(replicas.get(i % replicas.size()), prefix + "k" + i, "old");
    }
    List<EventQueue> watches = new ArrayList<>();
    try {
      for (ReplicatedKv kv : replicas) {
        watches.add(EventQueue.of(kv, KeyRange.prefix(bytes(prefix)), start, Long.MAX_VALUE));
      }
      for (int i = 0; i < 5; i++) {
        written.put(replicas.get(i % replicas.size()), prefix + "k" + i, "new");
      }
      for (EventQueue watch : watches) {
        equal(written.events(), watch.takeSorted(written.events().size()), "what was committed");
      }
    } finally {
      watches.forEach(EventQueue::close);
    }
  }

  /**
   * Puts, and the events that a watch owes for them. Commits of different groups come in the order
   * of their timestamps, and are one event if those are equal.
   */
  private static final class Written {
    private final Map<Long, Map<String, String>> byTimestamp = new TreeMap<>();

    void put(ReplicatedKv kv, String key, String value) {
      long timestamp = kv.put(bytes(key), bytes(value)).timestamp();
      byTimestamp.computeIfAbsent(timestamp, first -> new TreeMap<>()).put(key, value);
    }

    List<String> events() {
      List<String> events = new ArrayList<>();
      byTimestamp.forEach((timestamp, puts) -> {
        StringBuilder event = new StringBuilder().append(timestamp);
        puts.forEach((key, value) -> event.append(' ').append(key).append('=').append(value));
        events.add(event.toString());
      });
      return events;
    }
  }

  private static void range(List<ReplicatedKv> replicas, String prefix) {
    ReplicatedKv kv = replicas.get(0);
    long start = begin(kv, prefix);
    Commit both =
        kv.write(
            List.of(
                Mutation.put(bytes(prefix + "a"), bytes("1")),
                Mutation.put(bytes(prefix + "k1"), bytes("2")),
                Mutation.delete(bytes(prefix + "k2")),
                Mutation.put(bytes(prefix + "k1"), bytes("3"))));
    Commit outside = kv.put(bytes(prefix + "l"), bytes("4"));
    Commit prefixDelete = kv.deletePrefix(bytes(prefix));
    String _ =
        kv.transact(tx -> {
          tx.put(bytes(prefix + "k3"), bytes("5"));
          return "";
        });
    Commit put = kv.put(bytes(prefix + "k4"), bytes("6"));
    that(outside.timestamp() > both.timestamp(), "commits rise");
    for (ReplicatedKv watcher : replicas) {
      try (EventQueue watch =
          EventQueue.of(watcher, KeyRange.prefix(bytes(prefix + "k")), start, Long.MAX_VALUE)) {
        List<String> events = watch.take(4);
        equal(both.timestamp() + " -" + prefix + "k2 " + prefix + "k1=3", events.get(0), "a write");
        equal(prefixDelete.timestamp() + " -" + prefix + "*", events.get(1), "a prefix delete");
        that(events.get(2).endsWith(" " + prefix + "k3=5"), "a transaction: " + events.get(2));
        equal(put.timestamp() + " " + prefix + "k4=6", events.get(3), "a put");
      }
    }
  }

  private static void resume(List<ReplicatedKv> replicas, String prefix) {
    long last = begin(replicas.get(0), prefix);
    Written puts = new Written();
    for (int i = 0; i < 30; i++) {
      puts.put(replicas.get(0), prefix + "k" + i % 3, "v" + i);
    }
    List<String> written = puts.events();
    List<String> found = new ArrayList<>();
    for (int i = 0; found.size() < written.size(); i++) {
      ReplicatedKv kv = replicas.get(i % replicas.size());
      try (EventQueue watch = EventQueue.of(kv, KeyRange.prefix(bytes(prefix)), last, 3)) {
        found.addAll(watch.takeSorted(Math.min(3, written.size() - found.size())));
        last = watch.lastTs();
      }
    }
    equal(written, found, "each once");
  }

  private static void demand(List<ReplicatedKv> replicas, String prefix) {
    for (ReplicatedKv kv : replicas) {
      long start = begin(kv, prefix);
      try (EventQueue watch = EventQueue.of(kv, KeyRange.prefix(bytes(prefix)), start, 2);
          EventQueue all =
              EventQueue.of(kv, KeyRange.prefix(bytes(prefix)), start, Long.MAX_VALUE)) {
        Written puts = new Written();
        for (int i = 0; i < 10; i++) {
          puts.put(kv, prefix + "k", "v" + i);
        }
        List<String> written = puts.events();
        equal(written, all.take(10), "all");
        equal(written.subList(0, 2), watch.take(2), "as many as were asked for");
        that(watch.isEmpty(), "more events arrived than were requested");
        watch.request(8);
        equal(written.subList(2, 10), watch.take(8), "the rest");
      }
    }
  }

  private static void progress(List<ReplicatedKv> replicas, String prefix) {
    long start = begin(replicas.get(0), prefix);
    for (ReplicatedKv kv : replicas) {
      KeyRange quiet = KeyRange.prefix(bytes(prefix + "quiet"));
      try (EventQueue watch =
          EventQueue.of(kv.watch(quiet, start, ReplicatedKv.SHORTEST_PROGRESS), start, 1)) {
        long outside = kv.put(bytes(prefix + "busy"), bytes("v")).timestamp();
        while (watch.lastTs() < outside) {
          String event = watch.take(1).get(0);
          equal("" + watch.lastTs(), event, "an event without changes");
          watch.request(1);
        }
      }
    }
  }

  private static void invalid(List<ReplicatedKv> replicas, String prefix) {
    for (ReplicatedKv kv : replicas) {
      refused(
          InvalidArgumentException.class,
          "a negative timestamp",
          () -> kv.watch(KeyRange.prefix(bytes(prefix)), -1));
      for (Duration every : List.of(Duration.ofMillis(99), Duration.ofDays(2))) {
        refused(
            InvalidArgumentException.class,
            "progress every " + every,
            () -> kv.watch(KeyRange.all(), 0, every));
      }
    }
  }
}
