// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.compare;

import io.kvorum.bench.driver.Median;
import java.util.DoubleSummaryStatistics;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.DoubleStream;

/** The median of some rounds, and their range. */
public record Spread(double median, double lowest, double highest) {

  /** Summarises one or more rounds. */
  public static Spread of(double... rounds) {
    DoubleSummaryStatistics all = DoubleStream.of(rounds).summaryStatistics();
    return new Spread(Median.of(rounds), all.getMin(), all.getMax());
  }

  /** Such as {@code 0.82 (0.71-1.04)}. */
  @Override
  public String toString() {
    return text(median) + " (" + text(lowest) + "-" + text(highest) + ")";
  }

  /** One of the figures, with as many decimals as the median deserves. */
  private String text(double figure) {
    String format = median < 0.1 ? "%.3f" : median < 2 ? "%.2f" : median < 10 ? "%.1f" : "%,.0f";
    return String.format(Locale.ROOT, format, figure);
  }

  /** The words for a ratio whose range includes 1, as it is printed; empty if it has a winner. */
  Optional<String> tie() {
    if (lowest >= 1.005 || highest < 0.995) {
      return Optional.empty();
    }
    return Optional.of(median >= 0.8 && median <= 1.25 ? "about equal" : "inconclusive");
  }

  /** As {@link #toString}, and says so if the rounds show no winner. */
  String asRatio() {
    return tie().map(words -> words + ": ").orElse("") + this;
  }
}
