// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.driver;

import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.HistogramIterationValue;

/**
 * One replica's part of a {@link SharedRound}. It carries whole histograms, because percentiles
 * cannot be added up. A histogram is a row of pairs: nanoseconds, and how many requests took them.
 *
 * @param sinceDue the histogram behind {@link RoundResult#latency}
 * @param sinceSent the histogram behind {@link RoundResult#sinceSent}
 */
public record RoundPart(RoundResult result, long[] sinceDue, long[] sinceSent) {

  /** How many requests have succeeded, also after the end of the round. */
  public long succeeded() {
    return IntStream.range(0, sinceSent.length / 2)
        .mapToLong(pair -> sinceSent[2 * pair + 1])
        .sum();
  }

  /** The same latencies and errors, with the rate of other operations. */
  RoundPart withOperations(long count, double seconds) {
    RoundResult other =
        new RoundResult(
            count,
            count / seconds,
            result.errors(),
            result.firstError(),
            result.unsent(),
            result.latency(),
            result.sinceSent());
    return new RoundPart(other, sinceDue, sinceSent);
  }

  /* HdrHistogram's own encoding allocates a megabyte a round, which would count as the system's. */
  static long[] encode(Histogram histogram) {
    LongStream.Builder pairs = LongStream.builder();
    for (HistogramIterationValue each : histogram.recordedValues()) {
      pairs.add(each.getValueIteratedTo()).add(each.getCountAtValueIteratedTo());
    }
    return pairs.build().toArray();
  }

  /** The percentiles of the requests of all these histograms. */
  static Latency merge(List<long[]> histograms) {
    Histogram sum = new Histogram(Tally.DIGITS);
    for (long[] pairs : histograms) {
      for (int i = 0; i < pairs.length; i += 2) {
        sum.recordValueWithCount(pairs[i], pairs[i + 1]);
      }
    }
    return Latency.of(sum);
  }
}
