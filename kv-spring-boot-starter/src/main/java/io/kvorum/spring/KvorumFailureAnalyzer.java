// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KvException;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanCreationException;
import org.springframework.boot.diagnostics.FailureAnalysis;
import org.springframework.boot.diagnostics.FailureAnalyzer;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;

/** Says in a few lines, not in a hundred, why the replica of a service does not start. */
@Order(Ordered.HIGHEST_PRECEDENCE) // before the one for all failures of binding
final class KvorumFailureAnalyzer implements FailureAnalyzer {

  @Override
  public @Nullable FailureAnalysis analyze(Throwable failure) {
    boolean isOfReplica = false;
    for (Throwable t = failure; t != null && t != t.getCause(); t = t.getCause()) {
      isOfReplica |=
          t instanceof BeanCreationException bean
              && KvorumAutoConfiguration.NODE.equals(bean.getBeanName());
      if (isOfReplica && t instanceof InvalidArgumentException) {
        return new FailureAnalysis(
            "The Kvorum replica cannot start: " + t.getMessage(),
            "Change the properties kvorum.* of this service.",
            t);
      } else if (isOfReplica && t instanceof KvException) { // these say what to do
        return new FailureAnalysis("The Kvorum replica cannot start: " + t.getMessage(), null, t);
      }
    }
    return null;
  }
}
