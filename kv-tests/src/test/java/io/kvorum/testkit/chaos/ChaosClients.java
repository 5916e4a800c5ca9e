// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.chaos;

import io.kvorum.testkit.history.RecordingKv;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;

/** The clients and judges of a chaos run that the simulation uses too. */
public final class ChaosClients {

  private ChaosClients() {}

  /** Each run makes one call of a {@link RandomClient}. */
  public static Runnable random(RecordingKv kv, String prefix, Random random, AtomicLong values) {
    return new RandomClient(kv, prefix, random, values)::call;
  }

  /** Takes the token and the count of each acknowledged write of a {@link GuardedCounter}. */
  public static BiConsumer<Long, Long> guardedCounter(String lock) {
    return new GuardedCounter(lock)::acknowledged;
  }
}
