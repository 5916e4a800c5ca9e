// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import io.kvorum.raft.KvNode;
import io.kvorum.raft.KvorumClient;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.actuate.autoconfigure.endpoint.condition.ConditionalOnAvailableEndpoint;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;

/** Provides the endpoint {@code kvorum}, once the service exposes it. */
@AutoConfiguration(after = KvorumAutoConfiguration.class)
@ConditionalOnClass(ConditionalOnAvailableEndpoint.class)
@Conditional(OnNodeOrClient.class)
final class KvorumEndpointAutoConfiguration {

  @Bean(BeanNames.PREFIX + "kvorumEndpoint")
  @ConditionalOnAvailableEndpoint
  KvorumEndpoint kvorumEndpoint(
      ObjectProvider<KvNode> nodes,
      ObjectProvider<KvorumClient> clients,
      ObjectProvider<RecordsStatus> records) {
    return new KvorumEndpoint(nodes, clients, RecordsStatus.of(records));
  }
}
