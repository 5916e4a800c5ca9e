// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.tool;

import io.kvorum.api.GroupMember;
import io.kvorum.api.UnavailableException;
import io.kvorum.raft.internal.node.NodeSettings;
import io.kvorum.raft.internal.protocol.PeerAnswer;
import io.kvorum.raft.internal.protocol.PeerRequest;
import io.kvorum.raft.internal.protocol.Refusal;
import io.kvorum.raft.internal.ratis.Conditions;
import io.kvorum.raft.internal.ratis.MembersChange;
import io.kvorum.raft.internal.remote.RemoteReplica;
import io.kvorum.raft.internal.remote.TlsHint;
import io.kvorum.raft.internal.rpc.HostNames;
import io.kvorum.raft.internal.rpc.PeerLinks;
import io.kvorum.raft.internal.runtime.CompletionCause;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.tls.Dialling;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * A group that runs elsewhere, reached through the ports of its members. It follows the members and
 * the leader by itself; one address that answers is enough. Thread-safe.
 */
public final class RunningGroup implements AutoCloseable {

  private static final int LONGEST_ANSWER_BYTES = 1024 * 1024;
  private static final long ANSWER_MILLIS = 2_000;

  /** How long slow members are asked again: a first connection on a busy host takes seconds. */
  private static final Duration SEARCH = Duration.ofSeconds(10);

  /** A replica that has found no answer in time still says why. */
  private static final Duration GRACE = Duration.ofSeconds(10);

  private final List<String> addresses;
  private final Duration timeout;
  private final Dialling dialling;
  private final @Nullable String name;
  private final Map<String, PeerLinks> links = new ConcurrentHashMap<>();
  private final MembersChange change =
      new MembersChange(this::ask, member -> askCondition(member.address()));

  /**
   * Connects when it is first asked.
   *
   * @param addresses {@code host:port} of one or more members
   * @param timeout of each call
   * @param dialling in plain text, or by TLS with a certificate of a member
   * @throws io.kvorum.api.InvalidArgumentException if an address is none
   */
  public RunningGroup(List<String> addresses, Duration timeout, Dialling dialling) {
    this(addresses, timeout, dialling, null);
  }

  /**
   * The same for a further group of these nodes.
   *
   * @param name as in {@link io.kvorum.raft.KvGroups}; null: their first group
   */
  public RunningGroup(
      List<String> addresses, Duration timeout, Dialling dialling, @Nullable String name) {
    Deadline.checkTimeout(timeout, "timeout");
    this.addresses = addresses.stream().map(String::trim).toList();
    this.addresses.forEach(HostNames::check);
    this.timeout = timeout;
    this.dialling = dialling;
    this.name = name;
  }

  /**
   * The members as the leader sees them, by name; as the first that answers when nobody leads.
   *
   * @throws UnavailableException if none of the addresses answers in time
   */
  public SortedMap<String, GroupMember> members() {
    return Conditions.addTo(roster(), member -> askCondition(member.address())).join();
  }

  private CompletableFuture<PeerAnswer> askCondition(String address) {
    return link(address).ask(address, new PeerRequest.AskCondition());
  }

  private SortedMap<String, GroupMember> roster() {
    PeerAnswer.Members first = first().getValue();
    Optional<GroupMember> leads =
        first.members().values().stream().filter(GroupMember::leads).findFirst();
    if (leads.isPresent() && !leads.get().id().equals(first.self())) {
      try {
        if (ask(leads.get().address()) instanceof PeerAnswer.Members told) {
          return told.members();
        }
      } catch (CompletionException e) {
        return first.members(); // they are about to miss it themselves
      }
    }
    return first.members();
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
    SortedMap<String, GroupMember> members;
    try {
      members = roster();
    } catch (UnavailableException e) {
      return CompletableFuture.failedFuture(e);
    }
    return members.values().stream()
        .filter(GroupMember::leads)
        .findFirst()
        .map(member -> link(member.address()).ask(member.address(), request))
        .orElseGet(
            () ->
                CompletableFuture.failedFuture(
                    new UnavailableException("the group has no leader", null)));
  }

  /**
   * Makes calls that one replica must answer, of the first member that is reached.
   *
   * @param calls gets its address, which is also its name in the links, and the links; they are
   *     closed with this group
   * @throws UnavailableException if none of the addresses answers
   */
  public <T> T withOne(BiFunction<String, PeerLinks, T> calls) {
    String address = first().getKey();
    return calls.apply(address, link(address));
  }

  /* The first address that answers, and what it says. */
  private Map.Entry<String, PeerAnswer.Members> first() {
    return first(Deadline.after(timeout.compareTo(SEARCH) < 0 ? timeout : SEARCH));
  }

  private Map.Entry<String, PeerAnswer.Members> first(Deadline search) {
    boolean isSlow = false;
    List<String> silent = new ArrayList<>();
    for (String address : addresses) {
      String why;
      try {
        PeerAnswer answer = ask(address);
        if (answer instanceof PeerAnswer.Members told) {
          return Map.entry(address, told);
        }
        why = answer instanceof PeerAnswer.Refused refused ? reason(refused) : answer.toString();
      } catch (CompletionException e) {
        isSlow |= CompletionCause.of(e) instanceof TimeoutException;
        why = CompletionCause.reason(e) + TlsHint.of(dialling, e);
      } catch (UnavailableException e) {
        why = String.valueOf(e.getMessage());
      }
      silent.add(address + " (" + why + ")");
    }
    if (isSlow && !search.hasPassed()) {
      return first(search);
    }
    throw new UnavailableException(
        "no member of a group answers at " + String.join(", ", silent), null);
  }

  private static String reason(PeerAnswer.Refused refused) {
    return refused.refusal() == Refusal.INVALID
        ? "it runs version 0.1, which does not tell its members"
        : refused.why();
  }

  private PeerAnswer ask(String address) {
    return link(address)
        .ask(address, new PeerRequest.AskMembers())
        .orTimeout(Math.min(ANSWER_MILLIS, timeout.toMillis()), TimeUnit.MILLISECONDS)
        .join();
  }

  /* It follows from the name of the cluster. */
  private UUID groupId(String group, String address) {
    try (PeerLinks first = PeerLinks.to(address, dialling, LONGEST_ANSWER_BYTES)) {
      return NodeSettings.groupId(
          new RemoteReplica(address, first).status().getOrDefault("cluster", ""), group);
    } catch (UnavailableException e) {
      throw new UnavailableException(e.getMessage() + TlsHint.of(dialling, e), e.getCause());
    }
  }

  private PeerLinks link(String address) {
    return links.computeIfAbsent(
        address,
        to ->
            PeerLinks.to(
                to,
                name == null ? null : groupId(name, to),
                dialling,
                LONGEST_ANSWER_BYTES,
                timeout.plus(GRACE)));
  }

  @Override
  public void close() {
    links.values().forEach(PeerLinks::close);
  }
}
