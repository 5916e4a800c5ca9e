// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.read;

import io.kvorum.api.internal.call.ShortLock;
import io.kvorum.raft.internal.group.raft.Voters;
import io.kvorum.raft.internal.net.protocol.NotConfirmedException;
import java.util.Collection;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/**
 * One round of term probes, and the promise of its majority. Invariants: (1) the verdict is the
 * round's term only if a majority of the voters, this replica included, answered with a term no
 * higher, and no voter answered with a higher term before; (2) the verdict is given once.
 */
final class Round {

  private final ShortLock lock = new ShortLock();
  private final long term;
  private final String self;
  private final Voters voters;
  private final CompletableFuture<Confirmation> verdict = new CompletableFuture<>();

  // guarded by lock
  private final Set<String> agreeing = new HashSet<>();
  private long promiseMillis = Long.MAX_VALUE;
  private final Map<String, String> silent = new TreeMap<>();

  Round(long term, String self, Voters voters) {
    this.term = term;
    this.self = self;
    this.voters = voters;
    agreeing.add(self);
    judge();
  }

  /**
   * A majority was in no later term when it answered.
   *
   * @param promiseMillis for how long each member of the majority supports no other leader
   * @param majority the voters that answered
   */
  record Confirmation(long term, long promiseMillis, Set<String> majority) {}

  CompletableFuture<Confirmation> verdict() {
    return verdict;
  }

  String self() {
    return self;
  }

  /** The voters to ask; empty when this replica is a majority on its own. */
  Set<String> others() {
    if (verdict.isDone()) {
      return Set.of();
    }
    Set<String> others = new HashSet<>(voters.current());
    others.addAll(voters.previous());
    others.remove(self);
    return others;
  }

  /** Whether the answers of these peers would be enough. */
  boolean isEnough(Collection<String> peers) {
    Set<String> all = new HashSet<>(peers);
    all.add(self);
    return voters.isMajority(all);
  }

  void answered(String peer, long peerTerm, long peerPromiseMillis) {
    if (peerTerm > term) {
      fail(peer + " is in term " + peerTerm + ", but this replica was the leader of term " + term);
    } else {
      // A peer in a lower term has not voted in a later term either.
      try (var _ = lock.hold()) {
        agreeing.add(peer);
        promiseMillis = Math.min(promiseMillis, peerPromiseMillis);
      }
      judge();
    }
  }

  void silent(String peer, String why) {
    String all;
    try (var _ = lock.hold()) {
      silent.put(peer, why);
      Set<String> possible = new HashSet<>(voters.current());
      possible.addAll(voters.previous());
      possible.removeAll(silent.keySet());
      if (voters.isMajority(possible)) {
        return;
      }
      all = silent.toString();
    }
    fail("no majority confirmed that this replica is still the leader: " + all);
  }

  void fail(String why) {
    verdict.completeExceptionally(new NotConfirmedException(why));
  }

  private void judge() {
    Confirmation confirmation;
    try (var _ = lock.hold()) {
      if (!voters.isMajority(agreeing)) {
        return;
      }
      long promised = agreeing.size() == 1 ? 0 : promiseMillis; // a lone voter has no promise
      confirmation = new Confirmation(term, promised, Set.copyOf(agreeing));
    }
    verdict.complete(confirmation);
  }
}
