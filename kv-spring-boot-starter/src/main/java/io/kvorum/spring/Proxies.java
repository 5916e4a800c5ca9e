// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aop.support.AopUtils;
import org.springframework.util.ReflectionUtils;

/** Looks behind Spring's proxies. */
final class Proxies {

  private Proxies() {}

  /** The object behind all proxies with a fixed target; the bean itself if it is none. */
  static Object targetOf(Object bean) {
    Object target = AopProxyUtils.getSingletonTarget(bean);
    return target == null ? bean : targetOf(target);
  }

  /** Whether the bean is a generated subclass that cannot override the method. */
  static boolean cannotIntercept(Object bean, Method method) {
    int modifiers = method.getModifiers();
    boolean isVisible =
        Modifier.isPublic(modifiers)
            || Modifier.isProtected(modifiers)
            || method.getDeclaringClass().getPackageName().equals(bean.getClass().getPackageName());
    return AopUtils.isCglibProxy(bean)
        && !Modifier.isStatic(modifiers)
        && (Modifier.isFinal(modifiers) || !isVisible);
  }

  /**
   * Gives a proxy its target's fields, which are otherwise null in a method that it cannot
   * intercept. Calling that method on the target instead would drop the advice, such as a
   * transaction, of the methods that it calls in turn.
   */
  static void copyFieldsOfTarget(Object proxy, Method method) {
    Object target = targetOf(proxy);
    ReflectionUtils.doWithFields(
        method.getDeclaringClass(),
        field -> field.set(proxy, field.get(target)),
        field -> !Modifier.isStatic(field.getModifiers()) && field.trySetAccessible());
  }
}
