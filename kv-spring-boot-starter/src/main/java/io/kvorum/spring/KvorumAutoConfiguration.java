// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import io.kvorum.api.ReplicatedKv;
import io.kvorum.metrics.KvorumMetrics;
import io.kvorum.raft.KvNode;
import io.micrometer.core.instrument.binder.MeterBinder;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBooleanProperty;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Lazy;

/**
 * Starts a replica with the service, and stops it with the service. Spring closes a bean after
 * those that use it, and after the web server has finished its requests.
 */
@AutoConfiguration
@ConditionalOnBooleanProperty(name = "kvorum.enabled", matchIfMissing = true)
@EnableConfigurationProperties(KvorumProperties.class)
public class KvorumAutoConfiguration {

  static final String NODE = "kvNode";

  @Bean
  @ConditionalOnMissingBean
  static KvorumBinding kvorumBinding() {
    return new KvorumBinding(name -> true);
  }

  /** The replica. It is never lazy: the other replicas count on it. */
  @Lazy(false)
  @Bean(name = NODE, destroyMethod = "close")
  @ConditionalOnMissingBean
  public KvNode kvNode(
      KvorumProperties properties,
      KvorumBinding binding,
      ObjectProvider<KvNodeCustomizer> customizers) {
    KvNode.Builder builder = KvNode.builder();
    properties.describe(builder, binding.values());
    customizers.orderedStream().forEach(customizer -> customizer.customize(builder));
    return builder.start();
  }

  /** The replicated store, with the timeout of the properties. */
  @Bean(destroyMethod = "")
  @ConditionalOnMissingBean
  public ReplicatedKv replicatedKv(KvNode node) {
    return node.kv();
  }

  /** Only where the service has Micrometer. */
  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(MeterBinder.class)
  static class Metrics {

    @Bean(destroyMethod = "close")
    @ConditionalOnMissingBean
    KvorumMetrics kvorumMetrics(KvNode node) {
      return new KvorumMetrics(node);
    }
  }
}
