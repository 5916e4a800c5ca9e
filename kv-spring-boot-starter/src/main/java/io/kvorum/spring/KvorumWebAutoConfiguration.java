// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import jakarta.servlet.DispatcherType;
import jakarta.servlet.Filter;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.boot.web.servlet.FilterRegistrationBean;
import org.springframework.context.annotation.Bean;
import org.springframework.core.env.Environment;

/** Makes a servlet application respond with 503 during an outage of the store. */
@AutoConfiguration(after = KvorumAutoConfiguration.class)
@ConditionalOnClass(Filter.class)
@ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.SERVLET)
@ConditionalOnBean(KvorumBinding.class)
final class KvorumWebAutoConfiguration {

  /** The default of Spring Session's filter. */
  private static final int SESSION_FILTER = Integer.MIN_VALUE + 50;

  @Bean(BeanNames.PREFIX + "kvorumOutageFilter")
  FilterRegistrationBean<Filter> kvorumOutageFilter(Environment environment) {
    int session = sessionFilter(environment);
    return filter(new OutageFilter(), session == Integer.MIN_VALUE ? session : session - 1);
  }

  @Bean(BeanNames.PREFIX + "kvorumOutageNotice")
  FilterRegistrationBean<Filter> kvorumOutageNotice(Environment environment) {
    int session = sessionFilter(environment);
    return filter(OutageFilter::note, session == Integer.MAX_VALUE ? session : session + 1);
  }

  private static int sessionFilter(Environment environment) {
    return environment.getProperty(
        "spring.session.servlet.filter-order", Integer.class, SESSION_FILTER);
  }

  private static FilterRegistrationBean<Filter> filter(Filter filter, int order) {
    FilterRegistrationBean<Filter> registration = new FilterRegistrationBean<>(filter);
    registration.setOrder(order);
    registration.setDispatcherTypes(
        DispatcherType.REQUEST, DispatcherType.ASYNC, DispatcherType.ERROR);
    return registration;
  }
}
