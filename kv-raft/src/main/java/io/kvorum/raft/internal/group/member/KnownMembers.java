// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.member;

import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.rpc.MemberLookup;
import io.kvorum.raft.internal.net.rpc.Peers;
import io.kvorum.raft.internal.runtime.Ticker;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * The members of a group whose certificates count at this replica: those of its log.
 *
 * <p>A replica that was away may know only old members, and a new member may lead. So the replica
 * can ask the members that it knows for the other members. Their answer holds until they or the log
 * say otherwise. Thread-safe.
 */
public final class KnownMembers {

  private static final long PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final long ANSWER_MILLIS = 2_000;

  private final UUID group;
  private final Supplier<? extends Map<String, String>> logged;
  private final BooleanSupplier leads;
  private final BooleanSupplier isAdmitted;
  private final MemberLookup lookup;
  private final Ticker ticker;

  /* Until it is admitted a replica may read the log from its beginning, with members long gone. */
  private final Map<String, String> sinceStart;
  private final Map<String, String> heard = new ConcurrentHashMap<>();
  private final AtomicBoolean asking = new AtomicBoolean();
  private volatile long askedNanos;

  /**
   * @param group id of the Raft group
   * @param logged returns the address of each member by name; during a change also of a member that
   *     leaves
   * @param leads whether this replica leads
   * @param isAdmitted whether its {@link VotingEligibility} is complete
   * @param links ask another member
   */
  public KnownMembers(
      UUID group,
      Supplier<? extends Map<String, String>> logged,
      BooleanSupplier leads,
      BooleanSupplier isAdmitted,
      Peers links,
      Ticker ticker) {
    this.group = group;
    this.logged = logged;
    this.leads = leads;
    this.isAdmitted = isAdmitted;
    this.lookup = new MemberLookup(links, ticker, ANSWER_MILLIS);
    this.ticker = ticker;
    this.askedNanos = ticker.nanos() - PAUSE_NANOS;
    this.sinceStart = new ConcurrentHashMap<>(logged.get());
  }

  /** The address of each member, by name. */
  Map<String, String> addresses() {
    Map<String, String> own = own();
    heard.keySet().removeIf(member -> own.containsKey(member) || leads.getAsBoolean());
    if (heard.isEmpty()) {
      return own;
    }
    askOthers(); // whether it is still so
    Map<String, String> all = new TreeMap<>(heard);
    all.putAll(own);
    return all;
  }

  private Map<String, String> own() {
    if (isAdmitted.getAsBoolean()) {
      return logged.get();
    }
    sinceStart.putAll(logged.get());
    return new TreeMap<>(sinceStart);
  }

  /** Asks for members that the log lacks, once a second at most. Does not wait. */
  void askOthers() {
    if (leads.getAsBoolean()
        || ticker.nanos() - askedNanos < PAUSE_NANOS
        || asking.getAndSet(true)) {
      return;
    }
    askedNanos = ticker.nanos();
    Set<String> asked = Set.copyOf(own().keySet());
    var _ =
        lookup
            .findAll(group, asked)
            .thenAccept(answers -> believe(answers, asked))
            .whenComplete((nothing, error) -> asking.set(false));
  }

  /* A follower may not know of a removal yet, so its answer counts only if no leader has answered.
   * */
  private void believe(List<PeerAnswer.Members> answers, Set<String> asked) {
    if (answers.isEmpty()) {
      return;
    }
    List<PeerAnswer.Members> leaders =
        answers.stream().filter(PeerAnswer.Members::isFromLeader).toList();
    Map<String, String> named = new HashMap<>();
    (leaders.isEmpty() ? answers : leaders).forEach(reply -> named.putAll(reply.addresses()));
    named.keySet().removeAll(asked); // the log may have removed one of them meanwhile
    heard.keySet().retainAll(named.keySet());
    heard.putAll(named);
  }
}
