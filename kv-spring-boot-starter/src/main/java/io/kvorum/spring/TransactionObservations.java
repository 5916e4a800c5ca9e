// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import io.kvorum.raft.KvNode;
import io.kvorum.raft.KvorumClient;
import io.kvorum.raft.internal.tools.NodeSetup;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import java.util.ArrayList;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;

/**
 * Observes each transaction of a node or client bean, from its call to its outcome. A lazy bean is
 * observed once the service has asked for it. Thread-safe.
 */
final class TransactionObservations
    implements NodeSetup.Tracer, BeanPostProcessor, SmartInitializingSingleton, AutoCloseable {

  private final ConfigurableListableBeanFactory beans;
  private volatile ObservationRegistry registry = ObservationRegistry.NOOP;

  // Guarded by this.
  private final Set<Object> stores = Collections.newSetFromMap(new IdentityHashMap<>());
  private final List<Runnable> removals = new ArrayList<>();
  private boolean hasRegistry;

  TransactionObservations(ConfigurableListableBeanFactory beans) {
    this.beans = beans;
  }

  @Override
  public Object postProcessAfterInitialization(Object bean, String name) {
    if ((bean instanceof KvNode || bean instanceof KvorumClient)
        && beans.containsBeanDefinition(name)
        && beans.getMergedBeanDefinition(name).isSingleton()) {
      add(bean);
    }
    return bean;
  }

  @Override
  public void afterSingletonsInstantiated() {
    addExisting(beans);
    beans.getBeanProvider(ObservationRegistry.class).ifUnique(this::begin);
  }

  /* No post-processor sees an object that was registered as it is, or a bean of a parent. */
  private void addExisting(@Nullable BeanFactory factory) {
    if (factory instanceof ConfigurableListableBeanFactory existing) {
      Stream.of(KvNode.class, KvorumClient.class)
          .flatMap(type -> Stream.of(existing.getBeanNamesForType(type, false, false)))
          .map(existing::getSingleton)
          .filter(Objects::nonNull)
          .forEach(this::add);
      addExisting(existing.getParentBeanFactory());
    }
  }

  private synchronized void add(Object store) {
    if (stores.add(store) && hasRegistry) {
      observe(store);
    }
  }

  private synchronized void begin(ObservationRegistry found) {
    registry = found;
    hasRegistry = true;
    stores.forEach(this::observe);
  }

  private void observe(Object store) {
    if (store instanceof KvNode node) {
      node.addTimeObserver(this);
      removals.add(() -> node.removeTimeObserver(this));
    } else if (store instanceof KvorumClient client) {
      client.addTimeObserver(this);
      removals.add(() -> client.removeTimeObserver(this));
    }
  }

  @Override
  public Consumer<@Nullable Throwable> transactionStarted(boolean isBlocking) {
    // Otherwise each claim, heartbeat and step of an index build would begin a trace.
    if (registry.getCurrentObservation() == null
        && Thread.currentThread().getName().startsWith("kvorum-")) {
      return error -> {};
    }
    Observation observation = Observation.start("kvorum.transaction", registry);
    Observation.Scope scope = isBlocking ? observation.openScope() : Observation.Scope.NOOP;
    return error -> {
      scope.close();
      if (error != null) {
        observation.error(error);
      }
      observation.stop();
    };
  }

  @Override
  public synchronized void close() {
    removals.forEach(Runnable::run);
  }
}
