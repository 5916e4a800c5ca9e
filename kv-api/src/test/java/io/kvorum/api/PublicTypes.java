// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import java.io.File;
import java.lang.reflect.Constructor;
import java.lang.reflect.Executable;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.net.URISyntaxException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The public types of this package, found in what was compiled, and how to make one of each. */
final class PublicTypes {

  private PublicTypes() {}

  /** Every public type, nested ones included. */
  static List<Class<?>> all() {
    String[] files;
    try {
      File folder =
          new File(KeyRange.class.getProtectionDomain().getCodeSource().getLocation().toURI());
      files = new File(folder, "io/kvorum/api").list();
    } catch (URISyntaxException e) {
      throw new AssertionError(e);
    }
    List<Class<?>> types = new ArrayList<>();
    for (String file : files == null ? new String[0] : files) {
      if (file.endsWith(".class") && !file.startsWith("package-info")) {
        Class<?> type = load("io.kvorum.api." + file.substring(0, file.length() - 6));
        if (Modifier.isPublic(type.getModifiers())
            && Modifier.isPublic(type.getNestHost().getModifiers())) {
          types.add(type);
        }
      }
    }
    return types;
  }

  private static Class<?> load(String name) {
    try {
      return Class.forName(name);
    } catch (ClassNotFoundException e) {
      throw new AssertionError(e);
    }
  }

  /** Whatever makes an object without having one: public constructors and static methods. */
  static Stream<Executable> makers() {
    return all().stream().filter(type -> !type.isEnum()).flatMap(PublicTypes::makers);
  }

  private static Stream<Executable> makers(Class<?> type) {
    boolean isAbstract = Modifier.isAbstract(type.getModifiers());
    return Stream.concat(
        isAbstract ? Stream.empty() : Arrays.stream(type.getConstructors()),
        Arrays.stream(type.getDeclaredMethods())
            .filter(method -> Modifier.isStatic(method.getModifiers()))
            .filter(method -> Modifier.isPublic(method.getModifiers()) && !method.isSynthetic()));
  }

  /** Calls a maker; throws what it throws. */
  static Object make(Executable maker, @Nullable Object[] arguments) throws Exception {
    try {
      return maker instanceof Constructor<?> constructor
          ? constructor.newInstance(arguments)
          : ((Method) maker).invoke(null, arguments);
    } catch (InvocationTargetException e) {
      throw e.getCause() instanceof Exception cause ? cause : e;
    }
  }

  /** Arguments that every maker takes. */
  static @Nullable Object[] arguments(Executable maker) {
    return Arrays.stream(maker.getParameterTypes()).map(PublicTypes::argument).toArray();
  }

  private static @Nullable Object argument(Class<?> type) {
    if (type == byte[].class) {
      return new byte[] {1, 2, 3};
    } else if (type == long.class) {
      return 1L;
    } else if (type == int.class) {
      return 1;
    } else if (type == boolean.class) {
      return true;
    } else if (type == String.class) {
      return "7-1";
    } else if (type == Duration.class) {
      return Duration.ofSeconds(1);
    } else if (type == RuntimeException.class) {
      return new RuntimeException("a cause");
    } else if (type == List.class) {
      return List.of();
    } else if (type == Optional.class) {
      return Optional.empty();
    } else if (type == OptionalLong.class) {
      return OptionalLong.empty();
    } else if (type == KeyRange.class) {
      return KeyRange.all();
    } else if (type == Class.class) {
      return LogPosition.class;
    } else if (type.isEnum()) {
      return type.getEnumConstants()[0];
    } else if (type == Codec.Step.class) {
      return (Codec.Step<Object, Object>) given -> given;
    }
    return null;
  }
}
