// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.read;

import io.kvorum.fsm.apply.NamedHolders;
import io.kvorum.fsm.wire.Outcome;
import io.kvorum.fsm.wire.Reply;
import io.kvorum.fsm.wire.Request;
import io.kvorum.raft.internal.group.raft.CommitLimit;
import io.kvorum.raft.internal.group.raft.RaftGroup;
import io.kvorum.raft.internal.group.raft.Voters;
import io.kvorum.raft.internal.group.rules.CommitRule;
import io.kvorum.raft.internal.group.rules.Replication;
import io.kvorum.raft.internal.net.protocol.NotLeaderHereException;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.net.protocol.PeerRequest.ReadLease.Step;
import io.kvorum.raft.internal.net.rpc.Peers;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The leader's side of read leases: grants them, has the log name their holders, and limits the
 * commits. The package has the rules. It works on every node, whatever its own setting.
 * Thread-safe; never blocks.
 */
public final class ReadLeaseGrants implements CommitLimit {
  /*
   * Implementation notes. The network's threads take this object's lock, so nothing under it calls
   * Raft, the log or a peer. A step changes the holders under the lock, and follow() then does what
   * has become due.
   */

  private static final Duration ROUND = Duration.ofNanos(ReadLease.NANOS);

  /** The state of one term. Guarded by the lock of the grants, but for the limit. */
  private static final class Office {
    final long term;
    final ReadLeaseHolders holders;
    volatile long limit;

    /** The replicas that the log names for certain, now and after the entry that is under way. */
    Set<String> named = Set.of();

    /** Whether the log may name further ones. */
    boolean namesMore;

    @Nullable CompletableFuture<Boolean> naming;
    boolean hasAlarm;

    Office(long term, String self, Optional<Set<String>> earlier, long now) {
      this.term = term;
      // Only a name proves that the group has the feature level of an entry that names holders.
      namesMore = earlier.map(all -> !all.isEmpty()).orElse(false);
      holders = new ReadLeaseHolders(self, earlier, now);
      limit = holders.limit();
    }

    /** Returns whether the limit has risen. */
    boolean updateLimit() {
      long before = limit;
      limit = holders.limit();
      return limit > before;
    }
  }

  private final RaftGroup server;
  private final NamedHolders earlier;
  private final ReadIndexes indexes;
  private final Function<Request, CompletableFuture<Reply>> log;
  private final Peers peers;
  private final Scheduler scheduler;
  private final ReadCounters counts;
  private volatile @Nullable Office current;

  // Guarded by this.
  private final Map<String, String> starts = new HashMap<>(); // that have greeted last
  private final List<CompletableFuture<Boolean>> awaitNoLeases = new ArrayList<>();
  private int removals; // under way
  private long removalsEnded;

  /**
   * @param log proposes a request on this replica, alone in its entry
   */
  public ReadLeaseGrants(
      RaftGroup server,
      NamedHolders earlier,
      ReadIndexes indexes,
      Function<Request, CompletableFuture<Reply>> log,
      Peers peers,
      Scheduler scheduler,
      ReadCounters counts) {
    this.server = server;
    this.earlier = earlier;
    this.indexes = indexes;
    this.log = log;
    this.peers = peers;
    this.scheduler = scheduler;
    this.counts = counts;
  }

  /* Null if this replica has led a later term. */
  private @Nullable Office office(long term) {
    Office known = current;
    if (known == null || known.term < term) {
      known = begin(new Office(term, server.self(), earlier.all(), scheduler.nanos()));
    }
    return known.term == term ? known : null;
  }

  private synchronized Office begin(Office next) {
    Office known = current;
    if (known != null && known.term >= next.term) {
      return known;
    }
    current = next;
    scheduler.later(0, () -> follow(next));
    return next;
  }

  @Override
  public long highest(long term) {
    Office office = office(term);
    return office == null ? Replication.NONE : office.limit;
  }

  @Override
  public boolean confirmed(long term, String follower, long index) {
    Office office = office(term);
    if (office == null) {
      return false;
    }
    Voters voters = server.voters();
    long fsynced = server.fsyncedIndex();
    synchronized (this) {
      long now = scheduler.nanos();
      ReadLeaseHolders holders = office.holders;
      holders.pass(now);
      holders.confirmed(follower, index, now);
      if (!voters.current().isEmpty()) { // else this replica's log was replaced meanwhile
        holders.majorityHolds(
            CommitRule.durableIndex(voters, server.self(), fsynced, holders::confirmedBy));
      }
      return office.updateLimit();
    }
  }

  /** Answers a request to take or return a lease. */
  public CompletableFuture<PeerAnswer> answer(PeerRequest.ReadLease request) {
    long term = server.term();
    Office office = leads(term) ? office(term) : null;
    if (office == null) {
      return CompletableFuture.failedFuture(
          new NotLeaderHereException("this replica is not the leader"));
    } else if (request.step() == Step.TAKE) {
      return take(office, request);
    }
    step(office, now -> office.holders.giveBack(request));
    // A later leader must not wait for a replica that has stopped. An entry may be under way.
    return name(office)
        .thenCompose(first -> name(office))
        .thenApply(second -> PeerAnswer.ReadLease.NONE);
  }

  private boolean leads(long term) {
    return server.isReadyLeader() && server.term() == term;
  }

  /* H4. The holder is registered first, and the leadership is confirmed afterwards. */
  private CompletableFuture<PeerAnswer> take(Office office, PeerRequest.ReadLease request) {
    String holder = request.holder();
    long removalsBefore = removalsEnded();
    boolean isSettledMember = isSettledMember(holder);
    long lastIndex = server.lastIndex();
    PeerAnswer.ReadLease verdict =
        decide(
            office,
            now -> {
              boolean mayHold =
                  isSettledMember
                      && removals == 0
                      && removalsEnded == removalsBefore
                      && request.start().equals(starts.getOrDefault(holder, request.start()));
              return mayHold || office.holders.holders().contains(holder)
                  ? office.holders.take(
                      request,
                      mayHold && office.named.contains(holder),
                      office.term,
                      lastIndex,
                      now)
                  : PeerAnswer.ReadLease.NONE;
            });
    if (verdict.verdict() != PeerAnswer.ReadLease.Verdict.GRANTED) {
      return CompletableFuture.completedFuture(verdict);
    }
    PeerRequest.ReadIndex question =
        new PeerRequest.ReadIndex(holder, ROUND.toMillis(), false, request.term());
    return indexes
        .findFor(question, scheduler.deadline(ROUND))
        .thenApply(found -> found.term() == office.term ? verdict : PeerAnswer.ReadLease.NONE);
  }

  /* A single voter commits without any match index, so no limit would hold it. */
  private boolean isSettledMember(String replica) {
    RaftGroup.Configuration members = server.configuration();
    return members.index() <= server.commitIndex()
        && members.leaving().isEmpty()
        && members.voters().size() > 1
        && (members.voters().containsKey(replica) || members.learners().containsKey(replica));
  }

  private synchronized long removalsEnded() {
    return removalsEnded;
  }

  /** To be called before the greeting of a replica is answered, unless the answer refuses it. */
  public synchronized void greeted(String replica, String start) {
    starts.put(replica, start);
    Office office = current;
    if (office != null) {
      office.holders.greeted(replica, start); // the limit stays where it is
    }
  }

  /**
   * H4. Ends all leases, then removes a member, and grants no lease until that has ended. Holders
   * that answer return their leases at once.
   */
  public <T> CompletableFuture<T> withoutLeases(Supplier<CompletableFuture<T>> removal) {
    CompletableFuture<Boolean> ended;
    Set<String> holders;
    synchronized (this) {
      removals++;
      Office office = current;
      holders = office == null ? Set.of() : office.holders.holders();
      ended =
          holders.isEmpty() ? CompletableFuture.completedFuture(true) : new CompletableFuture<>();
      if (!holders.isEmpty()) {
        awaitNoLeases.add(ended);
      }
    }
    for (String holder : holders) {
      var _ =
          peers.call(
              holder, new PeerRequest.ReadLease(Step.RECALL, holder, "", 0, OptionalLong.empty()));
    }
    return scheduler // the timeout is for a scheduler that closes meanwhile
        .orTimeout(ended, 4 * ReadLeaseHolders.COUNTED_NANOS, TimeUnit.NANOSECONDS)
        .thenCompose(none -> removal.get())
        .whenComplete((result, error) -> endRemoval());
  }

  private synchronized void endRemoval() {
    removals--;
    removalsEnded++;
  }

  // ---- steps, and what follows from them -------------------------------------------------------

  private void step(Office office, LongConsumer change) {
    boolean _ =
        decide(
            office,
            now -> {
              change.accept(now);
              return true;
            });
  }

  private <T> T decide(Office office, LongFunction<T> change) {
    T result;
    boolean hasRisen;
    synchronized (this) {
      long now = scheduler.nanos();
      office.holders.pass(now);
      result = change.apply(now);
      hasRisen = office.updateLimit();
      counts.holdersDelayed(office.holders.takeDelayedNanos());
    }
    if (hasRisen) {
      server.commitLimitRose();
    }
    follow(office);
    return result;
  }

  private void follow(Office office) {
    boolean isInOffice = server.isElected() && server.term() == office.term;
    List<CompletableFuture<Boolean>> waiting = new ArrayList<>();
    synchronized (this) {
      if (Objects.requireNonNull(current).holders.holders().isEmpty()) {
        waiting.addAll(awaitNoLeases);
        awaitNoLeases.clear();
      }
      OptionalLong due = office.holders.nextPass(scheduler.nanos());
      boolean namesSome = isInOffice && (office.namesMore || !office.named.isEmpty());
      if (!office.hasAlarm && (due.isPresent() || namesSome)) {
        office.hasAlarm = true;
        scheduler.later(
            due.orElse(ReadLeaseHolders.PASS_NANOS),
            () -> step(office, now -> office.hasAlarm = false));
      }
    }
    waiting.forEach(each -> each.complete(true));
    var _ = name(office);
  }

  /* H4. Has the log name the holders, one entry at a time. Completes when the entry under way has ended. */
  private CompletableFuture<Boolean> name(Office office) {
    CompletableFuture<Boolean> ended = new CompletableFuture<>();
    boolean mayPropose = leads(office.term);
    Set<String> wanted;
    synchronized (this) {
      wanted = office.holders.toBeNamed(scheduler.nanos());
      if (office.naming != null) {
        return office.naming;
      } else if (!mayPropose || (wanted.equals(office.named) && !office.namesMore)) {
        return CompletableFuture.completedFuture(true);
      }
      office.naming = ended;
      office.namesMore = true;
      office.named = office.named.stream().filter(wanted::contains).collect(Collectors.toSet());
    }
    CompletableFuture<Boolean> _ =
        log.apply(new Request.ReadLeaseHolders(office.term, List.copyOf(wanted)))
            .handle((reply, error) -> {
              endNaming(office, wanted, reply);
              return ended.complete(true);
            });
    return ended;
  }

  /* After a failure the next alarm tries again. */
  private synchronized void endNaming(Office office, Set<String> wanted, @Nullable Reply reply) {
    office.naming = null;
    if (reply != null && reply.outcomes().stream().anyMatch(Outcome.Committed.class::isInstance)) {
      office.named = wanted;
      office.namesMore = false;
    }
  }
}
