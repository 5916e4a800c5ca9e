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

/**
 * A round whose callers are distributed over the replicas, beginning with the first.
 *
 * @param parts of each replica that has got callers
 */
public record SharedRound(List<RoundPart> parts) {

  /** Runs rounds at one replica. */
  @FunctionalInterface
  public interface Replica {
    /** See {@link LoadDriver#part}. */
    RoundPart part(LoadCase load, double seconds, double lagSeconds) throws InterruptedException;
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
    List<Callable<RoundPart>> rounds = new ArrayList<>();
    int callers = 0;
    for (int i = 0; i < count; i++) {
      Replica replica = replicas.get(i);
      LoadCase part =
          new LoadCase(
              load.workload(),
              share(load.inFlight(), i, count),
              share(load.perSecond(), i, count),
              callers);
      callers += part.inFlight();
      // At a rate the replicas take turns. Requests in bursts would favour systems that batch.
      double lag = load.hasRate() ? (double) i / load.perSecond() : 0;
      rounds.add(() -> replica.part(part, seconds, lag));
    }
    ExecutorService threads = Executors.newFixedThreadPool(count);
    try {
      List<RoundPart> parts = new ArrayList<>();
      for (Future<RoundPart> part : threads.invokeAll(rounds)) {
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

  /** All parts together. The percentiles are those of all requests, whichever replica had them. */
  public RoundResult sum() {
    List<RoundResult> results = parts.stream().map(RoundPart::result).toList();
    return new RoundResult(
        results.stream().mapToLong(RoundResult::operations).sum(),
        results.stream().mapToDouble(RoundResult::perSecond).sum(),
        results.stream().mapToLong(RoundResult::errors).sum(),
        results.stream()
            .map(RoundResult::firstError)
            .filter(Objects::nonNull)
            .findFirst()
            .orElse(null),
        results.stream().mapToLong(RoundResult::unsent).sum(),
        RoundPart.merge(parts.stream().map(RoundPart::sinceDue).toList()),
        RoundPart.merge(parts.stream().map(RoundPart::sinceSent).toList()));
  }
}
