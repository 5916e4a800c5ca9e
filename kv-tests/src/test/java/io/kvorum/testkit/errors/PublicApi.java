// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.errors;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Transaction;
import java.io.InputStream;
import java.io.OutputStream;
import java.lang.reflect.Executable;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Finds the public types of the library, and the parameters that take the application's code. */
final class PublicApi {

  private static final Pattern CLASS_FILES =
      Pattern.compile(
          ".*/io/kvorum/((api|api/lock|records|raft|raft/backup|raft/observe|store/memory)"
              + "/[^/]*|store/rocks/RocksMvccStore[.]class)");

  /** Interfaces whose instances are data, or come from the library. */
  private static final Set<Class<?>> NO_CALLBACKS =
      Set.of(
          List.class,
          Set.class,
          Collection.class,
          Map.class,
          SortedMap.class,
          Path.class,
          ReplicatedKv.class,
          Transaction.class,
          CheckpointableStore.class);

  static final List<Class<?>> TYPES =
      new ClassFileImporter()
              .withImportOption(
                  file -> file.matches(CLASS_FILES) && !file.contains("/test-classes/"))
              .importPackages("io.kvorum")
              .stream()
              .<Class<?>>map(JavaClass::reflect)
              .filter(PublicApi::isPublic)
              .sorted(Comparator.comparing(Class::getName))
              .toList();

  private PublicApi() {}

  private static boolean isPublic(Class<?> type) {
    Class<?> outer = type.getEnclosingClass();
    return Modifier.isPublic(type.getModifiers()) && (outer == null || isPublic(outer));
  }

  /** The public methods and constructors that a type declares, in a fixed order. */
  static List<Executable> callsOf(Class<?> type) {
    return Stream.<Executable>concat(
            Stream.of(type.getDeclaredMethods()), Stream.of(type.getConstructors()))
        .filter(call -> Modifier.isPublic(call.getModifiers()) && !call.isSynthetic())
        .filter(call -> !call.toGenericString().contains(".internal."))
        .sorted(Comparator.comparing(Executable::toString))
        .toList();
  }

  static List<Method> instanceMethodsOf(Class<?> type) {
    return callsOf(type).stream()
        .filter(call -> call instanceof Method && !Modifier.isStatic(call.getModifiers()))
        .map(Method.class::cast)
        .toList();
  }

  static boolean isCallback(Class<?> parameter) {
    return parameter.isArray()
        ? isCallback(parameter.getComponentType())
        : parameter == InputStream.class
            || parameter == OutputStream.class
            || (parameter.isInterface()
                && !parameter.isSealed()
                && !NO_CALLBACKS.contains(parameter));
  }

  /** Such as {@code KvNode.Builder}. */
  static String nameOf(Class<?> type) {
    return type.getName().substring(type.getPackageName().length() + 1).replace('$', '.');
  }

  static String nameOf(Executable call) {
    return nameOf(call.getDeclaringClass()) + "." + call.getName();
  }
}
