// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import io.kvorum.records.WorkQueue;
import io.kvorum.records.internal.QueueHook;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.NoSuchBeanDefinitionException;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.ResolvableType;

/**
 * The queue beans that fit a handler.
 *
 * @param matches by the names of their beans
 * @param isMocked whether a mock may have taken the place of a match
 * @param seen the names and payloads of the queues that were considered, for a message
 */
record QueueBeans(Map<String, WorkQueue<?>> matches, boolean isMocked, List<String> seen) {

  /**
   * Creates a lazy queue only if it may be the match.
   *
   * @param name of the queue; empty for any
   */
  static QueueBeans fitting(ConfigurableListableBeanFactory beans, String name, Class<?> payload) {
    Predicate<String> mayFit =
        bean -> {
          Class<?> declared = declaredType(beans, bean).as(WorkQueue.class).resolveGeneric(0);
          return declared == null
              || !(declared.isRecord() || declared.isSealed())
              || payload.isAssignableFrom(declared);
        };
    List<String> likeliestFirst =
        Stream.of(BeanFactoryUtils.beanNamesForTypeIncludingAncestors(beans, WorkQueue.class))
            .filter(mayFit.or(beans::containsSingleton))
            .sorted(
                Comparator.comparing((String bean) -> !beans.containsSingleton(bean))
                    .thenComparing(bean -> !bean.equals(name)))
            .toList();
    Map<String, WorkQueue<?>> matches = new LinkedHashMap<>();
    List<String> seen = new ArrayList<>();
    boolean isMocked = false;
    for (String bean : likeliestFirst) {
      if (!name.isEmpty() && !matches.isEmpty() && !beans.containsSingleton(bean)) {
        break;
      }
      if (beans.getBean(bean) instanceof WorkQueue<?> declared) {
        WorkQueue<?> queue = real(declared);
        if (queue == null) {
          isMocked |= mayFit.test(bean);
          continue;
        }
        seen.add(queue.name() + " (" + queue.type().getSimpleName() + ")");
        if ((name.isEmpty() || name.equals(queue.name()))
            && payload.isAssignableFrom(queue.type())) {
          matches.put(bean, queue);
        }
      }
    }
    return new QueueBeans(matches, isMocked, seen);
  }

  /**
   * The queue behind a bean, so that a spy records none of the starter's calls. Null for a mock.
   */
  static @Nullable WorkQueue<?> real(WorkQueue<?> bean) {
    QueueHook<WorkQueue<?>> hook = WorkQueue.hookOf(bean);
    return hook == null ? null : hook.queue();
  }

  /** The type of any bean as it was declared, with its type arguments. */
  static ResolvableType declaredType(ConfigurableListableBeanFactory beans, String name) {
    try {
      return beans.getMergedBeanDefinition(name).getResolvableType();
    } catch (NoSuchBeanDefinitionException registeredAsObject) {
      return ResolvableType.NONE;
    }
  }
}
