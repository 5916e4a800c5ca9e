// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster.restore;

import io.kvorum.api.Commit;
import io.kvorum.api.GroupExistsException;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.StoreReader;
import io.kvorum.api.internal.call.Preconditions;
import io.kvorum.fsm.interpret.FeatureLevel;
import io.kvorum.fsm.interpret.Lineage;
import io.kvorum.raft.internal.cluster.PlacementControl;
import io.kvorum.raft.internal.cluster.Reconciler;
import io.kvorum.raft.internal.cluster.shard.Sharding;
import io.kvorum.raft.internal.cluster.shard.routes.GroupForks;
import io.kvorum.raft.internal.group.AuditEvent;
import io.kvorum.raft.internal.group.Origin;
import io.kvorum.raft.internal.node.Replicas;
import io.kvorum.raft.internal.node.replica.Replica;
import io.kvorum.raft.internal.node.resources.GroupFolder;
import io.kvorum.raft.internal.node.resources.NodeContext;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.store.DurableFiles;
import java.io.IOException;
import java.nio.file.Path;

/** Brings one group with routes back from a backup, while the others go on. Thread-safe. */
public final class GroupRestore {

  private final NodeContext context;
  private final Replica first;
  private final Replicas replicas;
  private final Sharding sharding;
  private final PlacementControl control;
  private final Object restoring = new Object(); // taken before a change of the replicas

  public GroupRestore(Replicas replicas, Sharding sharding, PlacementControl control) {
    this.first = replicas.first();
    this.context = first.context();
    this.replicas = replicas;
    this.sharding = sharding;
    this.control = control;
  }

  /** See {@link io.kvorum.raft.KvGroups#restore}. */
  public Commit run(String name, Path source, Origin origin) {
    GroupFolder.checkName(name);
    Preconditions.notNull(source, "source");
    first.state().lifecycle().check();
    if (!sharding.isRouted(name)) {
      throw new InvalidArgumentException(
          "group "
              + name
              + " has no routes, so it cannot be restored into this sharded store; restore its"
              + " backup as a new cluster");
    }
    // A first group from a store of 0.2 has no history before that.
    first
        .level()
        .raise(
            FeatureLevel.FLOOR, context.scheduler().deadline(context.settings().requestTimeout()));
    synchronized (restoring) {
      try {
        Commit last =
            restoreLost(name, Restore.ofGroup(source, name, Lineage.of(first.state().store())));
        context
            .audit()
            .log(
                AuditEvent.of("restore", origin)
                    .with("group", name)
                    .with("source", source)
                    .with("commit", last.timestamp()));
        return last;
      } catch (IOException e) {
        throw Replicas.unusable(name, e);
      }
    }
  }

  private Commit restoreLost(String name, Path source) throws IOException {
    GroupFolder scratch = GroupFolder.scratch(context.directory());
    checkLost(name);
    Deadline nextPoll = context.scheduler().deadline(context.settings().requestTimeout());
    try {
      Commit last =
          RestoredDirectory.fillInCluster(
              replicas.alone(new GroupFolder(name, scratch.path())),
              context.blobs().store(),
              source,
              sharding.forks().forkedAt(name),
              store -> checkRestored(name, store));
      if (nextPoll.hasPassed()) { // its members may have come back meanwhile
        checkLost(name);
      }
      control.placeAlone(name);
      first.state().lifecycle().check();
      var _ = replicas.replace(name, scratch);
      return last;
    } finally {
      DurableFiles.deleteTree(scratch.path());
    }
  }

  private void checkRestored(String name, StoreReader restored) {
    sharding.forks().checkRanges(name, restored);
    replicas.runExclusively( // or the replica could close meanwhile
        () -> {
          first.state().lifecycle().check();
          replicas
              .find(name)
              .filter(old -> !Reconciler.wasNeverRouted(old))
              .ifPresent(old -> GroupForks.checkOrigin(name, Lineage.of(restored), old.lineage()));
        });
  }

  private void checkLost(String name) {
    if (sharding.isAnswered(name)) {
      throw new GroupExistsException(
          "a majority of group "
              + name
              + " is still reachable, so the restore was refused; nothing was changed");
    }
  }
}
