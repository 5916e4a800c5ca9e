// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import io.kvorum.raft.KvNode;
import io.kvorum.raft.KvorumClient;
import org.springframework.boot.autoconfigure.condition.AnyNestedCondition;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;

/** Matches a service that has a node or a client. */
final class OnNodeOrClient extends AnyNestedCondition {

  OnNodeOrClient() {
    super(ConfigurationPhase.REGISTER_BEAN);
  }

  @ConditionalOnBean(KvNode.class)
  static final class Node {}

  @ConditionalOnBean(KvorumClient.class)
  static final class Client {}
}
