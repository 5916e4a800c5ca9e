// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import io.kvorum.raft.KvNode;
import io.kvorum.testkit.TestClock;
import io.kvorum.testkit.ThrowawayGroup;
import java.util.Set;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBooleanProperty;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.ImportSelector;
import org.springframework.core.type.AnnotationMetadata;
import org.springframework.util.ClassUtils;

/** Imports the beans of {@link AutoConfigureTestKvorum}, or names the missing dependency. */
final class ThrowawayReplica implements ImportSelector {

  @Override
  public String[] selectImports(AnnotationMetadata test) {
    if (!ClassUtils.isPresent("io.kvorum.testkit.ThrowawayGroup", getClass().getClassLoader())) {
      throw new IllegalStateException(
          "@AutoConfigureTestKvorum needs the test dependency io.kvorum:kv-testkit");
    }
    return new String[] {getClass().getName() + "$Beans"};
  }

  /** They take the places of those in {@link KvorumAutoConfiguration}. */
  @ConditionalOnBooleanProperty(name = "kvorum.enabled", matchIfMissing = true)
  static final class Beans {

    /** The other properties place a replica in production, and may not even resolve in a test. */
    private static final Set<String> READ =
        Set.of(
            "request-timeout",
            "retention",
            "memory-budget",
            "max-value-size",
            "sync-mode",
            "checkpoint.entries",
            "checkpoint.size",
            "in-flight.writes",
            "in-flight.size",
            "outcome-time-to-live",
            "upload-time-to-live",
            WorkerLifecycle.ENABLED,
            WorkerLifecycle.GRACE_PERIOD,
            KvorumLockAutoConfiguration.TIME_TO_LIVE,
            KvorumLockAutoConfiguration.JOB_TIME_TO_LIVE,
            KvorumSessionAutoConfiguration.SAVE_MODE,
            KvorumSessionAutoConfiguration.FLUSH_MODE);

    @Bean(BeanNames.PREFIX + "kvorumBinding")
    static KvorumBinding kvorumBinding() {
      return new KvorumBinding(READ::contains);
    }

    @Bean
    ThrowawayGroup kvorumThrowawayGroup(
        KvorumProperties properties,
        KvorumBinding binding,
        ObjectProvider<KvNodeCustomizer> customizers) {
      return ThrowawayGroup.start(
          1,
          builder -> {
            properties.describe(builder, binding.values());
            customizers.orderedStream().forEach(customizer -> customizer.customize(builder));
          });
    }

    @Bean(name = KvorumAutoConfiguration.NODE, destroyMethod = "")
    KvNode kvNode(ThrowawayGroup group) {
      return group.node();
    }

    @Bean
    TestClock kvorumTestClock(ThrowawayGroup group) {
      return group.clock();
    }
  }
}
