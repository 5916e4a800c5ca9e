// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import io.kvorum.records.WorkQueue;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.springframework.aot.generate.GenerationContext;
import org.springframework.beans.factory.aot.BeanRegistrationAotContribution;
import org.springframework.beans.factory.aot.BeanRegistrationAotProcessor;
import org.springframework.beans.factory.aot.BeanRegistrationCode;
import org.springframework.beans.factory.aot.BeanRegistrationCodeFragments;
import org.springframework.beans.factory.aot.BeanRegistrationCodeFragmentsDecorator;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.RegisteredBean;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.boot.LazyInitializationExcludeFilter;
import org.springframework.javapoet.CodeBlock;

/**
 * Marks the queue beans that are lazy only through {@code spring.main.lazy-initialization}. Spring
 * Boot asks a filter about just those; afterwards they look like beans with {@code @Lazy}. With AOT
 * it asks at build time, so the mark is written into the generated code.
 */
final class LazyQueues implements LazyInitializationExcludeFilter, BeanRegistrationAotProcessor {

  private static final String MARK = "io.kvorum.spring.lazyByDefault";

  /** Creates the marked beans, which stores their recurring jobs. */
  static void create(ConfigurableListableBeanFactory beans) {
    for (String name : beans.getBeanDefinitionNames()) {
      if (beans.containsBeanDefinition(name) && beans.getBeanDefinition(name).hasAttribute(MARK)) {
        var _ = beans.getBean(name);
      }
    }
  }

  /** Excludes none, because a service without handlers must not wait for the cluster. */
  @Override
  public boolean isExcluded(String name, BeanDefinition definition, Class<?> type) {
    if (WorkQueue.class.isAssignableFrom(type)
        && definition.isSingleton()
        && !definition.isAbstract()) {
      definition.setAttribute(MARK, true);
    }
    return false;
  }

  @Override
  public @Nullable BeanRegistrationAotContribution processAheadOfTime(RegisteredBean bean) {
    return bean.getMergedBeanDefinition().hasAttribute(MARK)
        ? BeanRegistrationAotContribution.withCustomCodeFragments(KeepingMark::new)
        : null;
  }

  /** A service may switch lazy initialization on at run time only. */
  @Override
  public boolean isBeanExcludedFromAotProcessing() {
    return false;
  }

  private static final class KeepingMark extends BeanRegistrationCodeFragmentsDecorator {

    KeepingMark(BeanRegistrationCodeFragments usual) {
      super(usual);
    }

    @Override
    public CodeBlock generateSetBeanDefinitionPropertiesCode(
        GenerationContext context,
        BeanRegistrationCode code,
        RootBeanDefinition definition,
        Predicate<String> attributes) {
      return super.generateSetBeanDefinitionPropertiesCode(
          context, code, definition, attributes.or(MARK::equals));
    }
  }
}
