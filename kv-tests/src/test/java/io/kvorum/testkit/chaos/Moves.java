// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.chaos;

import java.util.Collection;
import java.util.List;
import java.util.NavigableMap;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Moves some keys to some group, one time after the other, and counts. Nobody else may move any.
 */
final class Moves implements Client {

  private static final int MAX_KEYS = 3;

  private final Replicas replicas;
  private final List<String> keys;
  private final Random random;
  private final AtomicInteger moved = new AtomicInteger();
  private final AtomicInteger merged = new AtomicInteger();
  private final AtomicInteger spread = new AtomicInteger();
  private volatile NavigableMap<String, String> holders =
      new TreeMap<>(); // by the start of their range

  /**
   * @param keys rising
   */
  Moves(Replicas replicas, List<String> keys, Random random) {
    this.replicas = replicas;
    this.keys = keys;
    this.random = random;
  }

  /** Takes note of who holds what before the first move, in the words of {@link GroupsReplica}. */
  void begin(String words) {
    holders = holders(words);
  }

  @Override
  public boolean call() {
    String group = GroupsReplica.GROUPS.get(random.nextInt(GroupsReplica.GROUPS.size()));
    int first = random.nextInt(keys.size() - 1);
    int end = Math.min(first + 1 + random.nextInt(MAX_KEYS), keys.size() - 1);
    String range = keys.get(first) + " " + keys.get(end);
    NavigableMap<String, String> now = holders(replicas.ask("MOVE", group + " " + range));
    if (!now.equals(holders)) {
      var _ = moved.incrementAndGet();
    }
    if (now.size() < holders.size()) {
      var _ = merged.incrementAndGet();
    }
    holders = now;
    return false;
  }

  private static NavigableMap<String, String> holders(String words) {
    NavigableMap<String, String> holders = new TreeMap<>();
    for (String part : words.split(" ", -1)) {
      String[] ends = part.split("=", 2);
      holders.put(ends[0], ends[1]);
    }
    return holders;
  }

  /** Notes that a transaction has written these keys. */
  void committed(Collection<String> written) {
    NavigableMap<String, String> now = holders;
    if (written.stream().map(key -> now.floorEntry(key).getValue()).distinct().count() > 1) {
      var _ = spread.incrementAndGet();
    }
  }

  /** How often keys came to another group. */
  int moved() {
    return moved.get();
  }

  /** How often there were fewer ranges afterwards. */
  int merged() {
    return merged.get();
  }

  /** How many transactions were committed in several groups, as far as this client knew. */
  int spread() {
    return spread.get();
  }
}
