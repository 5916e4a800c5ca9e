// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import io.kvorum.raft.KvNode;
import io.kvorum.raft.KvorumClient;
import io.kvorum.raft.internal.group.health.TransactionObserver;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.SmartInitializingSingleton;

/** Observes each transaction of a node or client, from its call to its outcome. */
final class TransactionObservations
    implements TransactionObserver, SmartInitializingSingleton, AutoCloseable {

  private final ObjectProvider<ObservationRegistry> registries;
  private final ObjectProvider<KvNode> nodes;
  private final ObjectProvider<KvorumClient> clients;
  private final List<Runnable> removals = new CopyOnWriteArrayList<>();
  private volatile ObservationRegistry registry = ObservationRegistry.NOOP;

  TransactionObservations(
      ObjectProvider<ObservationRegistry> registries,
      ObjectProvider<KvNode> nodes,
      ObjectProvider<KvorumClient> clients) {
    this.registries = registries;
    this.nodes = nodes;
    this.clients = clients;
  }

  @Override
  public void afterSingletonsInstantiated() {
    ObservationRegistry found = registries.getIfUnique();
    if (found == null) {
      return;
    }
    registry = found;
    for (KvNode node : nodes) {
      node.addTimeObserver(this);
      removals.add(() -> node.removeTimeObserver(this));
    }
    for (KvorumClient client : clients) {
      client.addTimeObserver(this);
      removals.add(() -> client.removeTimeObserver(this));
    }
  }

  @Override
  public Consumer<@Nullable Throwable> transactionStarted(boolean isBlocking) {
    // Otherwise each claim, heartbeat and step of an index build would begin a trace.
    if (registry.getCurrentObservation() == null
        && Thread.currentThread().getName().startsWith("kvorum-")) {
      return error -> {};
    }
    Observation observation = Observation.start("kvorum.transaction", registry);
    Observation.Scope scope = isBlocking ? observation.openScope() : Observation.Scope.NOOP;
    return error -> {
      scope.close();
      if (error != null) {
        observation.error(error);
      }
      observation.stop();
    };
  }

  @Override
  public void close() {
    removals.forEach(Runnable::run);
  }
}
