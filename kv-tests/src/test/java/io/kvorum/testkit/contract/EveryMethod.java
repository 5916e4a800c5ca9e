// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.contract;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.InvalidArgumentException;
import java.lang.invoke.MethodType;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Proxy;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/** Calls all public methods of a type, so that a new method needs no entry in a test. */
final class EveryMethod {

  /* As their Javadoc says. All other methods throw at once. */
  private static final Set<String> FAIL_THEIR_FUTURE = Set.of("computeAsync", "mergeAsync");

  private final List<Object> samples;

  /**
   * @param samples good arguments; a parameter gets the first one of its type
   */
  EveryMethod(Object... samples) {
    this.samples = List.of(samples);
  }

  /** Each parameter that is not marked as nullable must refuse null. */
  <T> void refusesNull(Class<? super T> type, @Nullable T target) {
    for (Method method : of(type, target)) {
      for (int i = 0; i < method.getParameterCount(); i++) {
        if (mustBeGiven(method, i)) {
          @Nullable Object[] arguments = argumentsOf(method);
          arguments[i] = null;
          assertThatThrownBy(
                  () -> call(method, target, arguments),
                  "%s without %s",
                  method,
                  method.getParameters()[i].getName())
              .isInstanceOf(InvalidArgumentException.class)
              .hasMessageContaining(" is null");
        }
      }
    }
  }

  /** Each method that has parameters must refuse the target's state. */
  <T> void refusesUse(Class<? super T> type, T target) {
    for (Method method : of(type, target)) {
      if (method.getParameterCount() > 0) {
        assertThatThrownBy(() -> call(method, target, argumentsOf(method)), "%s", method)
            .isInstanceOf(IllegalStateException.class);
      }
    }
  }

  /* Without a target, the static ones. In a fixed order, for the simulation. */
  private static List<Method> of(Class<?> type, @Nullable Object target) {
    return Arrays.stream(type.getDeclaredMethods())
        .filter(method -> Modifier.isPublic(method.getModifiers()) && !method.isSynthetic())
        .filter(method -> target != null || Modifier.isStatic(method.getModifiers()))
        .sorted(Comparator.comparing(Method::toString))
        .toList();
  }

  private static boolean mustBeGiven(Method method, int i) {
    return !method.getParameterTypes()[i].isPrimitive()
        && !method.getAnnotatedParameterTypes()[i].isAnnotationPresent(Nullable.class)
        && !method.getName().equals("getOrDefault");
  }

  private @Nullable Object[] argumentsOf(Method method) {
    return Arrays.stream(method.getParameterTypes()).map(this::sampleOf).toArray();
  }

  private @Nullable Object sampleOf(Class<?> type) {
    return samples.stream()
        .filter(MethodType.methodType(type).wrap().returnType()::isInstance)
        .findFirst()
        .orElseGet(() -> type.isInterface() ? doingNothing(type) : null);
  }

  private static Object doingNothing(Class<?> callback) {
    return Proxy.newProxyInstance(
        EveryMethod.class.getClassLoader(),
        new Class<?>[] {callback},
        (self, called, with) -> null);
  }

  private static void call(Method method, @Nullable Object target, @Nullable Object[] arguments)
      throws Throwable {
    try {
      if (method.invoke(target, arguments) instanceof CompletableFuture<?> future
          && FAIL_THEIR_FUTURE.contains(method.getName())) {
        future.join();
      }
    } catch (InvocationTargetException | CompletionException e) {
      throw e.getCause() == null ? e : e.getCause();
    }
  }
}
