// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.chaos;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.api.Mutation;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.internal.time.Timestamps;
import io.kvorum.testkit.history.BasicKv;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;

/**
 * Writes values that expire. Each value must exist until its expiry, and be gone soon after. The
 * group's time follows the clock of this machine, on which all replicas run.
 */
final class Expiring implements Client {

  private static final long MIN_MILLIS = 2_000;
  private static final int MORE_MILLIS = 6_000;

  /* How far the group's time may be from the clock, and how late it may be after a fail-over. */
  private static final long EARLY_MILLIS = 1_200;
  private static final long LATE_MILLIS = 15_000;

  /** A value whose write was acknowledged. */
  private record Value(byte[] key, long endMillis) {}

  private final String prefix;
  private final Replicas replicas;
  private final Random random;
  private final List<Value> written = new ArrayList<>();

  /*
   * When a read first found a value after its expiry. Without a leader the group's time stands
   * still.
   */
  private final Map<Value, Long> overdue = new HashMap<>();

  private int count;

  Expiring(String prefix, Replicas replicas, Random random) {
    this.prefix = prefix;
    this.replicas = replicas;
    this.random = random;
  }

  @Override
  public boolean call() {
    if (!written.isEmpty() && random.nextInt(3) != 0) {
      check(written.get(random.nextInt(written.size())), replicas.kv());
      return false;
    }
    byte[] key = (prefix + count++).getBytes(UTF_8);
    long end = System.currentTimeMillis() + MIN_MILLIS + random.nextInt(MORE_MILLIS);
    var _ = replicas.kv().write(List.of(Mutation.put(key, key, end << Timestamps.LOGICAL_BITS)));
    written.add(new Value(key, end));
    return true;
  }

  private void check(Value value, BasicKv kv) {
    long asked = System.currentTimeMillis();
    boolean found = kv.get(value.key(), ReadOptions.linearizable()) != null;
    long answered = System.currentTimeMillis();
    if (found
        ? asked > value.endMillis()
            && asked > overdue.computeIfAbsent(value, first -> answered) + LATE_MILLIS
        : answered < value.endMillis() - EARLY_MILLIS) {
      throw new AssertionError(
          new String(value.key(), UTF_8)
              + (found ? " was still present " : " was already gone ")
              + Math.abs(answered - value.endMillis())
              + (found ? " ms after its expiry time" : " ms before its expiry time"));
    }
  }
}
