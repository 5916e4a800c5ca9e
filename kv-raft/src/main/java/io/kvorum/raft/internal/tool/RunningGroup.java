// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.tool;

import io.kvorum.api.GroupMember;
import io.kvorum.api.UnavailableException;
import io.kvorum.raft.internal.node.NodeSettings;
import io.kvorum.raft.internal.protocol.PeerAnswer;
import io.kvorum.raft.internal.protocol.PeerRequest;
import io.kvorum.raft.internal.protocol.Refusal;
import io.kvorum.raft.internal.raft.Conditions;
import io.kvorum.raft.internal.raft.MembersChange;
import io.kvorum.raft.internal.remote.LeaderCache;
import io.kvorum.raft.internal.remote.LeaderCache.Told;
import io.kvorum.raft.internal.remote.RemoteReplica;
import io.kvorum.raft.internal.remote.TlsHint;
import io.kvorum.raft.internal.rpc.GrpcNetwork;
import io.kvorum.raft.internal.rpc.HostNames;
import io.kvorum.raft.internal.rpc.Network;
import io.kvorum.raft.internal.rpc.PeerLinks;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Ticker;
import io.kvorum.raft.internal.tls.Dialling;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A group that runs elsewhere, reached through the ports of its members. It finds the members and
 * the leader by the client's {@link LeaderCache}; one address that answers is enough. Thread-safe.
 */
public final class RunningGroup implements AutoCloseable {

  private static final int LONGEST_ANSWER_BYTES = 1024 * 1024;

  /** How long slow members are asked again: a first connection on a busy host takes seconds. */
  private static final Duration SEARCH = Duration.ofSeconds(10);

  /** A replica that has found no answer in time still says why. */
  private static final Duration GRACE = Duration.ofSeconds(10);

  private final List<String> addresses;
  private final Duration timeout;
  private final Network network;
  private final @Nullable String name;
  private final View first;
  private final Ticker ticker;
  private @Nullable View further; // guarded by this
  private final MembersChange change;

  /**
   * Connects when it is first asked.
   *
   * @param addresses {@code host:port} of one or more members
   * @param timeout of each call
   * @param dialling in plain text, or by TLS with a certificate of a member
   * @throws io.kvorum.api.InvalidArgumentException if an address is invalid
   */
  public RunningGroup(List<String> addresses, Duration timeout, Dialling dialling, Ticker ticker) {
    this(addresses, timeout, dialling, null, ticker);
  }

  /**
   * Connects to a further group of these nodes.
   *
   * @param name as in {@link io.kvorum.raft.KvGroups}; null: their first group
   */
  public RunningGroup(
      List<String> addresses,
      Duration timeout,
      Dialling dialling,
      @Nullable String name,
      Ticker ticker) {
    this.ticker = ticker;
    this.change = new MembersChange(this::ask, member -> askCondition(member.address()), ticker);
    Deadline.checkTimeout(timeout, "timeout");
    this.addresses = addresses.stream().map(String::trim).toList();
    this.addresses.forEach(HostNames::check);
    this.timeout = timeout;
    this.network = new GrpcNetwork(dialling);
    this.name = name;
    this.first = new View(null, null);
  }

  /**
   * The members as the leader sees them, by name; without a leader, as the first member that
   * answers sees them.
   *
   * @throws UnavailableException if none of the addresses answers in time
   */
  public SortedMap<String, GroupMember> members() {
    return Conditions.addTo(
            view().leaderOrContact().view().members(),
            member -> askCondition(member.address()),
            ticker)
        .join();
  }

  private CompletableFuture<PeerAnswer> askCondition(String address) {
    return view().links.ask(address, new PeerRequest.AskCondition());
  }

  /** See {@link io.kvorum.raft.KvNode#addMember}. */
  public void add(String id, String address) {
    change.add(id, address, timeout);
  }

  /** See {@link io.kvorum.raft.KvNode#removeMember}. */
  public void remove(String id) {
    change.remove(id, timeout);
  }

  /** See {@link io.kvorum.raft.KvNode#replaceMember}. */
  public void replace(String old, String id, String address) {
    change.replace(old, id, address, timeout);
  }

  /**
   * Asks the replica that leads. The future fails with UnavailableException when there is none, and
   * may stay open for some time, so the caller keeps a deadline.
   */
  public CompletableFuture<PeerAnswer> ask(PeerRequest request) {
    try {
      Told told = view().leaderOrContact();
      if (!told.isOfLeader()) {
        throw new UnavailableException("the group has no leader", null);
      }
      return view().links.ask(told.node(), request);
    } catch (UnavailableException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  /**
   * Makes calls that one replica must answer, to the first member that is reached.
   *
   * @param calls gets its address, which is also its name in the links, and the links; they are
   *     closed with this group
   * @throws UnavailableException if none of the addresses answers
   */
  public <T> T withOne(BiFunction<String, PeerLinks, T> calls) {
    return calls.apply(view().contact().node(), view().links);
  }

  /* The id of a further group follows from the name of the cluster. */
  private synchronized View view() {
    if (name == null) {
      return first;
    } else if (further == null) {
      Map<String, String> report =
          new RemoteReplica(first.contact().node(), first.links, ticker).status();
      further = new View(NodeSettings.groupId(report.getOrDefault("cluster", ""), name), first);
    }
    return further;
  }

  /** One group of the nodes, and the connections to it. */
  private final class View {
    final LeaderCache cache;
    final PeerLinks links;

    /** Both arguments are null for the first group. */
    View(@Nullable UUID group, @Nullable View ofFirst) {
      cache = new LeaderCache(group, this::askMembers, this::nodes, null, ticker);
      links =
          ofFirst == null
              ? PeerLinks.ofClient(
                  cache::addresses, network, LONGEST_ANSWER_BYTES, timeout.plus(GRACE))
              : ofFirst.links.inGroup(group, cache::addresses);
    }

    private Set<String> nodes() {
      Set<String> nodes = new LinkedHashSet<>(addresses);
      nodes.addAll(cache.addresses().keySet());
      return nodes;
    }

    /* A failure becomes a refusal whose words tell the operator what to do. */
    private CompletableFuture<PeerAnswer> askMembers(String node, PeerRequest request) {
      return links
          .call(node, new PeerRequest.AskMembers(), ticker, timeout.toMillis())
          .thenApply(
              response -> {
                if (response.failure().isPresent()) {
                  return unavailable(response.why() + TlsHint.of(network, response.cause()));
                } else if (response.isInvalid()) {
                  return unavailable("it runs version 0.1, which does not tell its members");
                }
                return response
                    .answer()
                    .map(PeerAnswer.class::cast)
                    .orElseGet(() -> unavailable(response.why()));
              });
    }

    /** The first node that answers, beginning with the given addresses. */
    Told contact() {
      Deadline search = ticker.deadline(timeout.compareTo(SEARCH) < 0 ? timeout : SEARCH);
      while (true) {
        Optional<Told> told = cache.askFirst().join();
        if (told.isPresent()) {
          return told.get();
        }
        Map<String, String> troubles = cache.troubles();
        if (search.hasPassed() || !troubles.containsValue(LeaderCache.NO_ANSWER)) {
          throw new UnavailableException(
              addresses.stream()
                  .map(address -> address + " (" + troubles.get(address) + ")")
                  .collect(Collectors.joining(", ", "no member of a group answers at ", "")),
              null);
        }
      }
    }

    Told leaderOrContact() {
      Told contact = contact();
      return contact.isOfLeader()
          ? contact
          : cache.askLeader(contact.view()).join().orElse(contact);
    }
  }

  private static PeerAnswer unavailable(String why) {
    return new PeerAnswer.Refused(Refusal.UNAVAILABLE, why);
  }

  @Override
  public void close() {
    first.links.close(); // a further group borrows them
  }
}
