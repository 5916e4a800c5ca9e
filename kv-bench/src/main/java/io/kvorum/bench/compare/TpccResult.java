// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.compare;

import io.kvorum.bench.driver.TpccDriver;
import io.kvorum.bench.tpcc.Counts;
import io.kvorum.bench.tpcc.Kind;
import io.kvorum.bench.tpcc.Scale;
import java.util.List;
import java.util.Locale;

/**
 * The load and the final check of one system's tables.
 *
 * @param counts of all rounds, the warm-up included
 * @param violations of the consistency conditions, or the reason why they could not be checked
 */
record TpccResult(Scale scale, TpccDriver.Loaded loaded, Counts counts, List<String> violations) {

  static final String DISCLAIMER =
      "The workload is derived from TPC-C. These figures are not TPC-C results, and cannot be"
          + " compared with published ones.";

  double rowsPerSecond() {
    return loaded.rows() / loaded.seconds();
  }

  @Override
  public String toString() {
    Counts.Count all = counts.of(Kind.values());
    return String.format(
        Locale.ROOT,
        "%s; loaded %,d rows at %,.0f a second; %,d commits and %,d failed calls; %s",
        scale,
        loaded.rows(),
        rowsPerSecond(),
        all.commits(),
        all.failures(),
        violations.isEmpty()
            ? "all consistency conditions hold"
            : "CHECK FAILED: " + String.join("; ", violations));
  }
}
