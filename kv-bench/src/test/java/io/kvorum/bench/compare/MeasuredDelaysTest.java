// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.compare;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.bench.delay.Delays;
import io.kvorum.bench.delay.Held;
import io.kvorum.bench.peer.Probed;
import java.util.List;
import org.junit.jupiter.api.Test;

final class MeasuredDelaysTest {

  private static final Probed SLOW = new Probed(2.1, 2.3);
  private static final Held PACKETS = new Held(1_000, 1_050_000_000);
  private static final Held FSYNCS = new Held(10, 21_000_000);

  private static MeasuredDelays standard(Probed last, Held packets, Held fsyncs) {
    return new MeasuredDelays(Delays.STANDARD, List.of(SLOW, SLOW, last), packets, fsyncs);
  }

  @Test
  void delaysAsAskedForPassAndAreTold() {
    MeasuredDelays delays = standard(SLOW, PACKETS, FSYNCS);

    assertThat(delays.escape()).isEmpty();
    assertThat(delays.overshot()).isFalse();
    assertThat(delays)
        .hasToString(
            "without load a round trip took 2.10 ms, an fsync took 2.30 ms; 1,000 packets were held"
                + " for 1.05 ms on average; 10 fsyncs were held for 2.10 ms on average");
  }

  @Test
  void oneReplicaThatIsTooFastIsFound() {
    assertThat(standard(new Probed(1.9, 2.3), PACKETS, FSYNCS).escape())
        .contains("a round trip was faster than its delay");
    assertThat(standard(new Probed(2.1, 1.9), PACKETS, FSYNCS).escape())
        .contains("an fsync was faster than its delay");
  }

  @Test
  void aSystemThatGoesAroundTheDelaysIsFoundThoughItsProbesAreSlow() {
    assertThat(standard(SLOW, Held.NOTHING, FSYNCS).escape().orElseThrow())
        .contains("without a packet");
    assertThat(standard(SLOW, PACKETS, Held.NOTHING).escape().orElseThrow())
        .contains("without an fsync");
  }

  @Test
  void delaysThatGrowUnderLoadAreFound() {
    assertThat(standard(SLOW, new Held(10, 13_000_000), FSYNCS).overshot()).isTrue();
    assertThat(standard(SLOW, PACKETS, new Held(10, 26_000_000)).overshot()).isTrue();
  }

  @Test
  void aLoneReplicaWithoutDelaysTellsItsDisk() {
    MeasuredDelays delays =
        new MeasuredDelays(Delays.NONE, List.of(SLOW), Held.NOTHING, Held.NOTHING);

    assertThat(delays.escape()).isEmpty();
    assertThat(delays.overshot()).isFalse();
    assertThat(delays).hasToString("without load an fsync took 2.30 ms");
  }
}
