// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.steps;

import io.kvorum.testkit.powerloss.LiveRecord;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Runs cases side by side in a recorded process. Its arguments are a folder and the number of cases
 * at once. The folder holds {@code root} and {@code log} of the record, and the file {@code cases}.
 * For each case it prints a line of {@code @}, the verdict, the case and details, between tabs.
 */
final class TrialsChild {

  /** How a case has ended. */
  enum Verdict {
    PASSED,
    /** The procedure took another way, without the step. All else was judged. */
    MISSED,
    FAILED
  }

  private static final int TRIES_TO_REACH_THE_STEP = 3;
  private static final AtomicInteger TRIALS = new AtomicInteger();

  private TrialsChild() {}

  public static void main(String[] arguments) throws IOException, InterruptedException {
    Path folder = Path.of(arguments[0]);
    LiveRecord record = new LiveRecord(folder.resolve("root").toRealPath(), folder.resolve("log"));
    ExecutorService threads = Executors.newFixedThreadPool(Integer.parseInt(arguments[1]));
    // The first nodes of a JVM are too slow for several at once.
    try (Trial warmUp =
        new Trial(Case.withoutFault(Procedure.JOIN, false), record, folder.resolve("t"))) {
      var _ = warmUp.run();
    }
    for (String line : Files.readAllLines(folder.resolve("cases"))) {
      threads.execute(() -> run(Case.parse(line), record, folder));
    }
    threads.shutdown();
    Runtime.getRuntime().halt(threads.awaitTermination(1, TimeUnit.HOURS) ? 0 : 1);
  }

  private static void run(Case plan, LiveRecord record, Path folder) {
    for (int tries = 1; tries <= TRIES_TO_REACH_THE_STEP; tries++) {
      try (Trial trial = new Trial(plan, record, folder.resolve("t" + TRIALS.incrementAndGet()))) {
        List<String> steps = trial.run();
        if (trial.hasStruck() || plan.fault() == Case.Fault.NONE) {
          print(Verdict.PASSED, plan, String.join("\t", steps));
          return;
        }
      } catch (IOException | RuntimeException | AssertionError e) {
        e.printStackTrace();
        print(Verdict.FAILED, plan, e.toString().replace('\n', ' '));
        return;
      }
    }
    print(Verdict.MISSED, plan, "");
  }

  private static void print(Verdict verdict, Case plan, String details) {
    System.out.println(String.join("\t", "@", verdict.name(), plan.toString(), details));
  }
}
