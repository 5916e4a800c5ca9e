// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.InvalidArgumentException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ChaosSetupTest {

  @TempDir Path folder;

  @Test
  void closeSeedsDrawAllCombinations() {
    assertThat(
            LongStream.range(0, 200).mapToObj(seed -> ChaosSetup.drawn(seed).toString()).distinct())
        .hasSize(Certificates.canBeMade() ? 32 : 16);
  }

  @Test
  void aChoiceLeavesTheRestAsItWasDrawn() {
    for (long seed = 0; seed < 8; seed++) {
      // javadoc: ChaosSetup
      ChaosSetup drawn = ChaosSetup.drawn(seed); // for Chaos.run
      ChaosSetup setup = drawn.withOrigin(ChaosSetup.Origin.RESTORED).withTls(false);
      // javadoc ends
      assertThat(setup.toString()).contains("restored", "plain text");
      assertThat(setup.isSharded()).isEqualTo(drawn.isSharded());
      assertThat(setup.hasSeedList()).isEqualTo(drawn.hasSeedList());
    }
  }

  @Test
  void noSeedDrawsPlacementOrItsFaults() {
    for (long seed = 0; seed < 8; seed++) {
      ChaosSetup drawn = ChaosSetup.drawn(seed);
      assertThat(drawn.withPlacement(true)).hasToString(drawn + ", placement");
      for (Fault fault : Set.of(Fault.NEW_POD, Fault.NEW_VOLUME, Fault.SCALE)) {
        assertThat(drawn.obstacle(fault)).isPresent();
        assertThat(drawn.withPlacement(true).obstacle(fault)).isEmpty();
      }
    }
  }

  @Test
  void aRunWithoutAPossibleFaultIsRefused() {
    ChaosOptions options =
        new ChaosOptions(folder, Duration.ofSeconds(1), 1, 1, Set.of(Fault.MOVE_KEYS));
    assertThatThrownBy(() -> Chaos.run(options, line -> {}))
        .isInstanceOf(InvalidArgumentException.class)
        .hasMessageContaining("several groups");
    assertThat(folder).isEmptyDirectory();
  }
}
