// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.member;

import io.kvorum.api.internal.call.Blocking;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.net.protocol.Response;
import io.kvorum.raft.internal.net.rpc.MemberLookup;
import io.kvorum.raft.internal.net.rpc.Peers;
import io.kvorum.raft.internal.runtime.Ticker;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The members of the group without this replica. A replica whose directory is new has only its
 * settings to go by at first, and members may have joined and left since these were written. One
 * thread at a time may change this object.
 */
final class OtherMembers implements Peers {

  private static final long MIN_ANSWER_MILLIS = 500;
  private static final long MAX_ANSWER_MILLIS = 4_000;

  private final String self;
  private final Peers peers;
  private final Ticker ticker;

  private volatile long answerMillis = MIN_ANSWER_MILLIS;

  /* Each member with the name by which it is asked, or its address if the settings do not name it.
   * */
  private volatile Map<String, String> known = new TreeMap<>();

  /**
   * @param members names of all members, this replica included, as its log or its settings have
   *     them
   * @param peers asks a replica, by name or by address
   */
  OtherMembers(String self, Set<String> members, Peers peers, Ticker ticker) {
    this.self = self;
    this.peers = peers;
    this.ticker = ticker;
    members.stream().filter(id -> !id.equals(self)).forEach(id -> known.put(id, id));
  }

  /** How long an answer is waited for. */
  long answerMillis() {
    return answerMillis;
  }

  /** Too few have answered in time, perhaps because their disks or the network are slow. */
  void waitLonger() {
    answerMillis = Math.min(2 * answerMillis, MAX_ANSWER_MILLIS);
  }

  Set<String> names() {
    return Set.copyOf(known.keySet());
  }

  @Override
  public CompletableFuture<PeerAnswer> ask(String member, PeerRequest request) {
    return peers.ask(known.getOrDefault(member, member), request);
  }

  /**
   * Asks some members for the member list. If they name other members than this replica knows, the
   * replica adopts their list, from the next time on.
   *
   * @return whether enough of them know the same members, see {@link Answers#enough}
   */
  boolean areAgreedBy(Set<String> some) {
    MemberLookup lookup = new MemberLookup(this, ticker, answerMillis);
    Map<String, Map<String, String>> reported = new ConcurrentHashMap<>();
    Blocking.join(
        CompletableFuture.allOf(
            some.stream()
                .map(member ->
                    lookup
                        .ask(member)
                        .thenAccept(response -> reported.put(member, membersIn(response))))
                .toArray(CompletableFuture<?>[]::new)));
    long agree = reported.values().stream().filter(each -> each.keySet().equals(names())).count();
    if (agree >= Answers.enough(known.size() + 1)) {
      return true;
    }
    reported.values().stream()
        .filter(each -> !each.isEmpty() && !each.keySet().equals(names()))
        .findFirst()
        .ifPresent(this::goBy);
    return false;
  }

  /* Empty if there was no answer. */
  private Map<String, String> membersIn(Response<PeerAnswer.Members> response) {
    Map<String, String> others =
        response.answer().map(PeerAnswer.Members::addresses).orElseGet(TreeMap::new);
    others.remove(self);
    return others;
  }

  private void goBy(Map<String, String> reported) {
    Map<String, String> next = new TreeMap<>(reported);
    next.replaceAll((id, address) -> id.equals(known.get(id)) ? id : address);
    known = next;
  }
}
