// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.startup;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.raft.internal.group.log.StoredMembers;
import io.kvorum.raft.internal.node.resources.Bootstrap;
import io.kvorum.raft.internal.node.resources.DataDirectory;
import io.kvorum.raft.internal.node.resources.GroupSettings;
import io.kvorum.raft.internal.node.resources.PeerAddress;
import io.kvorum.raft.internal.node.resources.ReplicaIdentity;
import io.kvorum.store.DirectoryLock;
import io.kvorum.store.DurableFiles;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The group with which a replica starts. It is found before the directory is opened.
 *
 * @param settings name all members, as far as they are known
 * @param grows whether a directory that ran alone now has seeds; see {@link
 *     DefaultId#checkAfterStart}
 */
public record StartPlan(GroupSettings settings, boolean grows) {

  /**
   * Decides for the first group of a node. A node that does not know its group waits for it here.
   *
   * @throws io.kvorum.api.UnavailableException if the group is not found in time
   * @throws InvalidArgumentException if the directory or the group does not fit the settings
   */
  public static StartPlan of(GroupSettings given) {
    DeferredFork.finish(given);
    GroupSettings settings = given.bootstrap() == Bootstrap.LONE ? LoneStart.resolve(given) : given;
    if (!settings.join().isEmpty()) {
      return amongPeers(settings);
    }
    if (settings.members().size() == 1
        && !Files.exists(settings.dataDir().resolve(ReplicaIdentity.FILE))) {
      settings.node().startup().founding().checkAlone(settings);
    }
    return new StartPlan(settings, false);
  }

  /**
   * Decides for a replica whose settings name addresses in place of members. The members come from
   * the directory, or else from a node at one of these addresses. Throws as {@link #of} does.
   */
  public static StartPlan amongPeers(GroupSettings settings) {
    Optional<ReplicaIdentity> identity = ReplicaIdentity.find(settings.dataDir());
    identity.ifPresent(found -> found.check(settings));
    boolean grows = DefaultId.isOfGroupOfOne(settings);
    if (grows) {
      DefaultId.checkBeforeStart(settings);
    }
    Map<String, String> stored = storedMembers(settings);
    if (knowsItsGroup(settings, identity.orElse(null), stored.keySet())) {
      return new StartPlan(withMembers(settings, stored), grows);
    }
    if (settings.bootstrap() == Bootstrap.SEEDS && settings.node().replicas() > 0) {
      return ofFormation(settings);
    }
    return among(settings, MemberDiscovery.ask(settings));
  }

  /* The node tells the seeds that its directory is empty, so nothing may fill it meanwhile. */
  private static StartPlan ofFormation(GroupSettings settings) {
    Path root = settings.dataDir().toAbsolutePath().normalize();
    try {
      DurableFiles.create(root);
      try (DirectoryLock lock = DirectoryLock.take(root)) {
        Formation formation = new Formation(settings, InetAddress::getAllByName);
        Map<String, String> found = formation.members();
        return among(settings.foundedBy(formation.emptySeeds()), found);
      }
    } catch (IOException e) {
      throw DataDirectory.unusable(root, e);
    }
  }

  /**
   * Prepares the directory of the first replica of a new group; durable on return.
   *
   * @throws InvalidArgumentException if it holds a replica's data, a seed answers, or the settings
   *     name a group; nothing was changed
   */
  public static void init(GroupSettings settings) {
    if (!settings.mayFound()) {
      throw new InvalidArgumentException(
          "founding a group requires seeds(...) and cannot be combined with group(...)");
    }
    if (ReplicaIdentity.find(settings.dataDir()).isPresent()) {
      throw new InvalidArgumentException(
          "cannot create a new group: "
              + settings.dataDir()
              + " already holds the data of a replica; a group is founded once, not at each"
              + " start");
    }
    MemberDiscovery.checkNoGroup(settings);
    DataDirectory.open(settings).close();
  }

  private static StartPlan among(GroupSettings settings, Map<String, String> found) {
    return new StartPlan(withMembers(DefaultId.amongMembers(settings, found), found), false);
  }

  private static Map<String, String> storedMembers(GroupSettings settings) {
    try {
      return StoredMembers.read(DataDirectory.log(settings.dataDir(), settings));
    } catch (IOException e) {
      return Map.of(); // a damaged log is reported when it is opened
    }
  }

  private static boolean knowsItsGroup(
      GroupSettings settings, @Nullable ReplicaIdentity identity, Set<String> stored) {
    boolean founds =
        identity != null && identity.isAlone() && settings.bootstrap() == Bootstrap.SEEDS;
    if (stored.equals(Set.of(settings.self().id()))) {
      return founds || identity == null || identity.isAdmitted(); // else an unfinished copy
    }
    return stored.isEmpty() ? founds : stored.contains(settings.self().id());
  }

  private static GroupSettings withMembers(GroupSettings settings, Map<String, String> addresses) {
    Map<String, PeerAddress> members = new LinkedHashMap<>();
    addresses.forEach((id, address) -> members.put(id, PeerAddress.of(id, address)));
    members.put(settings.self().id(), settings.self());
    return settings.withMembers(members.values());
  }
}
