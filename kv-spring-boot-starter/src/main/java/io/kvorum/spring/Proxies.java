// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aop.support.AopUtils;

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
}
