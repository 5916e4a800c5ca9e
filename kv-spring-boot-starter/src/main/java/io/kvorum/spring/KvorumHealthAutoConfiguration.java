// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import io.kvorum.raft.KvNode;
import io.kvorum.raft.KvorumClient;
import io.kvorum.raft.observe.HealthAnswer;
import java.util.function.UnaryOperator;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.health.actuate.endpoint.HealthEndpointGroupsPostProcessor;
import org.springframework.boot.health.autoconfigure.contributor.ConditionalOnEnabledHealthIndicator;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.boot.health.contributor.Status;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;
import org.springframework.core.env.Environment;

/**
 * Tells Spring Boot's health endpoint whether the node is live and ready. Each indicator is in the
 * health group of the matching probe, so Kubernetes restarts an instance whose node has failed, and
 * sends no requests to an instance whose node has not caught up.
 */
@AutoConfiguration(
    after = KvorumAutoConfiguration.class,
    afterName =
        "org.springframework.boot.health.autoconfigure.actuate.endpoint"
            + ".AvailabilityProbesAutoConfiguration")
@ConditionalOnClass({HealthIndicator.class, HealthEndpointGroupsPostProcessor.class})
@Conditional(OnNodeOrClient.class)
@ConditionalOnEnabledHealthIndicator("kvorum")
public class KvorumHealthAutoConfiguration {

  private UnaryOperator<HealthAnswer> withRecords = UnaryOperator.identity();

  /* A setter, because the constructor and the bean methods have released signatures. */
  @Autowired
  void setRecords(ObjectProvider<RecordsStatus> records) {
    withRecords = store -> RecordsStatus.of(records).ready(store);
  }

  /** Whether this process is live, see {@link KvNode#live}. */
  @Bean(ProbeMembers.LIVE)
  @ConditionalOnBean(KvNode.class)
  @ConditionalOnMissingBean(name = ProbeMembers.LIVE)
  public HealthIndicator kvorumLive(ObjectProvider<KvNode> node) {
    return () -> health(node.getObject().live(), Status.DOWN);
  }

  /**
   * Whether the node is {@linkplain KvNode#ready ready}, and all table and queue beans are open.
   */
  @Bean(ProbeMembers.READY)
  @ConditionalOnBean(KvNode.class)
  @ConditionalOnMissingBean(name = ProbeMembers.READY)
  public HealthIndicator kvorumReady(ObjectProvider<KvNode> node) {
    return () -> health(withRecords.apply(node.getObject().ready()), Status.OUT_OF_SERVICE);
  }

  @Bean(ProbeMembers.LIVE)
  @ConditionalOnMissingBean(value = KvNode.class, name = ProbeMembers.LIVE)
  HealthIndicator clientLive() {
    return () -> health(ProbeMembers.CLIENT_LIVES, Status.DOWN);
  }

  @Bean(ProbeMembers.READY)
  @ConditionalOnMissingBean(value = KvNode.class, name = ProbeMembers.READY)
  HealthIndicator clientReady(KvorumClient client) {
    return () -> health(withRecords.apply(client.ready()), Status.OUT_OF_SERVICE);
  }

  private static Health health(HealthAnswer answer, Status otherwise) {
    return Health.status(answer.isYes() ? Status.UP : otherwise)
        .withDetail("reason", answer.reason())
        .build();
  }

  /**
   * Adds both indicators to the health groups of the probes, unless the service configures the
   * members of those groups itself.
   */
  @Bean(BeanNames.PREFIX + "kvorumProbes")
  @Order(Ordered.LOWEST_PRECEDENCE) // after the groups of the probes exist
  public static HealthEndpointGroupsPostProcessor kvorumProbes(Environment environment) {
    return groups -> new ProbeGroups(groups, new ProbeMembers(environment));
  }
}
