// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.driver;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.ToDoubleFunction;

/**
 * A round whose callers are dealt out to the replicas, beginning with the first.
 *
 * @param parts of each replica that has got callers
 */
public record SharedRound(List<RoundResult> parts) {

  /** Runs rounds at one replica. */
  @FunctionalInterface
  public interface Replica {
    /** See {@link LoadDriver#round}. */
    RoundResult round(LoadCase load, double seconds) throws InterruptedException;
  }

  /**
   * Runs the parts at the same time.
   *
   * @throws LoadFailedException if one of them fails
   */
  public static SharedRound run(List<Replica> replicas, LoadCase load, double seconds)
      throws InterruptedException {
    int most = load.hasRate() ? Math.min(load.perSecond(), load.inFlight()) : load.inFlight();
    int count = Math.min(replicas.size(), most);
    List<Callable<RoundResult>> rounds = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      Replica replica = replicas.get(i);
      LoadCase part =
          new LoadCase(
              load.workload(), share(load.inFlight(), i, count), share(load.perSecond(), i, count));
      rounds.add(() -> replica.round(part, seconds));
    }
    ExecutorService threads = Executors.newFixedThreadPool(count);
    try {
      List<RoundResult> parts = new ArrayList<>();
      for (Future<RoundResult> part : threads.invokeAll(rounds)) {
        parts.add(part.get());
      }
      return new SharedRound(parts);
    } catch (ExecutionException e) {
      throw new LoadFailedException(load + ": " + e.getCause(), e);
    } finally {
      threads.shutdownNow();
    }
  }

  private static int share(int all, int part, int parts) {
    return all / parts + (part < all % parts ? 1 : 0);
  }

  /** All parts together. Each percentile is that of the replica at which it is highest. */
  public RoundResult sum() {
    return new RoundResult(
        parts.stream().mapToLong(RoundResult::operations).sum(),
        parts.stream().mapToDouble(RoundResult::perSecond).sum(),
        parts.stream().mapToLong(RoundResult::errors).sum(),
        parts.stream()
            .map(RoundResult::firstError)
            .filter(Objects::nonNull)
            .findFirst()
            .orElse(null),
        parts.stream().mapToLong(RoundResult::unsent).sum(),
        highest(parts.stream().map(RoundResult::latency).toList()),
        highest(parts.stream().map(RoundResult::sinceSent).toList()));
  }

  private static Latency highest(List<Latency> all) {
    return new Latency(
        highest(all, Latency::p50),
        highest(all, Latency::p90),
        highest(all, Latency::p99),
        highest(all, Latency::p999),
        highest(all, Latency::max));
  }

  private static double highest(List<Latency> all, ToDoubleFunction<Latency> percentile) {
    return all.stream().mapToDouble(percentile).max().orElseThrow();
  }
}
