// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.bootstrap;

import io.kvorum.raft.internal.group.log.StoredMembers;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The one decision of a start, which is made before the directory is opened.
 *
 * @param settings name all members, as far as they are known
 */
public record StartPlan(Kind kind, NodeSettings settings) {

  /** What the replica does. */
  public enum Kind {
    /** Goes on with the group that its directory knows. */
    RESTART,
    /** The same for a group of one that is to grow, and must not be a second cluster. */
    GROW,
    /** Begins a group on an empty directory, alone or with the members that the settings name. */
    FOUND,
    /** Becomes a member of a group that runs. */
    JOIN
  }

  /**
   * Decides for the first group of a node. A node that does not know its group waits for it here.
   *
   * @throws io.kvorum.api.UnavailableException if the group is not found in time
   * @throws io.kvorum.api.InvalidArgumentException if the directory or the group does not fit the
   *     settings
   */
  public static StartPlan of(NodeSettings given) {
    DeferredFork.finish(given, given.allowedLevel());
    NodeSettings settings = given.bootstrap() == Bootstrap.LONE ? LoneStart.resolve(given) : given;
    if (!settings.join().isEmpty()) {
      return amongPeers(settings);
    }
    boolean isUsed = Files.exists(settings.dataDir().resolve(ReplicaIdentity.FILE));
    return new StartPlan(isUsed ? Kind.RESTART : Kind.FOUND, settings);
  }

  /**
   * Decides for a replica whose settings name addresses in place of members. The members come from
   * the directory, or else from a node at one of these addresses. Throws as {@link #of} does.
   */
  public static StartPlan amongPeers(NodeSettings settings) {
    Optional<ReplicaIdentity> identity = ReplicaIdentity.find(settings.dataDir());
    identity.ifPresent(found -> found.check(settings));
    boolean grows = DefaultId.isOfGroupOfOne(settings);
    if (grows) {
      DefaultId.checkBeforeStart(settings);
    }
    Map<String, String> stored = storedMembers(settings);
    if (knowsItsGroup(settings, identity.orElse(null), stored.keySet())) {
      return with(grows ? Kind.GROW : Kind.RESTART, settings, stored);
    }
    Map<String, String> found =
        settings.bootstrap() == Bootstrap.SEEDS && settings.replicas() > 0
            ? new Formation(settings, InetAddress::getAllByName).members()
            : Joining.ask(settings);
    return with(
        found.isEmpty() ? Kind.FOUND : Kind.JOIN, DefaultId.amongMembers(settings, found), found);
  }

  private static Map<String, String> storedMembers(NodeSettings settings) {
    try {
      return StoredMembers.read(DataDirectory.log(settings.dataDir(), settings));
    } catch (IOException e) {
      return Map.of(); // a damaged log is reported when it is opened
    }
  }

  private static boolean knowsItsGroup(
      NodeSettings settings, @Nullable ReplicaIdentity identity, Set<String> stored) {
    boolean founds =
        identity != null && identity.isAlone() && settings.bootstrap() == Bootstrap.SEEDS;
    if (stored.equals(Set.of(settings.self().id()))) {
      return founds || identity == null || identity.isAdmitted(); // else an unfinished copy
    }
    return stored.isEmpty() ? founds : stored.contains(settings.self().id());
  }

  private static StartPlan with(Kind kind, NodeSettings settings, Map<String, String> addresses) {
    Map<String, Member> members = new LinkedHashMap<>();
    addresses.forEach((id, address) -> members.put(id, Member.of(id, address)));
    members.put(settings.self().id(), settings.self());
    return new StartPlan(kind, settings.withMembers(members.values()));
  }
}
