// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit;

import io.kvorum.api.ReplicatedKv;
import io.kvorum.raft.KvNode;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ExtensionContext.Namespace;
import org.junit.jupiter.api.extension.ExtensionContext.Store;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.junit.platform.commons.support.AnnotationSupport;

/** Implements {@link KvorumTest}. It uses only the API that JUnit 5 and 6 have in common. */
final class GroupExtension implements ParameterResolver, AfterEachCallback, AfterAllCallback {

  private static final Duration FOREVER = Duration.ofDays(36_500);
  private static final Namespace NAMESPACE = Namespace.create(GroupExtension.class);
  private static final Map<Class<?>, Function<ThrowawayGroup, Object>> PARTS =
      Map.of(
          ReplicatedKv.class, ThrowawayGroup::kv,
          KvNode.class, ThrowawayGroup::node,
          LocalCluster.class, ThrowawayGroup::cluster,
          TestClock.class, ThrowawayGroup::clock);

  @Override
  public ExtensionContextScope getTestInstantiationExtensionContextScope(ExtensionContext root) {
    return ExtensionContextScope.TEST_METHOD;
  }

  @Override
  public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
    return PARTS.containsKey(parameter.getParameter().getType());
  }

  /* A JUnit store also shows the values in the stores of the enclosing classes. */
  @Override
  public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
    Store store = context.getStore(NAMESPACE);
    KvorumTest settings = settings(context);
    ThrowawayGroup group = store.get(settings, ThrowawayGroup.class);
    if (group == null) {
      group =
          ThrowawayGroup.start(
              settings.replicas(),
              builder -> {
                if (settings.keepSnapshots()) {
                  builder.retention(FOREVER);
                }
              });
      store.put(settings, group);
    }
    return Objects.requireNonNull(PARTS.get(parameter.getParameter().getType())).apply(group);
  }

  private static KvorumTest settings(ExtensionContext context) {
    Optional<KvorumTest> own =
        AnnotationSupport.findAnnotation(context.getElement(), KvorumTest.class);
    return own.orElseGet(() -> settings(context.getParent().orElseThrow()));
  }

  @Override
  public void afterEach(ExtensionContext context) {
    closeOwn(context);
  }

  @Override
  public void afterAll(ExtensionContext context) {
    closeOwn(context);
  }

  private static void closeOwn(ExtensionContext context) {
    ThrowawayGroup own =
        context.getStore(NAMESPACE).remove(settings(context), ThrowawayGroup.class);
    if (own != null) {
      own.close();
    }
  }
}
