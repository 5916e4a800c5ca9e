// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.testkit.Seeds;
import io.kvorum.testkit.simulation.kernel.SimulationJvm;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.Writer;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Method;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.InvocationInterceptor;
import org.junit.jupiter.api.extension.ReflectiveInvocationContext;

/** Has a {@link TestRunner} run the {@link Simulated} tests, in place of this JVM. */
final class InSimulation implements InvocationInterceptor {

  static final String SWITCH = "kvorum.simulated";

  private static final boolean IS_ON = !"false".equals(System.getProperty(SWITCH));

  /** One child serves all tests of this JVM, and ends with it. Guarded by the class. */
  private static @Nullable Process child;

  private static long seed;

  private static boolean isSimulated(ExtensionContext test) {
    return IS_ON
        && Stream.<Optional<? extends AnnotatedElement>>of(
                test.getTestMethod(), test.getTestClass())
            .flatMap(Optional::stream)
            .map(element -> element.getAnnotation(Simulated.class))
            .filter(Objects::nonNull)
            .findFirst()
            .map(Simulated::value)
            .orElse(false);
  }

  @Override
  public void interceptBeforeAllMethod(
      Invocation<Void> call, ReflectiveInvocationContext<Method> method, ExtensionContext test)
      throws Throwable {
    unlessSimulated(call, test);
  }

  @Override
  public void interceptBeforeEachMethod(
      Invocation<Void> call, ReflectiveInvocationContext<Method> method, ExtensionContext test)
      throws Throwable {
    unlessSimulated(call, test);
  }

  @Override
  public void interceptAfterEachMethod(
      Invocation<Void> call, ReflectiveInvocationContext<Method> method, ExtensionContext test)
      throws Throwable {
    unlessSimulated(call, test);
  }

  @Override
  public void interceptAfterAllMethod(
      Invocation<Void> call, ReflectiveInvocationContext<Method> method, ExtensionContext test)
      throws Throwable {
    unlessSimulated(call, test);
  }

  @Override
  public void interceptTestMethod(
      Invocation<Void> call, ReflectiveInvocationContext<Method> method, ExtensionContext test)
      throws Throwable {
    unlessSimulated(call, test);
    if (isSimulated(test)) {
      simulate(test);
    }
  }

  @Override
  public void interceptTestTemplateMethod(
      Invocation<Void> call, ReflectiveInvocationContext<Method> method, ExtensionContext test)
      throws Throwable {
    interceptTestMethod(call, method, test);
  }

  /** All tests of a factory share one seed. */
  @Override
  @SuppressWarnings("unchecked") // JUnit takes a stream from any factory
  public <T> T interceptTestFactoryMethod(
      Invocation<T> call, ReflectiveInvocationContext<Method> method, ExtensionContext test)
      throws Throwable {
    if (!isSimulated(test)) {
      return call.proceed();
    }
    call.skip();
    return (T) Stream.of(DynamicTest.dynamicTest("in the simulation", () -> simulate(test)));
  }

  private static void unlessSimulated(Invocation<Void> call, ExtensionContext test)
      throws Throwable {
    if (isSimulated(test)) {
      call.skip();
    } else {
      call.proceed();
    }
  }

  private static synchronized void simulate(ExtensionContext test) throws IOException {
    Process runner = child == null ? start() : child;
    child = null; // a failed seed leaves threads behind
    Writer orders = runner.outputWriter(UTF_8);
    orders.write(seed + " " + test.getUniqueId() + "\n");
    orders.flush();
    BufferedReader output = runner.inputReader(UTF_8);
    StringBuilder text = new StringBuilder();
    for (String line = output.readLine(); line != null; line = output.readLine()) {
      if (line.startsWith(TestRunner.PASSED)) {
        System.out.println(test.getDisplayName() + " " + line);
        child = runner;
        return;
      }
      text.append('\n').append(line);
    }
    throw new AssertionError("failed in the simulation, with -Dkvorum.seed=" + seed + text);
  }

  private static Process start() throws IOException {
    seed = Seeds.of(Simulated.class);
    SimulationJvm jvm = SimulationJvm.of(TestRunner.class);
    for (String name : System.getProperties().stringPropertyNames()) {
      if (name.startsWith("kvorum.")) {
        jvm.option("-D" + name + "=" + System.getProperty(name));
      }
    }
    return jvm.option("-D" + SWITCH + "=false")
        .option("-Dkvorum.contract.leaseSeconds=1")
        .startMain();
  }
}
