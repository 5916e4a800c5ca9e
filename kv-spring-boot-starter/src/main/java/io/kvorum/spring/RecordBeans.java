// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import io.kvorum.api.UnavailableException;
import io.kvorum.records.Table;
import io.kvorum.records.WorkQueue;
import io.kvorum.records.Workers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;

/**
 * The singleton tables, queues and workers that Spring has created so far. Asking the bean factory
 * instead would create the lazy ones, which may wait for the cluster. Thread-safe.
 */
final class RecordBeans implements BeanPostProcessor {

  private static final Logger LOG = LoggerFactory.getLogger(RecordBeans.class);

  private final ConfigurableListableBeanFactory beans;
  private final Map<String, Table<?, ?>> tables = new ConcurrentSkipListMap<>();
  private final List<WorkQueue<?>> queues = new CopyOnWriteArrayList<>();
  private final Map<String, Workers> workers = new ConcurrentSkipListMap<>();

  /** Guarded by this. */
  private final List<Consumer<WorkQueue<?>>> queueListeners = new ArrayList<>();

  RecordBeans(ConfigurableListableBeanFactory beans) {
    this.beans = beans;
  }

  /* Before a test's spy takes the table's place, and would record the starter's calls. */
  @Override
  public Object postProcessBeforeInitialization(Object bean, String name) {
    return bean instanceof Table ? postProcessAfterInitialization(bean, name) : bean;
  }

  @Override
  public Object postProcessAfterInitialization(Object bean, String name) {
    if (bean instanceof Table<?, ?> table && isSingleton(name)) {
      tables.putIfAbsent(name, table);
    } else if (bean instanceof WorkQueue<?> queue && isSingleton(name)) {
      Optional.ofNullable(QueueBeans.real(queue)).ifPresent(this::add);
    } else if (bean instanceof Workers plain && isSingleton(name)) {
      workers.put(name, plain);
      LOG.warn(
          "The Workers bean \"{}\" starts running jobs before the application is ready."
              + " Early jobs may use beans or event listeners that are not initialized yet. Use"
              + " a @JobHandler method instead.",
          name);
    }
    return bean;
  }

  private boolean isSingleton(String name) {
    return beans.containsBeanDefinition(name) && beans.getMergedBeanDefinition(name).isSingleton();
  }

  private synchronized void add(WorkQueue<?> queue) {
    queues.add(queue);
    queueListeners.forEach(listener -> listener.accept(queue));
  }

  /** Passes on each present queue, and each later one. */
  synchronized void onEachQueue(Consumer<WorkQueue<?>> listener) {
    queueListeners.add(listener);
    queues.forEach(listener);
  }

  /** By the names of their beans. */
  Map<String, Workers> workers() {
    return workers;
  }

  /**
   * Those that Spring would close. The others have an owner, who decides how long a job may take.
   */
  List<Workers> workersWithoutOwner() {
    return workers.entrySet().stream()
        .filter(bean ->
            !"".equals(beans.getMergedBeanDefinition(bean.getKey()).getDestroyMethodName())
                && !beans.isFactoryBean(bean.getKey()))
        .map(Map.Entry::getValue)
        .toList();
  }

  /** Why this instance can no longer use tables that were open. Reads the store. */
  List<String> problems() {
    return tables.values().stream()
        .filter(table -> refusalOf(table::awaitOpen).isEmpty())
        .flatMap(table -> table.problem().stream())
        .distinct()
        .map(problem -> "This instance cannot use table " + problem + ".")
        .toList();
  }

  /** The reason of each table and queue that is not open. Never blocks. */
  List<String> unopened() {
    List<Consumer<Duration>> waits = new ArrayList<>();
    tables.values().forEach(table -> waits.add(table::awaitOpen));
    queues.forEach(queue -> waits.add(queue::awaitOpen));
    return waits.stream().flatMap(wait -> refusalOf(wait).stream()).toList();
  }

  private static Optional<String> refusalOf(Consumer<Duration> awaitOpen) {
    try {
      awaitOpen.accept(Duration.ZERO);
      return Optional.empty();
    } catch (UnavailableException e) {
      return Optional.of(String.valueOf(e.getMessage()));
    }
  }
}
