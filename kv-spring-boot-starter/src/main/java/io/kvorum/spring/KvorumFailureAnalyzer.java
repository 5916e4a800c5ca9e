// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KvException;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanCreationException;
import org.springframework.boot.diagnostics.FailureAnalysis;
import org.springframework.boot.diagnostics.FailureAnalyzer;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;

/**
 * Explains in a few lines, instead of a stack trace, why the node or client of a service does not
 * start.
 */
@Order(Ordered.HIGHEST_PRECEDENCE) // before the analyzer for all binding failures
final class KvorumFailureAnalyzer implements FailureAnalyzer {

  private static final Map<String, String> BEANS =
      Map.of(KvorumAutoConfiguration.NODE, "replica", KvorumAutoConfiguration.CLIENT, "client");

  @Override
  @SuppressWarnings("ReferenceEquality")
  public @Nullable FailureAnalysis analyze(Throwable failure) {
    String what = null;
    for (Throwable t = failure; t != null && t != t.getCause(); t = t.getCause()) {
      if (t instanceof BeanCreationException bean && bean.getBeanName() != null) {
        what = BEANS.getOrDefault(bean.getBeanName(), what);
      }
      String message = "The Kvorum " + what + " cannot start: " + t.getMessage();
      if (what != null && t instanceof InvalidArgumentException) {
        return new FailureAnalysis(message, "Change the properties kvorum.* of this service.", t);
      } else if (what != null && t instanceof KvException) { // their messages say what to do
        return new FailureAnalysis(message, null, t);
      }
    }
    return null;
  }
}
