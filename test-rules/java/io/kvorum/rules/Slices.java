// SPDX-License-Identifier: Apache-2.0
package io.kvorum.rules;

import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.TestTemplate;
import org.junit.jupiter.api.extension.ConditionEvaluationResult;
import org.junit.jupiter.api.extension.ExecutionCondition;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.platform.commons.support.AnnotationSupport;

/**
 * Splits a class that is too long for one part of {@code .ci/long}. With {@code kvorum.slice=2/3},
 * a parameterized test runs its cases 2, 5, 8 and so on. Other tests run in the last slice.
 */
public final class Slices implements ExecutionCondition {

  private static final Pattern CASE = Pattern.compile("test-template-invocation:#(\\d+)");

  @Override
  public ConditionEvaluationResult evaluateExecutionCondition(ExtensionContext context) {
    String[] slice = System.getProperty("kvorum.slice", "1/1").split("/", -1);
    int count = Integer.parseInt(slice[1]);
    Matcher invocation = CASE.matcher(context.getUniqueId());
    int number = invocation.find() ? Integer.parseInt(invocation.group(1)) : 0;
    boolean isContainer =
        context.getTestMethod().isEmpty()
            || (number == 0
                && AnnotationSupport.isAnnotated(context.getTestMethod(), TestTemplate.class));
    return isContainer || number % count == Integer.parseInt(slice[0]) % count
        ? ConditionEvaluationResult.enabled("in this slice")
        : ConditionEvaluationResult.disabled("in another slice");
  }
}
