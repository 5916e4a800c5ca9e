// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;

/**
 * Closes the node or client after all beans. A scheduler that awaits its jobs does not depend on
 * the store, so Spring might close the store first. Spring destroys beans in the reverse order of
 * their creation, and creates a post-processor of the factory before all others.
 */
final class LastToClose implements BeanFactoryPostProcessor, DisposableBean {

  private volatile Runnable close = () -> {};

  void set(Runnable store) {
    close = store;
  }

  @Override
  public void postProcessBeanFactory(ConfigurableListableBeanFactory beans) {}

  @Override
  public void destroy() {
    close.run();
  }
}
