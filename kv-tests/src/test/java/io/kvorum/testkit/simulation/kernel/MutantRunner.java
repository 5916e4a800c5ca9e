// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation.kernel;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.lang.reflect.Method;
import java.util.List;

/**
 * The main class of a {@link MutantJvm}. It runs a seed for each line of its input.
 *
 * <pre>
 * input:  SEED (watch | plant) MUTANT...
 * output: site EXECUTIONS DIFFERENCES HASH      for each mutant
 *         failure TEXT                          if the seed has failed
 *         end (fit | spent)                     whether this JVM can run a further seed
 * </pre>
 */
public final class MutantRunner {

  static final String SITE = "site ";
  static final String FAILURE = "failure ";
  static final String FIT = "end fit";
  static final String SPENT = "end spent";

  private MutantRunner() {}

  /** The argument is the scenario's class. */
  public static void main(String[] arguments) throws IOException, ReflectiveOperationException {
    Method scenario = SeedRunner.scenario(arguments[0]);
    BufferedReader input = new BufferedReader(new InputStreamReader(System.in, UTF_8));
    for (String line = input.readLine(); line != null; line = input.readLine()) {
      List<String> words = List.of(line.split(" ", -1));
      List<Mutation.Site> sites =
          Mutation.use(
              words.stream().skip(2).map(Mutant::parse).toList(), words.get(1).equals("plant"));
      Throwable failure = SeedRunner.run(scenario, Long.parseLong(words.get(0))).failure();
      for (Mutation.Site site : sites) {
        System.out.println(SITE + site.executions + " " + site.differences + " " + site.hash);
      }
      if (failure != null) {
        System.out.println(FAILURE + failure.toString().replaceAll("\\s+", " "));
      }
      System.out.println(failure == null || isFit() ? FIT : SPENT);
    }
    Runtime.getRuntime().halt(0);
  }

  /* The threads of a failed seed stay, and so does all that they refer to. */
  private static boolean isFit() {
    Runtime jvm = Runtime.getRuntime();
    jvm.gc();
    return !Watchdog.hasLostThread() && jvm.totalMemory() - jvm.freeMemory() < jvm.maxMemory() / 4;
  }
}
