// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.startup;

import io.kvorum.api.GroupMember;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.internal.call.Blocking;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.Response;
import io.kvorum.raft.internal.net.rpc.MemberLookup;
import io.kvorum.raft.internal.net.rpc.PeerLinks;
import io.kvorum.raft.internal.node.resources.Bootstrap;
import io.kvorum.raft.internal.node.resources.GroupSettings;
import io.kvorum.raft.internal.runtime.Deadline;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/** Finds out the members of the group that a replica joins. */
public final class MemberDiscovery {

  private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(200);
  private static final long TELLING_MILLIS = 500; // a shorter try knows only that it was short
  private static final long SILENCE_MILLIS = 2_000;
  private static final long SLOW_ANSWER_MILLIS = 5_000;
  static final int MAX_ANSWER_BYTES = 1024 * 1024;

  private MemberDiscovery() {}

  /**
   * The address of each voter, as a member at one of the given addresses reports them.
   *
   * @throws UnavailableException if no member answers within the request timeout
   * @throws InvalidArgumentException if the group belongs to another cluster
   */
  static Map<String, String> ask(GroupSettings settings) {
    Deadline deadline = settings.node().scheduler().deadline(settings.node().requestTimeout());
    Map<String, String> silent = new TreeMap<>();
    while (true) {
      Collection<String> addresses = addresses(settings);
      // A node that does not answer leaves time to ask the others, and all of them again.
      long longest = settings.node().requestTimeout().toMillis() / (2L * addresses.size());
      for (String address : addresses) {
        long millis = Math.max(1, deadline.atMost(longest).remainingMillis());
        Response<PeerAnswer.Members> response = askMembers(settings, address, millis);
        PeerAnswer.Members members = response.answer().orElse(null);
        if (members != null) {
          try {
            check(settings, address, members);
          } catch (Clash e) {
            throw new InvalidArgumentException(String.valueOf(e.getMessage()));
          }
          if (members.addresses().containsKey(members.self())) {
            return members.addresses();
          }
        }
        // A replica that is no member may know only the members of long ago.
        String why = members == null ? response.why() : "it is not a member yet";
        if (millis >= TELLING_MILLIS || !silent.containsKey(address)) {
          silent.put(address, why);
        }
      }
      if (deadline.hasPassed()) {
        throw new UnavailableException(
            "replica "
                + settings.self().id()
                + " cannot join: no member of the group answered within "
                + settings.node().requestTimeout()
                + ": "
                + silent
                + (settings.bootstrap() == Bootstrap.SEEDS
                    ? ". If the cluster is new, set replicas(3) (in Spring Boot:"
                        + " kvorum.replicas=3) and start all seeds together to form it."
                        + " Alternatively, create the cluster with 'kv init'"
                    : ""),
            null);
      }
      settings.node().scheduler().pause(PAUSE_NANOS, "while joining a group");
    }
  }

  /** Refuses to found a group if one of the seeds is a member of it already. */
  public static void checkNoGroup(GroupSettings settings) {
    running(settings, addresses(settings))
        .forEach((address, members) -> {
          if (isOfGroup(settings, members)) {
            throw new InvalidArgumentException(
                "cluster "
                    + settings.cluster()
                    + " exists already, at "
                    + address
                    + "; start this replica without init to join it");
          }
        });
  }

  /** The answers of the replicas that run at these addresses, within the request timeout. */
  static Map<String, PeerAnswer.Members> running(
      GroupSettings settings, Collection<String> addresses) {
    long millis = settings.node().requestTimeout().toMillis() / Math.max(1, addresses.size());
    Map<String, PeerAnswer.Members> answers = new LinkedHashMap<>();
    for (String address : addresses) {
      askMembers(settings, address, millis)
          .answer()
          .ifPresent(reply -> answers.put(address, reply));
    }
    return answers;
  }

  static Collection<String> addresses(GroupSettings settings) {
    return settings.bootstrap() == Bootstrap.SEEDS
        ? Seeds.of(settings).addresses()
        : settings.join();
  }

  private static Response<PeerAnswer.Members> askMembers(
      GroupSettings settings, String address, long millis) {
    try (PeerLinks links = link(settings, address)) {
      return Blocking.join(
          new MemberLookup(links, settings.node().scheduler(), millis).ask(address));
    }
  }

  private static PeerLinks link(GroupSettings settings, String address) {
    return PeerLinks.to(
        address,
        settings.profile().name() == null ? null : settings.id(),
        settings.node().network(),
        MAX_ANSWER_BYTES,
        settings.node().requestTimeout());
  }

  static boolean isOfGroup(GroupSettings settings, PeerAnswer.Members members) {
    return members.group().equals(settings.id());
  }

  /** Refuses a group of another name, and one in which this replica's id or address is in use. */
  static void check(GroupSettings settings, String address, PeerAnswer.Members members)
      throws Clash {
    if (!isOfGroup(settings, members)) {
      throw ofAnotherCluster(settings, address);
    }
    if (members.self().equals(settings.self().id())) {
      throw Clash.ofId(address, members.self());
    }
    GroupMember listed = members.members().get(settings.self().id());
    if (listed != null
        && !listed.address().equals(settings.self().address())
        && answers(settings, listed)) {
      throw Clash.ofId(listed.address(), listed.id());
    }
    for (GroupMember other : members.members().values()) {
      if (other.address().equals(settings.self().address())
          && !other.id().equals(settings.self().id())
          && answers(settings, other)) {
        throw Clash.ofAddress(other.address(), other.id(), settings.self().id());
      }
    }
  }

  /* Whether a member still runs at its address. */
  private static boolean answers(GroupSettings settings, GroupMember listed) {
    long millis = listed.reachable() ? SLOW_ANSWER_MILLIS : SILENCE_MILLIS;
    return askMembers(settings, listed.address(), millis)
        .answer()
        .filter(reply -> isOfGroup(settings, reply) && reply.self().equals(listed.id()))
        .isPresent();
  }

  static InvalidArgumentException ofAnotherCluster(GroupSettings settings, String address) {
    return new InvalidArgumentException(
        "the replica at "
            + address
            + " does not belong to cluster "
            + settings.cluster()
            + ": give all nodes the same cluster name, or correct that address");
  }

  /** Two running nodes have one id, or one address. */
  static final class Clash extends Exception {
    private static final long serialVersionUID = 1L;

    private Clash(String message) {
      super(message);
    }

    static Clash ofId(String address, String id) {
      return new Clash(
          "the replica at "
              + address
              + " also has the id "
              + id
              + ": give each replica an id of its own");
    }

    static Clash ofAddress(String address, String id, String otherId) {
      return new Clash(
          "the replicas "
              + id
              + " and "
              + otherId
              + " both have the address "
              + address
              + ": give each replica the address at which the others reach it");
    }
  }
}
