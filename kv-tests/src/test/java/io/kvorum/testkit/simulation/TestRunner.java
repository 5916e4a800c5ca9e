// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectUniqueId;

import io.kvorum.testkit.simulation.kernel.Kernel;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.extension.AnnotatedElementContext;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.io.TempDirFactory;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.launcher.EngineFilter;
import org.junit.platform.launcher.Launcher;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.TestPlan;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

/**
 * The main class of the JVM that runs {@link Simulated} tests. Each line of its input has a seed
 * and the id of a test. It ends with its input, or with the first test that fails.
 */
public final class TestRunner {

  static final String PASSED = "has passed in the simulation";

  private static final int TIMELINE_LINES = 300;

  private TestRunner() {}

  public static void main(String[] arguments) throws IOException {
    Launcher launcher = LauncherFactory.create();
    BufferedReader orders = new BufferedReader(new InputStreamReader(System.in, UTF_8));
    String order = orders.readLine();
    while (order != null && passes(launcher, order.split(" ", 2))) {
      order = orders.readLine();
    }
    System.out.flush();
    Runtime.getRuntime().halt(0);
  }

  private static boolean passes(Launcher launcher, String[] seedAndId) {
    TestPlan plan =
        launcher.discover(
            LauncherDiscoveryRequestBuilder.request()
                .selectors(selectUniqueId(seedAndId[1]))
                .filters(EngineFilter.includeEngines("junit-jupiter"))
                .configurationParameter("junit.jupiter.execution.parallel.enabled", "false")
                .configurationParameter("junit.jupiter.execution.timeout.mode", "disabled")
                .configurationParameter("junit.jupiter.extensions.autodetection.enabled", "true")
                .configurationParameter(
                    "junit.jupiter.tempdir.factory.default", SeedFolders.class.getName())
                .build());
    Verdict verdict = new Verdict();
    Kernel.Result result =
        Kernel.run(
            Long.parseLong(seedAndId[0]),
            kernel -> {
              TestWorld.begin(kernel);
              launcher.execute(plan, verdict);
              if (verdict.passed == 0) {
                kernel.fail(new AssertionError("no test has run"));
              }
            });
    Throwable failure = result.failure();
    if (failure == null) {
      System.out.printf(
          Locale.ROOT,
          "%n%s: %d tests, %d s, hash %016x%n",
          PASSED,
          verdict.passed,
          result.counts().get("simulated seconds"),
          result.hash());
      return true;
    }
    failure.printStackTrace(System.out);
    List<String> timeline = result.timeline();
    timeline
        .subList(Math.max(0, timeline.size() - TIMELINE_LINES), timeline.size())
        .forEach(System.out::println);
    return false;
  }

  private static final class Verdict implements TestExecutionListener {
    int passed;

    @Override
    public void executionFinished(TestIdentifier test, TestExecutionResult result) {
      if (result.getStatus() == TestExecutionResult.Status.FAILED) {
        Kernel.current()
            .fail(new AssertionError(test.getDisplayName(), result.getThrowable().orElse(null)));
      } else if (test.isTest() && result.getStatus() == TestExecutionResult.Status.SUCCESSFUL) {
        passed++;
      }
    }
  }

  /** The temporary folders of a test, with names that the seed decides. */
  static final class SeedFolders implements TempDirFactory {

    @Override
    public Path createTempDirectory(AnnotatedElementContext element, ExtensionContext test)
        throws IOException {
      return Files.createDirectory(
          Kernel.current().folder().resolve("test-" + TestWorld.nextNumber()));
    }
  }
}
