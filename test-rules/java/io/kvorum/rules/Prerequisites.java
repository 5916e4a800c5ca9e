// SPDX-License-Identifier: Apache-2.0
package io.kvorum.rules;

import net.jqwik.api.lifecycle.AroundPropertyHook;
import net.jqwik.api.lifecycle.PropagationMode;
import net.jqwik.api.lifecycle.PropertyExecutionResult;
import net.jqwik.api.lifecycle.PropertyExecutor;
import net.jqwik.api.lifecycle.PropertyLifecycleContext;
import org.junit.jupiter.api.extension.DynamicTestInvocationContext;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.InvocationInterceptor;
import org.junit.jupiter.api.extension.LifecycleMethodExecutionExceptionHandler;
import org.junit.jupiter.api.extension.TestExecutionExceptionHandler;
import org.opentest4j.TestAbortedException;

/** With {@code kvorum.prerequisites=required}, an assumption that does not hold fails its test. */
public final class Prerequisites
    implements TestExecutionExceptionHandler,
        LifecycleMethodExecutionExceptionHandler,
        InvocationInterceptor,
        AroundPropertyHook {

  /** Skips a test for a reason other than a missing prerequisite, so it is skipped in CI too. */
  public static final class KnownGap extends TestAbortedException {
    public KnownGap(String reason) {
      super(reason);
    }
  }

  @Override
  public void handleTestExecutionException(ExtensionContext context, Throwable thrown)
      throws Throwable {
    throw judged(thrown);
  }

  @Override
  public void handleBeforeAllMethodExecutionException(ExtensionContext context, Throwable thrown)
      throws Throwable {
    throw judged(thrown);
  }

  @Override
  public void handleBeforeEachMethodExecutionException(ExtensionContext context, Throwable thrown)
      throws Throwable {
    throw judged(thrown);
  }

  @Override
  public void interceptDynamicTest(
      Invocation<Void> test, DynamicTestInvocationContext dynamic, ExtensionContext context)
      throws Throwable {
    try {
      test.proceed();
    } catch (TestAbortedException e) {
      throw judged(e);
    }
  }

  @Override
  public PropertyExecutionResult aroundProperty(
      PropertyLifecycleContext context, PropertyExecutor property) throws Throwable {
    try {
      return property.execute();
    } catch (TestAbortedException e) {
      throw judged(e);
    }
  }

  @Override
  public int aroundPropertyProximity() {
    return -100; // outside of the @BeforeProperty methods
  }

  @Override
  public PropagationMode propagateTo() {
    return PropagationMode.ALL_DESCENDANTS;
  }

  private static Throwable judged(Throwable thrown) {
    return thrown instanceof TestAbortedException
            && !(thrown instanceof KnownGap)
            && System.getProperty("kvorum.prerequisites", "").equals("required")
        ? new AssertionError("a required prerequisite is missing: " + thrown.getMessage(), thrown)
        : thrown;
  }
}
