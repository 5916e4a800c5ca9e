// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.autoproxy.AutoProxyUtils;
import org.springframework.aop.scope.ScopedProxyUtils;
import org.springframework.beans.BeansException;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.FactoryBean;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.MethodIntrospector;
import org.springframework.core.annotation.AnnotatedElementUtils;

/**
 * Finds the beans that have {@link JobHandler} methods. A bean's type may hide them: it may be a
 * proxy, or an interface until the bean is created. So each new object is inspected too.
 * Thread-safe.
 */
final class HandlerBeans implements BeanPostProcessor {

  private final ConfigurableListableBeanFactory beans;
  private final Map<Class<?>, Map<Method, JobHandler>> annotated = new ConcurrentHashMap<>();

  /** The objects with handlers, without their proxies, by the names of their beans. */
  private final Map<String, Object> targets = new ConcurrentHashMap<>();

  // Guarded by this.
  private final List<String> names = new ArrayList<>();
  private Consumer<String> listener = name -> {};

  HandlerBeans(ConfigurableListableBeanFactory beans) {
    this.beans = beans;
  }

  @Override
  public Object postProcessBeforeInitialization(Object bean, String name) {
    Object target = Proxies.targetOf(bean);
    if (beans.containsBeanDefinition(name) && !annotatedMethods(target.getClass()).isEmpty()) {
      remember(nameToCall(bean, name), target);
    }
    return bean;
  }

  @Override
  public Object postProcessAfterInitialization(Object bean, String name) {
    postProcessBeforeInitialization(bean, name); // the product of a FactoryBean passes only here
    String toCall = nameToCall(bean, name);
    if (targets.containsKey(toCall)) {
      add(toCall);
    }
    return bean;
  }

  private static String nameToCall(Object bean, String name) {
    if (ScopedProxyUtils.isScopedTarget(name)) {
      return ScopedProxyUtils.getOriginalBeanName(name);
    }
    return bean instanceof FactoryBean ? BeanFactory.FACTORY_BEAN_PREFIX + name : name;
  }

  /* A second bean that only wraps the first is no further handler. */
  @SuppressWarnings("ReferenceEquality")
  private void remember(String name, Object target) {
    if (targets.values().stream().noneMatch(other -> other == target)) {
      targets.put(name, target);
    }
  }

  private synchronized void add(String name) {
    if (!names.contains(name)) {
      names.add(name);
      listener.accept(name);
    }
  }

  /**
   * Passes on the name of each bean with handlers, once.
   *
   * @param now gets those that are known, and may create further beans
   * @param more runs once after those, and may create further beans too
   * @param later gets the others while they are being created, and must not block
   */
  void forEach(Consumer<String> now, Runnable more, Consumer<String> later) {
    for (String name : beans.getBeanNamesForType(Object.class, true, false)) {
      if (!ScopedProxyUtils.isScopedTarget(name) && !annotatedMethods(typeOf(name)).isEmpty()) {
        add(name);
      }
    }
    int done = passOn(0, now, name -> {});
    more.run();
    var _ = passOn(done, now, later);
  }

  /* Returns the number of all names that were passed on. */
  private int passOn(int first, Consumer<String> now, Consumer<String> later) {
    for (int done = first; ; done++) {
      String name;
      synchronized (this) {
        if (done == names.size()) {
          listener = later;
          return done;
        }
        name = names.get(done);
      }
      now.accept(name);
    }
  }

  /**
   * Creates the bean and its queues, even if they are lazy. A handler of a mocked queue is left
   * out.
   *
   * @throws io.kvorum.api.InvalidArgumentException if a handler is invalid
   */
  List<HandlerMethod> handlersOf(String name) {
    if (beans.isSingleton(name)) {
      var _ = beans.getBean(name); // its class may have more handlers than its declaration
    }
    Class<?> type = typeOf(name);
    Object target = targets.get(name);
    if (target != null
        && (type == null || Proxy.isProxyClass(type) || annotatedMethods(type).isEmpty())) {
      type = target.getClass();
    }
    return annotatedMethods(type).entrySet().stream()
        .flatMap(each -> HandlerMethod.of(beans, name, each.getKey(), each.getValue()).stream())
        .toList();
  }

  /** Whether the class has a handler, and no bean has this class yet. */
  boolean hasHandlerWithoutBean(Class<?> type) {
    return !annotatedMethods(type).isEmpty()
        && targets.values().stream().noneMatch(type::isInstance);
  }

  private @Nullable Class<?> typeOf(String name) {
    try {
      return AutoProxyUtils.determineTargetClass(beans, name);
    } catch (IllegalStateException | BeansException | LinkageError missingClass) {
      return null; // a lazy bean may refer to a library that is absent
    }
  }

  private Map<Method, JobHandler> annotatedMethods(@Nullable Class<?> type) {
    return type == null ? Map.of() : annotated.computeIfAbsent(type, HandlerBeans::inspect);
  }

  private static Map<Method, JobHandler> inspect(Class<?> type) {
    MethodIntrospector.MetadataLookup<JobHandler> lookup =
        method -> AnnotatedElementUtils.findMergedAnnotation(method, JobHandler.class);
    try {
      return MethodIntrospector.selectMethods(type, lookup);
    } catch (IllegalStateException | LinkageError missingClass) {
      return Map.of(); // Spring cannot create such a bean either
    }
  }
}
