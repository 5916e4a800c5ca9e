// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import io.kvorum.records.WorkQueue;
import java.util.ArrayList;
import java.util.List;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.boot.LazyInitializationExcludeFilter;

/**
 * The queue beans that are lazy only through {@code spring.main.lazy-initialization}. Spring Boot
 * asks a filter about just those; afterwards they look like beans with {@code @Lazy}. Used by the
 * thread that refreshes the context.
 */
final class LazyQueues implements LazyInitializationExcludeFilter {

  private final List<String> names = new ArrayList<>();

  /** Excludes none, because a service without handlers must not wait for the cluster. */
  @Override
  public boolean isExcluded(String name, BeanDefinition definition, Class<?> type) {
    if (WorkQueue.class.isAssignableFrom(type)
        && definition.isSingleton()
        && !definition.isAbstract()) {
      names.add(name);
    }
    return false;
  }

  /** Creates them, which stores their recurring jobs. */
  void create(BeanFactory beans) {
    names.stream().filter(beans::containsBean).forEach(beans::getBean);
  }
}
