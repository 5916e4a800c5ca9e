// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;

/**
 * Keeps the starter's beans clear of the service's names. A bean that the service does not ask for
 * by name has a qualified one. Its short name is released, and stays as an alias where it is free.
 */
final class BeanNames implements BeanFactoryPostProcessor {

  /** Ends with a colon, because Spring names an imported configuration after its class. */
  static final String PREFIX = "io.kvorum.spring:";

  @Override
  public void postProcessBeanFactory(ConfigurableListableBeanFactory beans) {
    for (String name : beans.getBeanDefinitionNames()) {
      if (name.startsWith(PREFIX) && !beans.containsBean(name.substring(PREFIX.length()))) {
        beans.registerAlias(name, name.substring(PREFIX.length()));
      }
    }
  }
}
