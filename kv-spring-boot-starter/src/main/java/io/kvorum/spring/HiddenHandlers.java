// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.boot.autoconfigure.AutoConfigurationPackages;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.io.Resource;
import org.springframework.core.type.classreading.CachingMetadataReaderFactory;
import org.springframework.core.type.classreading.MetadataReader;
import org.springframework.core.type.classreading.MetadataReaderFactory;
import org.springframework.core.type.filter.AssignableTypeFilter;
import org.springframework.util.ClassUtils;

/**
 * Finds the handlers that a lazy bean may hide behind the return type of its {@code @Bean} method.
 * Only creating the bean would tell its class. So this searches the application's packages for a
 * class that has a handler, fits the return type, and is no bean yet.
 */
final class HiddenHandlers {

  private HiddenHandlers() {}

  /** The names of such beans. Creates no bean. */
  static Set<String> find(ConfigurableApplicationContext context, HandlerBeans known) {
    ConfigurableListableBeanFactory beans = context.getBeanFactory();
    List<String> packages =
        AutoConfigurationPackages.has(beans) ? AutoConfigurationPackages.get(beans) : List.of();
    Map<String, Class<?>> lazy = new TreeMap<>();
    for (String name : beans.getBeanDefinitionNames()) {
      Method factory = factoryOfUnusedBean(beans, name);
      if (factory != null
          && packages.stream()
              .anyMatch(each -> factory.getDeclaringClass().getName().startsWith(each + "."))) {
        lazy.put(name, factory.getReturnType());
      }
    }
    Set<String> found = new TreeSet<>();
    for (Class<?> type : classesOf(List.copyOf(lazy.values()), packages, context)) {
      if (known.hasHandlerWithoutBean(type)) {
        lazy.forEach((name, declared) -> {
          if (declared.isAssignableFrom(type)) {
            found.add(name);
          }
        });
      }
    }
    return found;
  }

  private static @Nullable Method factoryOfUnusedBean(
      ConfigurableListableBeanFactory beans, String name) {
    return !beans.containsSingleton(name)
            && beans.getMergedBeanDefinition(name) instanceof RootBeanDefinition definition
            && definition.isSingleton()
        ? definition.getResolvedFactoryMethod()
        : null;
  }

  /* Reads class files, so it loads only the classes that fit, and initializes none. */
  private static List<Class<?>> classesOf(
      List<Class<?>> types, List<String> packages, ConfigurableApplicationContext context) {
    List<Class<?>> found = new ArrayList<>();
    MetadataReaderFactory readers = new CachingMetadataReaderFactory(context.getClassLoader());
    for (String each : types.isEmpty() ? List.<String>of() : packages) {
      String files =
          "classpath*:" + ClassUtils.convertClassNameToResourcePath(each) + "/**/*.class";
      try {
        for (Resource file : context.getResources(files)) {
          Class<?> type = classOf(file, types, readers, context.getClassLoader());
          if (type != null) {
            found.add(type);
          }
        }
      } catch (IOException e) {
        throw new UncheckedIOException("cannot search " + each + " for @JobHandler methods", e);
      }
    }
    return found;
  }

  private static @Nullable Class<?> classOf(
      Resource file,
      List<Class<?>> types,
      MetadataReaderFactory readers,
      @Nullable ClassLoader loader) {
    try {
      MetadataReader reader = readers.getMetadataReader(file);
      for (Class<?> type : types) {
        if (reader.getClassMetadata().isConcrete()
            && new AssignableTypeFilter(type).match(reader, readers)) {
          return ClassUtils.forName(reader.getClassMetadata().getClassName(), loader);
        }
      }
      return null;
    } catch (IOException | ClassNotFoundException | LinkageError unreadable) {
      return null; // no bean can have this class either
    }
  }
}
