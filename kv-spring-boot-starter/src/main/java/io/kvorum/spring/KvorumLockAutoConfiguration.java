// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import io.kvorum.api.ReplicatedKv;
import java.time.Duration;
import java.util.Objects;
import java.util.stream.Stream;
import net.javacrumbs.shedlock.core.ExtensibleLockProvider;
import net.javacrumbs.shedlock.core.LockProvider;
import org.springframework.beans.factory.ObjectFactory;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnSingleCandidate;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Lazy;
import org.springframework.integration.support.locks.LockRegistry;

/** Provides the locks of Spring Integration and ShedLock, unless the service has its own. */
@AutoConfiguration(after = KvorumAutoConfiguration.class)
@ConditionalOnBean(KvorumBinding.class)
@ConditionalOnSingleCandidate(ReplicatedKv.class)
final class KvorumLockAutoConfiguration {

  static final String TIME_TO_LIVE = "lock-registry.time-to-live";
  static final String JOB_TIME_TO_LIVE = "shedlock.time-to-live";

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(LockRegistry.class)
  static class Integration {

    /** Takes the properties so that they are bound before the binding's values are read. */
    @Bean
    @ConditionalOnMissingBean(LockRegistry.class)
    KvorumLockRegistry kvorumLockRegistry(
        ReplicatedKv kv, KvorumBinding binding, KvorumProperties bound) {
      Duration timeToLive =
          Objects.requireNonNullElse(
              binding.values().duration(TIME_TO_LIVE), Duration.ofSeconds(10));
      return Tuning.named(TIME_TO_LIVE, () -> new KvorumLockRegistry(kv, timeToLive));
    }
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(LockProvider.class)
  static class ShedLock {

    @Bean
    @ConditionalOnMissingBean(LockProvider.class)
    KvorumLockProvider kvorumLockProvider(
        ReplicatedKv kv, KvorumBinding binding, KvorumProperties bound) {
      Duration timeToLive = binding.values().duration(JOB_TIME_TO_LIVE);
      return timeToLive == null
          ? new KvorumLockProvider(kv)
          : Tuning.named(JOB_TIME_TO_LIVE, () -> new KvorumLockProvider(kv, timeToLive));
    }

    @Bean(BeanNames.PREFIX + "kvorumWrappedLockProvider")
    @Lazy
    Wrapped kvorumWrappedLockProvider(
        ReplicatedKv kv, KvorumBinding binding, KvorumProperties bound) {
      return new Wrapped(kvorumLockProvider(kv, binding, bound));
    }

    /**
     * Offers the provider to a LockProvider bean of the service that wraps it, and to no other
     * bean. The provider then cannot be a bean itself: ShedLock refuses two providers, even if one
     * is primary.
     */
    @Bean(BeanNames.PREFIX + "kvorumLockProviderToWrap")
    static BeanFactoryPostProcessor kvorumLockProviderToWrap() {
      return beans -> {
        String[] wrappers = beans.getBeanNamesForType(LockProvider.class, true, false);
        ObjectFactory<Object> provider =
            () ->
                Stream.of(wrappers).anyMatch(beans::isCurrentlyInCreation)
                    ? beans.getBean(Wrapped.class).provider()
                    : "no candidate";
        if (beans.getBeanNamesForType(ExtensibleLockProvider.class, true, false).length == 0) {
          beans.registerResolvableDependency(ExtensibleLockProvider.class, provider);
        }
      };
    }

    record Wrapped(KvorumLockProvider provider) implements AutoCloseable {
      @Override
      public void close() {
        provider.close();
      }
    }
  }
}
