// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.UnavailableException;
import io.kvorum.raft.KvNode;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Condition;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.SpringProperties;
import org.springframework.core.type.AnnotatedTypeMetadata;
import org.springframework.util.FileSystemUtils;

/**
 * A run with {@code -Dspring.context.exit=onRefresh}, which makes the beans and ends. It records
 * classes for class data sharing, mostly while an image is built. So the run must neither
 * initialize a data directory nor wait for a cluster.
 */
@Configuration(proxyBeanMethods = false)
@Conditional(TrainingRun.IsOn.class)
final class TrainingRun {

  static boolean isOn() {
    return "onRefresh".equalsIgnoreCase(SpringProperties.getProperty("spring.context.exit"));
  }

  /**
   * A closed node in a temporary folder, created only if a bean of the service asks for the node.
   */
  @Lazy
  @Bean(name = KvorumAutoConfiguration.NODE, destroyMethod = "")
  @Conditional(KvorumAutoConfiguration.IsReplica.class)
  @ConditionalOnMissingBean
  KvNode closedNode() throws IOException {
    Path folder = Files.createTempDirectory("kvorum-training");
    try (KvNode node = KvNode.open(folder)) {
      return node;
    } finally {
      FileSystemUtils.deleteRecursively(folder);
    }
  }

  /** Makes maps, counters and views, and refuses every read and write. */
  @Bean(name = "replicatedKv", destroyMethod = "")
  @ConditionalOnMissingBean
  @SuppressWarnings("ReferenceEquality")
  ReplicatedKv absentStore() {
    InvocationHandler calls =
        (store, method, arguments) ->
            switch (method.getName()) {
              case "withTimeout", "withOneDeadline" -> store;
              case "internals" -> null; // as a mock, so that background tasks do not retry
              case "guards" -> List.of();
              case "equals" -> store == arguments[0];
              case "hashCode" -> System.identityHashCode(store);
              case "toString" -> "no store";
              default -> {
                if (method.isDefault()) {
                  yield InvocationHandler.invokeDefault(store, method, arguments);
                }
                throw new UnavailableException(
                    "the store is not available in a training run (spring.context.exit=onRefresh)",
                    null);
              }
            };
    Class<?>[] types = {ReplicatedKv.class};
    return (ReplicatedKv) Proxy.newProxyInstance(ReplicatedKv.class.getClassLoader(), types, calls);
  }

  static final class IsOn implements Condition {
    @Override
    public boolean matches(ConditionContext context, AnnotatedTypeMetadata metadata) {
      return isOn();
    }
  }

  static final class IsOff implements Condition {
    @Override
    public boolean matches(ConditionContext context, AnnotatedTypeMetadata metadata) {
      return !isOn();
    }
  }
}
