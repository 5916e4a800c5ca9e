// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation;

import io.kvorum.testkit.simulation.kernel.SimulationJvm;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;

/** The command behind {@code .ci/simulate}. */
public final class Simulate {

  private static final String USAGE =
      """
      usage: .ci/simulate FIRST COUNT [OPTION]...
        --timeline        print the timeline of passing seeds, too
        --log LEVEL       put the product's log into the timeline from this level; WARN at first
        --failures N      go on until N seeds have failed; 1 at first
        --plant NAME      plant a fault in the product
        --workload NAME   run this workload alone and densely in each seed
        --scenario CLASS  run another scenario
        --jdk FOLDER      run on another JDK
        -D..., -X...      an option of the JVM\
      """;

  private Simulate() {}

  public static void main(String[] arguments) {
    try {
      System.exit(run(new ArrayDeque<>(List.of(arguments))));
    } catch (IllegalArgumentException | ClassNotFoundException e) {
      System.err.println(e + "\n" + USAGE);
      System.exit(2);
    }
  }

  private static int run(Deque<String> words) throws ClassNotFoundException {
    long first = Long.parseLong(take(words));
    long count = Long.parseLong(take(words));
    if (count < 1) {
      throw new IllegalArgumentException("COUNT must be at least 1");
    }
    SimulationJvm jvm = SimulationJvm.of(Scenario.class);
    while (!words.isEmpty()) {
      String word = take(words);
      switch (word) {
        case "--timeline" -> jvm.option("-Dkvorum.simulation.timeline=true");
        case "--log" -> jvm.option("-Dkvorum.simulation.log=" + take(words));
        case "--failures" ->
            jvm.option(
                "-Dkvorum.simulation.failures=" + Math.max(1, Integer.parseInt(take(words))));
        case "--workload" -> jvm.option("-Dkvorum.simulation.workload=" + take(words));
        case "--plant" -> jvm.plant(take(words));
        case "--scenario" -> jvm.scenario(scenario(take(words)));
        case "--jdk" -> jvm.javaHome(Path.of(take(words)));
        default -> jvm.option(jvmOption(word));
      }
    }
    return jvm.run(first, count, System.out::println);
  }

  static String jvmOption(String word) {
    if (!word.startsWith("-D") && !word.startsWith("-X")) {
      throw new IllegalArgumentException("unknown option " + word);
    }
    return word;
  }

  /** A class of this package needs only its simple name. */
  static Class<?> scenario(String name) throws ClassNotFoundException {
    String whole = name.contains(".") ? name : Simulate.class.getPackageName() + "." + name;
    return Class.forName(whole, false, Simulate.class.getClassLoader());
  }

  static String take(Deque<String> words) {
    if (words.isEmpty()) {
      throw new IllegalArgumentException("an argument is missing");
    }
    return words.remove();
  }
}
