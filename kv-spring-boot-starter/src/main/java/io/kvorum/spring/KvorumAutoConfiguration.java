// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import io.kvorum.api.ReplicatedKv;
import io.kvorum.metrics.KvorumMetrics;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.KvorumClient;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.micrometer.observation.ObservationRegistry;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBooleanProperty;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.context.properties.bind.BindException;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Condition;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.type.AnnotatedTypeMetadata;

/**
 * Starts a replica or a client with the service, and stops it with the service. It closes after all
 * beans, and after the web server has finished its requests.
 */
@AutoConfiguration
@ConditionalOnBooleanProperty(name = "kvorum.enabled", matchIfMissing = true)
@EnableConfigurationProperties(KvorumProperties.class)
@Import(TrainingRun.class)
public class KvorumAutoConfiguration {

  static final String NODE = "kvNode";
  static final String CLIENT = "kvorumClient";

  @Bean(BeanNames.PREFIX + "kvorumBinding")
  @ConditionalOnMissingBean
  static KvorumBinding kvorumBinding() {
    JarVersions.check();
    return new KvorumBinding(name -> true);
  }

  @Bean(BeanNames.PREFIX + "kvorumLastToClose")
  static LastToClose kvorumLastToClose() {
    return new LastToClose();
  }

  @Bean(BeanNames.PREFIX + "kvorumStartupInterrupter")
  static StartupInterrupter kvorumStartupInterrupter() {
    return new StartupInterrupter();
  }

  @Bean(BeanNames.PREFIX + "kvorumLogLevels")
  static BootLogLevels kvorumLogLevels() {
    return new BootLogLevels();
  }

  /** The replica. It is never lazy: the other replicas depend on it. */
  @Lazy(false)
  @Bean(name = NODE, destroyMethod = "")
  @Conditional(IsReplica.class)
  @ConditionalOnMissingBean
  public KvNode kvNode(
      KvorumProperties properties,
      KvorumBinding binding,
      ObjectProvider<KvNodeCustomizer> customizers,
      LastToClose last) {
    KvNode.Builder builder = KvNode.builder();
    properties.describe(builder, binding.values());
    customizers.orderedStream().forEach(customizer -> customizer.customize(builder));
    ZoneSetting zone = new ZoneSetting(binding.values());
    BackupSettings backups = new BackupSettings(binding.values());
    last.set(backups::close);
    backups.describe(builder);
    KvNode node = builder.start();
    last.set(() -> {
      try (backups) {
        zone.close();
        node.close();
      }
    });
    backups.start(node);
    zone.start(node);
    return node;
  }

  /** Takes the place of the replica with {@code kvorum.client=true}. */
  @Lazy(false)
  @Bean(name = CLIENT, destroyMethod = "")
  @ConditionalOnMissingBean({KvNode.class, KvorumClient.class})
  KvorumClient kvorumClient(KvorumProperties properties, KvorumBinding binding, LastToClose last) {
    KvorumClient client = properties.client(binding.values()).start();
    last.set(client::close);
    return client;
  }

  /** The replicated store, with the timeout of the properties. */
  @Bean(destroyMethod = "")
  @ConditionalOnBean(KvNode.class)
  @ConditionalOnMissingBean
  public ReplicatedKv replicatedKv(KvNode node) {
    return node.kv();
  }

  @Bean(name = "replicatedKv", destroyMethod = "")
  @ConditionalOnMissingBean
  ReplicatedKv storeOfClient(KvorumClient client) {
    return client.kv();
  }

  /** A value that is neither true nor false is refused when the properties are read. */
  static final class IsReplica implements Condition {

    @Override
    public boolean matches(ConditionContext context, AnnotatedTypeMetadata metadata) {
      try {
        return !Binder.get(context.getEnvironment())
            .bind("kvorum.client", Boolean.class)
            .orElse(false);
      } catch (BindException e) {
        return true;
      }
    }
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(ObservationRegistry.class)
  @Conditional(TrainingRun.IsOff.class)
  static class Observations {

    @Bean(BeanNames.PREFIX + "kvorumTransactionObservations")
    static TransactionObservations kvorumTransactionObservations(
        ConfigurableListableBeanFactory beans) {
      return new TransactionObservations(beans);
    }
  }

  /** Only where the service has Micrometer. */
  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(MeterBinder.class)
  @Conditional(TrainingRun.IsOff.class)
  static class Metrics {

    @Bean(name = BeanNames.PREFIX + "kvorumMetrics", destroyMethod = "close")
    @ConditionalOnMissingBean
    KvorumMetrics kvorumMetrics(
        ObjectProvider<KvNode> nodes, ObjectProvider<KvorumClient> clients) {
      KvNode node = nodes.getIfAvailable();
      return node == null ? new KvorumMetrics(clients.getObject()) : new KvorumMetrics(node);
    }
  }
}
