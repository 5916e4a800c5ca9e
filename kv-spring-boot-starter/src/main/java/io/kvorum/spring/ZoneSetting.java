// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.OutcomeUnknownException;
import io.kvorum.api.TryLaterException;
import io.kvorum.api.internal.call.Daemons;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.internal.tools.NodeSetup;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The property {@code kvorum.zone}. The cluster stores the zone, and that needs a leader. A start
 * must not wait for one, so a thread tries until the zone is stored.
 */
final class ZoneSetting implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(ZoneSetting.class);

  private final @Nullable String zone;
  private final ScheduledExecutorService attempts =
      Executors.newSingleThreadScheduledExecutor(
          Daemons.factory("kvorum-zone", Daemons.callersLoader(ZoneSetting.class)));

  /** A blank zone counts as not set: a platform may have none to tell. */
  ZoneSetting(PropertyValues values) {
    String text = values.text("zone");
    zone = text == null || text.isBlank() ? null : text.strip();
    if (zone != null) {
      if (values.text("replicas") == null) {
        throw new InvalidArgumentException("kvorum.zone needs kvorum.replicas to be set too");
      }
      Tuning.set("zone", zone, NodeSetup::checkZone);
    }
  }

  void start(KvNode node) {
    String name = zone;
    if (name != null) {
      Future<?> _ =
          attempts.scheduleWithFixedDelay(() -> store(node, name), 0, 1, TimeUnit.SECONDS);
    }
  }

  private void store(KvNode node, String name) {
    try {
      node.cluster().setZone(name);
      close();
    } catch (TryLaterException | OutcomeUnknownException e) {
      LOG.debug("{}: zone {} is not stored yet", node.id(), name, e);
    } catch (RuntimeException e) {
      if (!attempts.isShutdown()) {
        LOG.error(
            "{}: could not register this node's zone {} with the cluster", node.id(), name, e);
        close();
      }
    }
  }

  /** An attempt under way ends with the node. */
  @Override
  public void close() {
    attempts.shutdown();
  }
}
