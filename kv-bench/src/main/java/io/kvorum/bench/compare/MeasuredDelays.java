// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.compare;

import io.kvorum.bench.delay.Delays;
import io.kvorum.bench.delay.Held;
import io.kvorum.bench.driver.Median;
import io.kvorum.bench.peer.Probed;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * The delays that a system really had.
 *
 * @param asked for this system: a single replica has no network
 * @param probed by each replica, before the rounds
 * @param packets between its replicas in the measured rounds
 * @param fsyncs of all its replicas in the measured rounds
 */
record MeasuredDelays(Delays asked, List<Probed> probed, Held packets, Held fsyncs) {

  /** A delay that is longer by this factor gets a note. */
  private static final double TOLERATED = 1.25;

  /**
   * Why the system has escaped a delay, so that its figures would be unfair; empty if it has not.
   * Call this after replicated, durable writes.
   */
  Optional<String> escape() {
    if (probed.stream().anyMatch(each -> each.roundTripMillis() < asked.roundTripMillis())) {
      return Optional.of("a round trip was faster than its delay");
    }
    if (probed.stream().anyMatch(each -> each.fsyncMillis() < asked.fsyncMillis())) {
      return Optional.of("an fsync was faster than its delay");
    }
    if (asked.roundTripMillis() > 0 && packets.count() == 0) {
      return Optional.of("it wrote the keys without a packet on the delayed network");
    }
    if (asked.fsyncMillis() > 0 && fsyncs.count() == 0) {
      return Optional.of("it wrote the keys without an fsync that could be delayed");
    }
    return Optional.empty();
  }

  /** Whether a busy machine has made a delay much longer than requested. */
  boolean overshot() {
    return 2 * packets.meanMillis() > TOLERATED * asked.roundTripMillis()
        || fsyncs.meanMillis() > TOLERATED * asked.fsyncMillis();
  }

  /** In one line. */
  @Override
  public String toString() {
    StringBuilder line = new StringBuilder("without load ");
    if (probed.size() > 1) {
      double[] trips = probed.stream().mapToDouble(Probed::roundTripMillis).toArray();
      line.append(String.format(Locale.ROOT, "a round trip took %.2f ms, ", Median.of(trips)));
    }
    double[] syncs = probed.stream().mapToDouble(Probed::fsyncMillis).toArray();
    line.append(String.format(Locale.ROOT, "an fsync took %.2f ms", Median.of(syncs)));
    if (asked.roundTripMillis() > 0) {
      line.append(held(packets, "packets"));
    }
    if (asked.fsyncMillis() > 0) {
      line.append(held(fsyncs, "fsyncs"));
    }
    return line.toString();
  }

  private static String held(Held held, String what) {
    return String.format(
        Locale.ROOT,
        "; %,d %s were held for %.2f ms on average",
        held.count(),
        what,
        held.meanMillis());
  }
}
