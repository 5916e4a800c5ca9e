// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.chaos;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.api.KeyValue;
import io.kvorum.api.ReadOptions;
import io.kvorum.testkit.history.BasicKv;
import io.kvorum.testkit.history.Effect;
import io.kvorum.testkit.history.History;
import io.kvorum.testkit.history.WatchRun;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/** The values of the newest rounds' keys at each timestamp, according to the checked histories. */
final class Past {

  private static final int MAX_ROUNDS = 50;
  private static final int MAX_KEYS = 100;

  /* A watch that passed the check reports each commit of its round but the first. */
  private final Deque<WatchRun> rounds = new ArrayDeque<>();

  void add(History history) {
    rounds.add(history.watches().get(0));
    if (rounds.size() > MAX_ROUNDS) {
      rounds.remove();
    }
  }

  /** The timestamps of all commits, rising. */
  List<Long> commits() {
    return rounds.stream()
        .flatMap(round -> round.events().stream())
        .map(WatchRun.Event::commitTs)
        .toList();
  }

  /**
   * Compares a store with the history.
   *
   * @param what a description of the store, for the message
   * @param timestamp the timestamp whose state the store must show
   */
  void check(String what, BasicKv kv, long timestamp) {
    for (WatchRun round : rounds) {
      String prefix = Objects.requireNonNull(round.start());
      Map<String, String> found = new TreeMap<>();
      for (KeyValue entry :
          kv.scan(RandomClient.range(prefix), MAX_KEYS, ReadOptions.linearizable())) {
        found.put(new String(entry.key(), UTF_8), new String(entry.value(), UTF_8));
      }
      Map<String, String> expected = state(round, timestamp);
      if (!found.equals(expected)) {
        throw new AssertionError(
            what + " holds " + found + ", but the recorded history says " + expected);
      }
    }
    Transfers.check(kv);
  }

  private static Map<String, String> state(WatchRun round, long timestamp) {
    Map<String, String> state = new TreeMap<>();
    if (round.afterTs() <= timestamp) {
      state.put(round.start() + Round.FIRST, "");
    }
    round.events().stream()
        .filter(event -> event.commitTs() <= timestamp)
        .flatMap(event -> event.effects().stream())
        .forEachOrdered(effect -> {
          state.keySet().removeIf(effect::touches);
          if (effect instanceof Effect.Put put) {
            state.put(put.key(), put.value());
          }
        });
    return state;
  }
}
