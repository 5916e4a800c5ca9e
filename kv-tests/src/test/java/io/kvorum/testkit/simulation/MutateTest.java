// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.specimen.mutated.Tank;
import io.kvorum.testkit.simulation.kernel.Kernel;
import io.kvorum.testkit.simulation.kernel.SimulationJvm;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
final class MutateTest {

  private final StringBuilder output = new StringBuilder();

  /** Seed 2 fails by itself. Only seed 3 looks at the level. */
  static final class Filling {
    static void run(Kernel kernel) {
      Tank tank = new Tank();
      if (kernel.seed() == 2 || (tank.fill(3) != 3 && kernel.seed() == 3)) {
        throw new AssertionError("the level is wrong");
      }
      assertThat(tank.mark()).isTrue();
    }
  }

  @Test
  void eachMutantIsFoundOrPrintedWithItsReach() throws ClassNotFoundException {
    int exitCode =
        mutate("1 99 --in specimen.mutated --seeds 3 -Xmx200m --scenario MutateTest$Filling");

    assertThat(exitCode).isOne();
    assertThat(output.toString())
        .contains("drawn: 10 of 10 mutants", "seed 2 FAILS without a mutant", "7 of 10 mutants")
        .doesNotContain("by seed 2", "not repeated")
        .containsPattern("found mutated.Tank:19:negate:1 by seed .: .*too few")
        .contains("found mutated.Tank:22:negate:1 by seed 3: java.lang.AssertionError: the level")
        .contains("found mutated.Tank:22:bound:1 by seed 3")
        .contains("found mutated.Tank:23:drop-add:1 by seed 3")
        .containsPattern("found mutated.Tank:22:one:1 by seed .: it exhausts the memory")
        .containsPattern("found mutated.Tank:32:drop-set:1 by seed .: it does not end")
        .contains("Tank:19:bound:1, executed by 2 of 2 seeds, never with another outcome")
        .contains("Tank:38:drop-remove:1, executed by no seed")
        .contains(
            "Tank:25:drop-notifyAll:1, executed by 2 of 2 seeds, with another outcome in [1, 3]")
        .containsSubsequence("specimen/mutated/Tank.java:19\n", "if (count < 0) {");
  }

  @Test
  void aMutantRunsAloneAsAPlant() {
    SimulationJvm.Run run =
        SimulationJvm.of(Filling.class).plant("mutant Tank:22:bound:1").run(3, 1);
    SimulationJvm.Run unknown =
        SimulationJvm.of(Filling.class).plant("mutant Tank:22:bound:2").run(3, 1);

    assertThat(run.output()).contains("the level is wrong");
    assertThat(unknown.output()).contains("the product has no mutant mutated.Tank:22:bound:2");
  }

  @Test
  void aSeedDecidesTheMutants() throws ClassNotFoundException {
    assertThat(list(1)).contains("drawn: 5 of").isEqualTo(list(1)).isNotEqualTo(list(2));
    assertThatThrownBy(() -> mutate("1 5 --in nowhere")).hasMessageContaining("no package nowhere");
  }

  private String list(long seed) throws ClassNotFoundException {
    output.setLength(0);
    assertThat(mutate(seed + " 5 --list")).isZero();
    return output.toString();
  }

  private int mutate(String arguments) throws ClassNotFoundException {
    return Mutate.run(List.of(arguments.split(" ", -1)), line -> output.append(line).append('\n'));
  }
}
