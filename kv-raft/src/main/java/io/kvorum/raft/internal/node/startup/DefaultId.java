// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.startup;

import io.kvorum.api.GroupMember;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.node.resources.GroupSettings;
import io.kvorum.raft.internal.node.resources.ReplicaIdentity;
import io.kvorum.store.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * The id of a node that has seeds and was given no id. The first of these rules that applies
 * decides:
 *
 * <ol>
 *   <li>The directory holds a group of one: the node keeps the id of the directory. So the node of
 *       a first try grows into a cluster.
 *   <li>The directory has kept its id on this host before: the node keeps it again.
 *   <li>The directory is empty, and the cluster misses a member at the node's address: the node is
 *       that member, after a lost disk.
 *   <li>The id is the first label of the host name.
 * </ol>
 *
 * <p>A member's directory is thus tied to its host, and a copy on a second host is refused. A group
 * of one is tied to no host, so the seeds are asked whether the node would be a second cluster.
 */
public final class DefaultId {

  /** An empty file in a directory that has met another cluster at its seeds. */
  private static final String OUTGROWN = "OUTGROWN";

  private DefaultId() {}

  /** The id by the first two rules, or else that of the host. */
  public static String of(Path directory, String hostId) {
    return ReplicaIdentity.find(directory)
        .filter(identity -> hostId.equals(identity.host()) || identity.holdsGroupOfOne())
        .map(ReplicaIdentity::replica)
        .orElse(hostId);
  }

  /**
   * The settings with the id by the third rule, if that applies.
   *
   * @param members the address of each member of the cluster, by id
   */
  static GroupSettings amongMembers(GroupSettings settings, Map<String, String> members) {
    String address = settings.self().address();
    if (settings.node().startup().hostId() == null
        || members.containsKey(settings.self().id())
        || ReplicaIdentity.find(settings.dataDir()).isPresent()) {
      return settings;
    }
    return members.keySet().stream()
        .filter(id -> address.equals(members.get(id)))
        .findFirst()
        .filter(id -> MemberDiscovery.running(settings, List.of(address)).isEmpty())
        .map(settings::withId)
        .orElse(settings);
  }

  /** Whether the node has its id by the first rule, and so must pass the two checks. */
  static boolean isOfGroupOfOne(GroupSettings settings) {
    String hostId = settings.node().startup().hostId();
    return hostId != null
        && !hostId.equals(settings.self().id())
        && ReplicaIdentity.find(settings.dataDir())
            .filter(ReplicaIdentity::holdsGroupOfOne)
            .isPresent();
  }

  /**
   * Refuses the start if a seed runs in a cluster that does not have this node as its member. The
   * directory remembers that, or a later try would succeed while that cluster is silent.
   */
  static void checkBeforeStart(GroupSettings settings) {
    String id = settings.self().id();
    Path note = settings.dataDir().resolve(OUTGROWN);
    if (Files.exists(note)) {
      throw new InvalidArgumentException(
          "cannot start: "
              + settings.dataDir()
              + " holds the data of a standalone node, which cannot be merged into a cluster"
              + " (an earlier start met another cluster at the seeds). To join it, move the"
              + " directory away. To build the cluster from this directory instead, set the id"
              + " to "
              + id);
    }
    try {
      refuse(settings, seed -> seed.self().equals(id) || !listsSelf(settings, seed));
    } catch (InvalidArgumentException refusal) {
      // An answer at the node's own address comes from an earlier process on this directory.
      if (MemberDiscovery.running(settings, List.of(settings.self().address())).isEmpty()) {
        try {
          DurableFiles.replace(note, new byte[0]);
        } catch (IOException e) {
          refusal.addSuppressed(e);
        }
      }
      throw refusal;
    }
  }

  /**
   * Refuses a node that listens already if another one runs under its id, or without it. Of two
   * nodes that start at the same time and have both passed the first check, at least one fails this
   * one.
   */
  public static void checkAfterStart(GroupSettings settings) {
    String id = settings.self().id();
    refuse(
        settings,
        seed ->
            seed.self().equals(id) ? !listsSelf(settings, seed) : !seed.members().containsKey(id));
  }

  private static boolean listsSelf(GroupSettings settings, PeerAnswer.Members seed) {
    GroupMember listed = seed.members().get(settings.self().id());
    return listed != null && listed.address().equals(settings.self().address());
  }

  private static void refuse(GroupSettings settings, Predicate<PeerAnswer.Members> isRival) {
    MemberDiscovery.running(settings, MemberDiscovery.addresses(settings))
        .forEach((address, seed) -> {
          if (isRival.test(seed)) {
            throw new InvalidArgumentException(
                settings.dataDir()
                    + " holds the data of standalone replica "
                    + settings.self().id()
                    + ", but replica "
                    + seed.self()
                    + " at "
                    + address
                    + " is already in a cluster. Only one directory can grow into a cluster,"
                    + " because data cannot be merged. Keep one data directory, and move"
                    + " the others away so that their nodes can join");
          }
        });
  }
}
