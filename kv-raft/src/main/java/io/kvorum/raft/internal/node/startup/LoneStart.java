// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.startup;

import io.kvorum.api.UnavailableException;
import io.kvorum.api.internal.call.Blocking;
import io.kvorum.raft.internal.node.resources.GroupSettings;
import io.kvorum.raft.internal.node.resources.ReplicaIdentity;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The start of a replica whose settings name it alone, at a fixed address. An empty directory may
 * be that of a new group, or replace the lost disk of a group that has grown since. So the replica
 * listens for a while before it writes anything: a group that misses a member keeps calling it.
 */
final class LoneStart {

  private static final Logger LOG = LoggerFactory.getLogger(LoneStart.class);

  private final GroupSettings settings;
  private final CompletableFuture<List<String>> members = new CompletableFuture<>();
  private volatile @Nullable String caller;

  private LoneStart(GroupSettings settings) {
    this.settings = settings;
  }

  /**
   * The settings with which the replica starts: the given settings, or settings that join a group.
   *
   * @throws UnavailableException if a group calls, and does not tell where it is or may not be
   *     joined
   */
  static GroupSettings resolve(GroupSettings settings) {
    List<String> group =
        ReplicaIdentity.find(settings.dataDir())
            .map(ReplicaIdentity::calledBy)
            .orElseGet(() -> new LoneStart(settings).listen());
    return group.isEmpty() ? settings : settings.calledBy(group);
  }

  private List<String> listen() {
    long millis = WaitingPort.listeningMillis(settings);
    WaitingPort port =
        new WaitingPort(settings, this::called, () -> WaitingPort.starting(""), () -> "");
    try {
      List<String> found = await(millis);
      if (found.isEmpty() && caller != null) {
        found = await(Math.max(millis, settings.node().requestTimeout().toMillis()));
        if (found.isEmpty()) {
          throw new UnavailableException(
              "replica "
                  + settings.self().id()
                  + " cannot start standalone: replica "
                  + caller
                  + " reports that this node is a member of an existing group. To rejoin that"
                  + " group, start the node with seeds(\"host:port\") set to the members'"
                  + " addresses, and normally with replicas(3)",
              null);
        }
      }
      return found;
    } finally {
      port.close();
    }
  }

  private List<String> await(long millis) {
    return Blocking.join(
        settings
            .node()
            .scheduler()
            .completeOnTimeout(members.copy(), List.of(), millis, TimeUnit.MILLISECONDS));
  }

  private void called(String by, List<String> addresses) {
    caller = by;
    if (!addresses.isEmpty() && members.complete(addresses)) {
      LOG.warn(
          "{}: the data directory is empty, but node {} lists this node as a member of its"
              + " cluster. Joining that cluster, and copying the data from {}",
          settings.self().id(),
          by,
          addresses);
    }
  }
}
