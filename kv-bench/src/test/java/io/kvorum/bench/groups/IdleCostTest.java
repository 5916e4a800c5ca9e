// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.groups;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.bench.groups.IdleCost.Replica;
import io.kvorum.bench.peer.Usage;
import java.util.List;
import org.junit.jupiter.api.Test;

final class IdleCostTest {

  @Test
  void aFurtherGroupIsTheDifferenceBetweenTwoClusters() {
    List<Usage> before = List.of(usage(5_000_000, 999), usage(7_000_000, 999));
    Replica one = Replica.between(before, List.of(usage(5_100_000, 39), usage(7_300_000, 41)), 10);
    Replica many = Replica.between(before, List.of(usage(6_000_000, 80), usage(9_000_000, 80)), 10);

    assertThat(new IdleCost("a.jar", 11, one, many))
        .hasToString(
            "an idle replica of a.jar: 40.0 Java threads (55.0 in the process) and 2.0 % of a core;"
                + " each further group: 4.0 threads (4.0); 11 idle groups: 15.0 % of a core");
  }

  private static Usage usage(long micros, int threads) {
    return new Usage(micros, 0, 0, null, threads, threads + 15, 0);
  }
}
