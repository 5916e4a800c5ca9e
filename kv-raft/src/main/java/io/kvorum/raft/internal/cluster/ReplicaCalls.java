// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster;

import io.kvorum.api.GroupExistsException;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KvException;
import io.kvorum.api.internal.call.Blocking;
import io.kvorum.raft.internal.cluster.placement.PlacementCatalog;
import io.kvorum.raft.internal.cluster.shard.Sharding;
import io.kvorum.raft.internal.node.HostedReplica;
import io.kvorum.raft.internal.node.Replicas;
import io.kvorum.raft.internal.node.replica.Replica;
import io.kvorum.raft.internal.node.resources.NodeContext;
import io.kvorum.raft.internal.node.resources.PeerAddress;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts and ends this node's replicas of additional groups on request, and refuses a second group
 * of one name. A call runs in the caller's thread. Thread-safe.
 */
public final class ReplicaCalls {

  private static final Logger LOG = LoggerFactory.getLogger(ReplicaCalls.class);
  private static final Duration NOTE_TIMEOUT = Duration.ofSeconds(2);

  private final NodeContext context;
  private final Replica first;
  private final Replicas replicas;
  private final Sharding sharding;
  private final ClusterMonitor monitor;
  private final PlacementControl control;

  public ReplicaCalls(
      NodeContext context,
      Replicas replicas,
      Sharding sharding,
      ClusterMonitor monitor,
      PlacementControl control) {
    this.context = context;
    this.first = replicas.first();
    this.replicas = replicas;
    this.sharding = sharding;
    this.monitor = monitor;
    this.control = control;
  }

  /**
   * Starts a replica that founds its group with these members, or joins the group if it runs.
   *
   * @param members {@code id=host:port,...}, this node included
   * @throws GroupExistsException if that would be a second group of this name
   */
  public HostedReplica add(String name, String members) {
    Set<String> given = PeerAddress.group(members).keySet();
    HostedReplica added =
        replicas.exclusively(() -> {
          checkMayStart(name);
          Optional<ClusterView.Configuration> existing =
              replicas.wouldStartEmpty(name) ? existing(name, given) : Optional.empty();
          return existing
              .filter(group -> !group.members().keySet().equals(given))
              .map(group -> replicas.join(name, group.members()))
              .orElseGet(() -> replicas.found(name, members));
        });
    noteUnplaced();
    return added;
  }

  /**
   * Tells the first group of the groups that only some nodes know, so that a backup misses them
   * while those nodes are down. A group needs no other group to come or go, so each round of the
   * reconciler makes up for a note that has failed.
   */
  void noteUnplaced() {
    PlacementCatalog catalog = sharding.knownPlacement();
    Set<String> nodes = first.membership().all().keySet();
    Set<String> names = new TreeSet<>();
    for (HostedReplica hosted : replicas.additional().values()) {
      boolean isOnAll =
          hosted
              .running()
              .filter(own -> own.membership().all().keySet().containsAll(nodes))
              .isPresent();
      if (!isOnAll && !hosted.isRemoved() && !catalog.content().containsGroups(hosted.name())) {
        names.add(hosted.name());
      }
    }
    sharding.knownGroups().forEach(names::remove);
    if (!names.equals(catalog.unplaced(context.id())) && first.leader().isPresent()) {
      try {
        control.noteUnplaced(names, context.scheduler().deadline(NOTE_TIMEOUT));
      } catch (KvException e) {
        LOG.debug("{}: the groups {} are not noted yet", context.id(), names, e);
      }
    }
  }

  /* The group that a new replica with these members belongs to; empty if it may found one. */
  private Optional<ClusterView.Configuration> existing(String name, Set<String> members) {
    ClusterView view = Blocking.join(monitor.pollPatiently());
    // A group of one begins at once, and a node on an empty disk has no routes of its own yet.
    boolean asksForRoutes =
        members.size() == 1
            && !first.hasTakenPart()
            && view.reporters().size() > view.members().size() / 2;
    boolean isRouted =
        asksForRoutes ? sharding.isRouted(name) : sharding.knownGroups().contains(name);
    List<ClusterView.Configuration> found = view.named(name);
    Optional<ClusterView.Configuration> meant =
        found.stream().filter(group -> group.hasAnyOf(members)).findFirst();
    if (meant.isPresent()) {
      return meant;
    } else if (!found.isEmpty()
        && (members.size() > 1
            || sharding.knownPlacement().groups().containsKey(name)
            || sharding.isRouted(name))) {
      // Without routes or placement, each node may keep a group of one under the same name.
      throw new GroupExistsException(
          "group "
              + name
              + " already exists with the members "
              + found.get(0).members().keySet()
              + ": call groups().join(name) to join it, or choose another name");
    } else if (isRouted && view.reporters().containsAll(members)) {
      throw new GroupExistsException(
          "group "
              + name
              + " cannot be created: it already has routes, but none of the nodes "
              + members
              + " has the group's data: start the nodes that host the group, or restore a backup");
    }
    return Optional.empty();
  }

  /** Starts a replica that joins a group of other nodes. */
  public HostedReplica join(String name) {
    return replicas.exclusively(() -> {
      checkMayStart(name);
      // A replica that was added while the group could not be reached does not ask to join.
      if (replicas.running(name).filter(Replica::waitsToBeAdded).isPresent()) {
        List<ClusterView.Configuration> found = Blocking.join(monitor.pollPatiently()).named(name);
        if (!found.isEmpty() && !found.get(0).has(context.id())) {
          replicas.unload(name);
          return replicas.join(name, found.get(0).members());
        }
      }
      return replicas.join(name);
    });
  }

  void checkMayStart(String name) {
    replicas.checkOpen();
    sharding.checkNotRetired(name);
  }

  /**
   * Ends a replica.
   *
   * @throws InvalidArgumentException if the routes or the placement need it
   */
  public void remove(String name, boolean deleteData) {
    replicas.runExclusively(() -> {
      boolean isMember = !replicas.get(name).isRemoved();
      if (isMember && sharding.isRouted(name)) {
        throw new InvalidArgumentException(
            "group "
                + name
                + " cannot be removed while it has routes (key ranges assigned to it); move"
                + " its keys away and retire it instead");
      } else if (isMember
          && context.settings().replicas() > 0
          && sharding.knownPlacement().wants(name, context.id())) {
        throw new InvalidArgumentException(
            "cannot remove the replica, because the cluster has placed group "
                + name
                + " on this node: drain the node instead");
      } else if (deleteData) {
        replicas.delete(name);
      } else {
        replicas.stop(name);
      }
    });
    noteUnplaced();
  }

  /**
   * Checks the groups that are to get their first routes.
   *
   * @throws GroupExistsException if there are two of one name
   */
  public void checkUnique(Collection<String> names) {
    if (sharding.knownGroups().containsAll(names)) {
      return;
    }
    ClusterView view = Blocking.join(monitor.pollPatiently());
    for (String name : names) {
      List<Set<String>> twins =
          view.named(name).stream().map(group -> group.members().keySet()).toList();
      if (twins.size() > 1) {
        throw new GroupExistsException(
            "several groups are named "
                + name
                + ", with the members "
                + twins
                + ": remove all but one of these groups");
      }
    }
  }
}
