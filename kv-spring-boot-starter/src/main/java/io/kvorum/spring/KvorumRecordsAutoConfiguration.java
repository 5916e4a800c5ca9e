// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import io.kvorum.api.ReplicatedKv;
import io.kvorum.metrics.QueueMetrics;
import io.kvorum.metrics.RecordsMetrics;
import io.kvorum.records.WorkQueue;
import io.kvorum.records.internal.tools.Findings;
import io.kvorum.records.internal.tools.Schemas;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.micrometer.observation.ObservationRegistry;
import java.time.Instant;
import java.util.Optional;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnSingleCandidate;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Configuration;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Gives the tables and queues of a service their workers, health, meters and traces. */
@AutoConfiguration(after = KvorumAutoConfiguration.class)
@ConditionalOnClass(WorkQueue.class)
@ConditionalOnBean(KvorumBinding.class)
final class KvorumRecordsAutoConfiguration {

  @Bean(BeanNames.PREFIX + "kvorumRecordBeans")
  static RecordBeans kvorumRecordBeans(ConfigurableListableBeanFactory beans) {
    return new RecordBeans(beans);
  }

  @Bean(BeanNames.PREFIX + "kvorumHandlerBeans")
  static HandlerBeans kvorumHandlerBeans(ConfigurableListableBeanFactory beans) {
    return new HandlerBeans(beans);
  }

  @Bean(BeanNames.PREFIX + "kvorumLazyQueues")
  static LazyQueues kvorumLazyQueues() {
    return new LazyQueues();
  }

  /** Takes the properties so that they are bound before the binding's values are read. */
  @Bean(BeanNames.PREFIX + "kvorumWorkers")
  WorkerLifecycle kvorumWorkers(
      ConfigurableApplicationContext context,
      RecordBeans beans,
      HandlerBeans handlers,
      ObjectProvider<JobObservations> observations,
      KvorumBinding binding,
      KvorumProperties bound) {
    return new WorkerLifecycle(
        context, beans, handlers, observations.getIfAvailable(), binding.values());
  }

  @Bean(BeanNames.PREFIX + "kvorumRecordsStatus")
  RecordsStatus kvorumRecordsStatus(RecordBeans beans, WorkerLifecycle workers) {
    return new RecordsStatus(
        beans::unopened,
        workers::problems,
        (kv, problems) -> {
          Findings findings = new Findings(Schemas.of(kv));
          Schemas.Search search = findings.search();
          findings.find(search.found(), Instant.now()).forEach(each -> problems.add(each.text()));
          problems.addAll(beans.problems());
          return search.isComplete()
              ? Optional.empty()
              : Optional.of("some tables and queues were examined; " + Findings.UNSEARCHED);
        });
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(TransactionSynchronizationManager.class)
  static class Transactions {

    @Bean(BeanNames.PREFIX + "kvorumSpringTransactions")
    static SpringTransactions kvorumSpringTransactions() {
      return new SpringTransactions();
    }
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(ObservationRegistry.class)
  static class Observations {

    @Bean(BeanNames.PREFIX + "kvorumJobObservations")
    static JobObservations kvorumJobObservations(ObjectProvider<ObservationRegistry> registries) {
      return new JobObservations(registries);
    }
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(MeterBinder.class)
  @Conditional(TrainingRun.IsOff.class)
  static class Metrics {

    /** Leaves out a queue for which the service has its own {@link QueueMetrics}. */
    @Bean(BeanNames.PREFIX + "kvorumQueueMetrics")
    MeterBinder kvorumQueueMetrics(RecordBeans beans) {
      return registry ->
          beans.onEachQueue(queue -> {
            if (registry.find("kvorum.queue.depth").tag("queue", queue.name()).gauge() == null) {
              new QueueMetrics(queue).bindTo(registry);
            }
          });
    }

    @Bean(BeanNames.PREFIX + "kvorumRecordsMetrics")
    @ConditionalOnMissingBean
    @ConditionalOnSingleCandidate(ReplicatedKv.class)
    RecordsMetrics kvorumRecordsMetrics(ReplicatedKv kv) {
      return new RecordsMetrics(kv);
    }
  }
}
