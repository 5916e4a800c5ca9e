// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.records.Job;
import io.kvorum.records.WorkQueue;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.util.Objects;
import java.util.Optional;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.ResolvableType;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.scheduling.annotation.Async;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * A valid {@link JobHandler} method, with its bean and its queue.
 *
 * @param queueBean the name of the queue's bean
 */
record HandlerMethod(
    Object bean, Method method, String queueBean, WorkQueue<?> queue, int threads) {

  private static final int MAX_THREADS = 1024;

  /**
   * Empty if the method's queue is a mock.
   *
   * @throws InvalidArgumentException if the handler is invalid
   */
  static Optional<HandlerMethod> of(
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
    Method invocable = invocable(bean, method);
    Class<?> payload = payloadOf(method, type, QueueBeans.declaredType(beans, name));
    String queue = Objects.requireNonNullElse(beans.resolveEmbeddedValue(annotation.queue()), "");
    QueueBeans queues = QueueBeans.fitting(beans, queue, payload);
    if (queues.matches().size() > 1 || (queues.matches().isEmpty() && !queues.isMocked())) {
      throw invalid(
          method,
          "needs one WorkQueue bean of "
              + payload.getSimpleName()
              + (queue.isEmpty() ? "" : " with the queue name \"" + queue + "\"")
              + ", but the queues are "
              + queues.seen()
              + (queues.matches().isEmpty()
                  ? "; declare the queue as a bean"
                  : "; choose one with the annotation's queue attribute"));
    }
    return queues.matches().entrySet().stream()
        .findAny()
        .map(match ->
            new HandlerMethod(
                bean, invocable, match.getKey(), match.getValue(), annotation.threads()));
  }

  private static Method invocable(Object bean, Method method) {
    Method invocable;
    try {
      invocable = AopUtils.selectInvocableMethod(method, bean.getClass());
    } catch (IllegalStateException e) {
      throw invalid(method, "cannot be called through the bean's proxy: " + e.getMessage());
    }
    ReflectionUtils.makeAccessible(invocable);
    if (Proxies.cannotIntercept(bean, invocable)) {
      throw invalid(
          method,
          "must be public and not final, because the bean's proxy"
              + " must override it to apply advice such as a transaction");
    }
    return invocable;
  }

  /* A subclass binds a type variable, and so does a declaration such as @Bean Box<Mail>. */
  private static Class<?> payloadOf(Method method, Class<?> type, ResolvableType declared) {
    Class<?> byClass = payloadOf(method, ResolvableType.forMethodParameter(method, 0, type));
    Class<?> byDeclaration =
        payloadOf(
            method,
            ResolvableType.forType(
                method.getGenericParameterTypes()[0], declared.as(method.getDeclaringClass())));
    return byClass.isAssignableFrom(byDeclaration) ? byDeclaration : byClass;
  }

  private static Class<?> payloadOf(Method method, ResolvableType parameter) {
    return (takesJob(method) ? parameter.getGeneric(0) : parameter).toClass();
  }

  private static boolean takesJob(Method method) {
    return method.getParameterTypes()[0] == Job.class;
  }

  private static InvalidArgumentException invalid(Method method, String problem) {
    return new InvalidArgumentException(
        "@JobHandler " + ClassUtils.getQualifiedMethodName(method) + " " + problem);
  }

  /** Refuses a second handler of the same queue. */
  void checkBeside(HandlerMethod other) {
    if (queueBean.equals(other.queueBean)) {
      throw invalid(
          method,
          "handles the same queue as "
              + ClassUtils.getQualifiedMethodName(other.method)
              + "; each job would reach only one of them");
    }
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
