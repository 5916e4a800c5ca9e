// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.records.Job;
import io.kvorum.records.WorkQueue;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.springframework.aop.framework.autoproxy.AutoProxyUtils;
import org.springframework.aop.scope.ScopedProxyUtils;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.BeansException;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.MethodIntrospector;
import org.springframework.core.ResolvableType;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.scheduling.annotation.Async;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/** A valid {@link JobHandler} method, with its bean and its queue. */
record HandlerMethod(Object bean, Method method, WorkQueue<?> queue, int threads) {

  private static final int MAX_THREADS = 1024;

  /**
   * Finds the handlers of all beans. Creates their beans and queues even if they are lazy.
   *
   * @throws InvalidArgumentException if a handler is invalid
   */
  static List<HandlerMethod> findAll(ConfigurableListableBeanFactory beans) {
    Map<WorkQueue<?>, HandlerMethod> byQueue = new LinkedHashMap<>();
    for (String name : beans.getBeanNamesForType(Object.class, true, false)) {
      annotatedMethods(beans, name)
          .forEach(
              (method, annotation) -> {
                HandlerMethod handler = of(beans, name, method, annotation);
                HandlerMethod other = byQueue.put(handler.queue, handler);
                if (other != null) {
                  throw invalid(
                      method,
                      "handles the same queue as "
                          + ClassUtils.getQualifiedMethodName(other.method)
                          + "; each job would reach only one of them");
                }
              });
    }
    return List.copyOf(byQueue.values());
  }

  private static Map<Method, JobHandler> annotatedMethods(
      ConfigurableListableBeanFactory beans, String name) {
    try {
      Class<?> type = AutoProxyUtils.determineTargetClass(beans, name);
      if (type == null
          || ScopedProxyUtils.isScopedTarget(name)
          || type.getName().startsWith("org.springframework.")) {
        return Map.of();
      }
      MethodIntrospector.MetadataLookup<JobHandler> lookup =
          method -> AnnotatedElementUtils.findMergedAnnotation(method, JobHandler.class);
      return MethodIntrospector.selectMethods(type, lookup);
    } catch (IllegalStateException | BeansException | LinkageError missingClass) {
      return Map.of(); // a lazy bean may refer to a library that is absent
    }
  }

  private static HandlerMethod of(
      ConfigurableListableBeanFactory beans, String name, Method method, JobHandler annotation) {
    if (!beans.isSingleton(name)) {
      throw invalid(method, "must belong to a singleton bean");
    }
    Object bean = beans.getBean(name);
    Class<?> type = AopUtils.getTargetClass(bean);
    if (method.getReturnType() != void.class
        || AnnotatedElementUtils.hasAnnotation(method, Async.class)
        || AnnotatedElementUtils.hasAnnotation(type, Async.class)) {
      throw invalid(
          method,
          "must return void, and be neither @Async nor suspending, because the job is"
              + " completed when the method returns");
    } else if (method.getParameterCount() != 1) {
      throw invalid(method, "must have one parameter: the Job or its payload");
    } else if (annotation.threads() < 1 || annotation.threads() > MAX_THREADS) {
      throw invalid(method, "must have between 1 and " + MAX_THREADS + " threads");
    }
    ResolvableType parameter = ResolvableType.forMethodParameter(method, 0, type);
    Class<?> payload = (takesJob(method) ? parameter.getGeneric(0) : parameter).toClass();
    Method invocable = AopUtils.selectInvocableMethod(method, bean.getClass());
    ReflectionUtils.makeAccessible(invocable);
    String queue = Objects.requireNonNullElse(beans.resolveEmbeddedValue(annotation.queue()), "");
    return new HandlerMethod(
        bean, invocable, queueOf(beans, method, queue, payload), annotation.threads());
  }

  private static WorkQueue<?> queueOf(
      ConfigurableListableBeanFactory beans, Method method, String name, Class<?> payload) {
    List<String> all = new ArrayList<>();
    List<WorkQueue<?>> matches = new ArrayList<>();
    for (WorkQueue<?> queue : beans.getBeanProvider(WorkQueue.class)) {
      all.add(queue.name() + " (" + queue.type().getSimpleName() + ")");
      if ((name.isEmpty() || name.equals(queue.name())) && payload.isAssignableFrom(queue.type())) {
        matches.add(queue);
      }
    }
    if (matches.size() != 1) {
      throw invalid(
          method,
          "needs one WorkQueue bean of "
              + payload.getSimpleName()
              + (name.isEmpty() ? "" : " with the queue name \"" + name + "\"")
              + ", but the queues are "
              + all
              + (matches.isEmpty()
                  ? "; declare the queue as a bean"
                  : "; choose one with the annotation's queue attribute"));
    }
    return matches.get(0);
  }

  private static boolean takesJob(Method method) {
    return method.getParameterTypes()[0] == Job.class;
  }

  private static InvalidArgumentException invalid(Method method, String problem) {
    return new InvalidArgumentException(
        "@JobHandler " + ClassUtils.getQualifiedMethodName(method) + " " + problem);
  }

  /** Throws the method's own exception, which a dead letter then shows. */
  void invoke(Job<?> job) throws Exception {
    try {
      method.invoke(bean, takesJob(method) ? job : job.payload());
    } catch (InvocationTargetException e) {
      ReflectionUtils.rethrowException(e.getTargetException());
    }
  }
}
