// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.tpcc;

import java.util.EnumMap;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;

/** Counts the transactions of one process. Thread-safe. */
public final class Ledger {

  private final Map<Kind, Counts.Count> kinds = new EnumMap<>(Kind.class); // guarded by this

  /**
   * Calls a transaction, counts its outcome, and passes on its result or exception.
   *
   * @param transaction calls its argument at the start of each run
   */
  public <T> T count(Kind kind, Function<Runnable, T> transaction) {
    AtomicLong runs = new AtomicLong();
    try {
      T result = transaction.apply(runs::incrementAndGet);
      add(kind, new Counts.Count(runs.get(), 1, 0, 0));
      return result;
    } catch (UnknownItemException e) {
      add(kind, new Counts.Count(runs.get(), 0, 1, 0));
      throw e;
    } catch (RuntimeException e) {
      add(kind, new Counts.Count(runs.get(), 0, 0, 1));
      throw e;
    }
  }

  private synchronized void add(Kind kind, Counts.Count count) {
    kinds.merge(kind, count, Counts.Count::plus);
  }

  public synchronized Counts counts() {
    return new Counts(Map.copyOf(kinds));
  }
}
