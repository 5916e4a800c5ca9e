// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.lock.Lease;
import java.time.Duration;
import java.util.Objects;
import net.javacrumbs.shedlock.core.LockProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnSingleCandidate;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.integration.support.locks.LockRegistry;

/** Provides the locks of Spring Integration and ShedLock, unless the service has its own. */
@AutoConfiguration(after = KvorumAutoConfiguration.class)
@ConditionalOnBean(KvorumBinding.class)
@ConditionalOnSingleCandidate(ReplicatedKv.class)
final class KvorumLockAutoConfiguration {

  static final String TIME_TO_LIVE = "lock-registry.time-to-live";
  static final String JOB_TIME_TO_LIVE = "shedlock.time-to-live";

  private static Lease lease(
      ReplicatedKv kv, KvorumBinding binding, String property, Duration otherwise) {
    Duration timeToLive =
        Objects.requireNonNullElse(binding.values().duration(property), otherwise);
    try {
      return Lease.open(kv, timeToLive);
    } catch (InvalidArgumentException e) {
      throw new InvalidArgumentException(PropertyNames.full(property) + ": " + e.getMessage());
    }
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(LockRegistry.class)
  static class Integration {

    /** Takes the properties so that they are bound before the binding is asked. */
    @Bean
    @ConditionalOnMissingBean(LockRegistry.class)
    LeaseLockRegistry kvorumLockRegistry(
        ReplicatedKv kv, KvorumBinding binding, KvorumProperties bound) {
      return new LeaseLockRegistry(lease(kv, binding, TIME_TO_LIVE, Duration.ofSeconds(10)));
    }
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(LockProvider.class)
  static class ShedLock {

    /** Its lease lives longer than that of the registry: a job is not told of a loss. */
    @Bean
    @ConditionalOnMissingBean(LockProvider.class)
    LeaseLockProvider kvorumLockProvider(
        ReplicatedKv kv, KvorumBinding binding, KvorumProperties bound) {
      return new LeaseLockProvider(kv, lease(kv, binding, JOB_TIME_TO_LIVE, Duration.ofMinutes(1)));
    }
  }
}
