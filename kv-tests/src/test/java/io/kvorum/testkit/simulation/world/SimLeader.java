// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation.world;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.kvorum.api.LogPosition;
import io.kvorum.api.UnavailableException;
import io.kvorum.fsm.ProposalGate;
import io.kvorum.fsm.checkpoint.HeldCheckpoint;
import io.kvorum.fsm.wire.Reply;
import io.kvorum.raft.internal.group.member.VoteGate;
import io.kvorum.raft.internal.group.raft.RaftGroup;
import io.kvorum.raft.internal.group.raft.RaftGroup.Configuration;
import io.kvorum.raft.internal.group.raft.RaftVoter;
import io.kvorum.raft.internal.group.raft.Voters;
import io.kvorum.testkit.simulation.kernel.Kernel;
import io.kvorum.testkit.simulation.world.RaftMessage.Ack;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.statemachine.TransactionContext;
import org.jspecify.annotations.Nullable;

/** One term of a {@link SimReplica} as the leader. */
final class SimLeader {

  private static final int MOST_ENTRIES = 64;
  private static final long NOTICE_NANOS = MILLISECONDS.toNanos(5);
  private static final long STAGING_NANOS = SECONDS.toNanos(60);
  private static final long COPY_NANOS = SECONDS.toNanos(1);

  private final class Follower {
    final String name;
    final long caughtUpAt = log.lastIndex();
    long next = log.lastIndex() + 1;
    long match = -1;
    long heardNanos = kernel.nanos();
    long copiedNanos = -COPY_NANOS;
    long toldCommit = -1;
    boolean owesAnswer;
    @Nullable HeldCheckpoint copy;

    Follower(String name) {
      this.name = name;
    }

    void release() {
      if (copy != null) {
        copy.close();
        copy = null;
      }
    }
  }

  /** A change of the members. Until {@code isStaged} its new voters catch up. */
  private static final class Change {
    final SortedMap<String, String> voters;
    final SortedMap<String, String> learners;
    final CompletableFuture<Void> end = new CompletableFuture<>();
    boolean isStaged;

    Change(SortedMap<String, String> voters, SortedMap<String, String> learners) {
      this.voters = new TreeMap<>(voters);
      this.learners = new TreeMap<>(learners);
    }
  }

  private final Kernel kernel = Kernel.current();
  private final SimReplica replica;
  private final SimLog log;
  private final long term;
  private final long firstIndex;
  private final Map<String, Follower> followers = new TreeMap<>();

  private Map<String, String> members = Map.of(); // the voters and learners, with addresses
  private @Nullable Change change;
  private @Nullable String successor;
  private boolean isOrdered; // the successor was told to stand
  private boolean isNoticeDue;
  private boolean hasEnded;

  SimLeader(SimReplica replica) {
    this.replica = replica;
    this.log = replica.log;
    this.term = log.term;
    this.firstIndex = log.lastIndex() + 1;
  }

  void begin() {
    try {
      VoteGate gate = replica.gate();
      if (gate != null) {
        gate.lead();
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    appendMembers(log.members().getConfigurationEntry());
    beat();
  }

  void end() {
    hasEnded = true;
    followers.values().forEach(Follower::release);
    if (change != null) {
      change.end.completeExceptionally(new IOException("not the leader any more"));
    }
  }

  boolean isReady(long handedOver) {
    return handedOver >= firstIndex;
  }

  private void later(long nanos, Runnable task) {
    replica.later(
        nanos,
        () -> {
          if (!hasEnded) {
            task.run();
          }
        });
  }

  // ---- the log -------------------------------------------------------------------------------

  CompletableFuture<Reply> propose(ProposalGate command) {
    TransactionContext checked;
    try {
      checked = replica.applier.check(command);
    } catch (RaftGroup.CommandRefusedException e) {
      return CompletableFuture.failedFuture(e);
    }
    if (hasEnded || !replica.isReadyLeader() || successor != null) {
      return CompletableFuture.failedFuture(
          new IOException("the leader is not ready, or steps down"));
    }
    SimReplica.Proposal proposal = new SimReplica.Proposal(checked, new CompletableFuture<>());
    replica.proposals.put(log.lastIndex() + 1, proposal);
    append(replica.applier.entry(checked, term, log.lastIndex() + 1));
    return proposal.reply();
  }

  private void append(LogEntryProto entry) {
    replica.add(entry);
    if (entry.hasConfigurationEntry()) {
      findFollowers();
    }
    replica.fsync(this::advance);
    sendEntries();
  }

  private void appendMembers(RaftConfigurationProto next) {
    append(
        LogEntryProto.newBuilder()
            .setTerm(term)
            .setIndex(log.lastIndex() + 1)
            .setConfigurationEntry(next)
            .build());
  }

  private void findFollowers() {
    Configuration now = replica.configuration();
    members = new TreeMap<>(now.voters());
    members.putAll(now.learners());
    Set<String> names = new TreeSet<>(members.keySet());
    names.addAll(now.leaving().keySet());
    names.addAll(now.leavingLearners().keySet());
    if (change != null) {
      names.addAll(change.voters.keySet());
      names.addAll(change.learners.keySet());
    }
    names.remove(replica.self());
    followers.values().stream()
        .filter(each -> !names.contains(each.name))
        .forEach(Follower::release);
    followers.keySet().retainAll(names);
    names.forEach(name -> followers.computeIfAbsent(name, Follower::new));
  }

  /** Sends heartbeats, repeats what had no answer, and steps down without a majority. */
  private void beat() {
    Set<String> heard = new HashSet<>(Set.of(replica.self()));
    for (Follower follower : followers.values()) {
      if (silentMillis(follower) < replica.electionMaxMillis()) {
        heard.add(follower.name);
      }
    }
    if (!replica.voters().isMajority(heard)) {
      replica.becomeFollower(term);
      return;
    }
    for (Follower follower : List.copyOf(followers.values())) {
      send(follower, follower.owesAnswer ? follower.next - 1 : lastToSend(follower));
    }
    advance();
    later(MILLISECONDS.toNanos(replica.electionMinMillis() / 2), this::beat);
  }

  private long silentMillis(Follower follower) {
    return NANOSECONDS.toMillis(kernel.nanos() - follower.heardNanos);
  }

  private void sendEntries() {
    for (Follower follower : followers.values()) {
      if (!follower.owesAnswer && follower.next <= lastToSend(follower)) {
        send(follower, lastToSend(follower));
      }
    }
  }

  /* A replica that is no member of the newest configuration gets only what a majority holds. */
  private long lastToSend(Follower follower) {
    return members.containsKey(follower.name)
        ? log.lastIndex()
        : Math.min(log.lastIndex(), heldBy(replica.voters().current()));
  }

  private void send(Follower follower, long upTo) {
    LogPosition previous = log.position(follower.next - 1);
    if (previous == null
        && follower.copy != null
        && follower.copy.snapshot().getIndex() == follower.next - 1) {
      previous = new LogPosition(follower.copy.snapshot().getTerm(), follower.next - 1);
    }
    List<LogEntryProto> entries = List.of();
    if (previous == null || follower.next < log.firstIndex()) {
      sendCheckpoint(follower);
      previous = log.last();
    } else {
      entries = log.range(follower.next, Math.min(upTo, follower.next + MOST_ENTRIES - 1));
    }
    follower.owesAnswer |= !entries.isEmpty();
    follower.toldCommit = replica.commitIndex;
    Map<String, Long> commits = new HashMap<>(replica.heardCommits);
    commits.put(replica.self(), replica.commitIndex);
    replica.send(
        follower.name,
        new RaftMessage.Append(
            term,
            previous,
            entries,
            commits,
            members,
            replica.replyTo(ack -> answered(follower, ack))));
  }

  private void sendCheckpoint(Follower follower) {
    if (kernel.nanos() - follower.copiedNanos < COPY_NANOS
        || silentMillis(follower) > replica.electionMaxMillis()) {
      return;
    }
    follower.copiedNanos = kernel.nanos();
    HeldCheckpoint held = replica.applier.hold(follower.name);
    follower.release();
    follower.copy = held;
    if (held == null || hasEnded) {
      follower.release();
      return;
    }
    try {
      LogPosition position = new LogPosition(held.snapshot().getTerm(), held.snapshot().getIndex());
      replica.send(
          follower.name,
          new RaftMessage.Install(
              term,
              position,
              replica.applier.read(held),
              log.membersAt(replica.commitIndex),
              members,
              replica.replyTo(ack -> answered(follower, ack))));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /* As in Ratis, the match index never falls, not even for a follower that has lost its disk. */
  private void answered(Follower follower, Ack ack) {
    if (hasEnded || !follower.equals(followers.get(follower.name))) {
      return;
    } else if (ack.term() > term) {
      replica.becomeFollower(ack.term());
      return;
    }
    follower.heardNanos = kernel.nanos();
    follower.owesAnswer = false;
    replica.heardCommits.merge(follower.name, ack.commitIndex(), Math::max);
    if (ack.isSuccess()) {
      follower.match = Math.max(follower.match, ack.index());
      follower.next = Math.max(follower.next, ack.index() + 1);
      if (follower.copy != null && ack.index() > follower.copy.snapshot().getIndex()) {
        follower.release();
      }
    } else if (ack.index() < follower.next) {
      follower.next = ack.index();
    } else {
      follower.owesAnswer = true; // it waits for a checkpoint, or the answer is an old one
    }
    advance();
    if (!hasEnded) {
      sendEntries();
    }
  }

  /** The highest index that a majority of these voters has fsynced. */
  private long heldBy(Set<String> voters) {
    long[] held =
        voters.stream()
            .mapToLong(
                voter ->
                    voter.equals(replica.self())
                        ? log.fsynced
                        : Objects.requireNonNull(followers.get(voter)).match)
            .sorted()
            .toArray();
    return held[(held.length - 1) / 2];
  }

  private void advance() {
    if (hasEnded) {
      return;
    }
    Voters voters = replica.voters();
    long held =
        Math.min(
            heldBy(voters.current()),
            voters.previous().isEmpty() ? Long.MAX_VALUE : heldBy(voters.previous()));
    if (Math.min(held, log.fsynced) > Math.max(replica.commitIndex, firstIndex - 1)) {
      replica.commit(held);
      if (!isNoticeDue) {
        isNoticeDue = true;
        later(
            NOTICE_NANOS,
            () -> {
              isNoticeDue = false;
              followers.values().stream()
                  .filter(each -> each.toldCommit < replica.commitIndex)
                  .forEach(each -> tellCommitIndex(each.name));
            });
      }
    }
    Follower next = successor == null ? null : followers.get(successor);
    if (next != null && next.match == log.lastIndex() && !isOrdered) {
      isOrdered = true;
      replica.send(next.name, new RaftMessage.TakeOver(log.last()));
    }
    advanceChange();
  }

  void tellCommitIndex(String name) {
    Follower follower = followers.get(name);
    if (follower != null && replica.heardCommits.getOrDefault(name, -1L) < replica.commitIndex) {
      later(follower.owesAnswer ? NOTICE_NANOS : 0, () -> send(follower, follower.next - 1));
    }
  }

  Optional<RaftGroup.Progress> progress(String name) {
    return Optional.ofNullable(followers.get(name))
        .map(follower -> new RaftGroup.Progress(follower.match, silentMillis(follower), null));
  }

  // ---- members and successors ----------------------------------------------------------------

  /** Takes no command until the future is done. Returns false if no transfer can begin. */
  boolean transfer(String peer, CompletableFuture<Void> moved) {
    if (successor != null || !isSettled() || !replica.voters().current().contains(peer)) {
      return false;
    }
    successor = peer;
    isOrdered = false;
    var unused = moved.whenComplete((nothing, error) -> successor = null);
    advance();
    return true;
  }

  private boolean isSettled() {
    return change == null
        && replica.voters().previous().isEmpty()
        && log.members().getIndex() <= replica.commitIndex;
  }

  boolean hasRemoved(RaftVoter.VoteRequest request) {
    return isSettled()
        && !followers.containsKey(request.candidate())
        && request.lastEntry().index() < log.members().getIndex();
  }

  CompletableFuture<Void> change(
      Configuration from, SortedMap<String, String> voters, SortedMap<String, String> learners) {
    Configuration now = replica.configuration();
    if (!now.voters().equals(from.voters()) || !now.learners().equals(from.learners())) {
      return CompletableFuture.failedFuture(new IOException("the members have changed meanwhile"));
    } else if (!isSettled()) {
      return CompletableFuture.failedFuture(
          new UnavailableException(RaftGroup.CHANGE_UNDER_WAY, null));
    } else if (now.voters().keySet().equals(voters.keySet())
        && now.learners().keySet().equals(learners.keySet())) {
      return CompletableFuture.completedFuture(null);
    }
    Change begun = new Change(voters, learners);
    change = begun;
    Map<String, String> newcomers = new TreeMap<>(voters);
    newcomers.putAll(learners);
    newcomers.keySet().removeAll(members.keySet());
    replica.node.meet(newcomers);
    findFollowers();
    newcomers.keySet().forEach(name -> send(Objects.requireNonNull(followers.get(name)), -1));
    later(0, this::advance);
    return begun.end;
  }

  void abandon(String newcomer) {
    Follower follower = followers.get(newcomer);
    if (follower != null && !members.containsKey(newcomer)) {
      follower.heardNanos = kernel.nanos() - STAGING_NANOS - 1;
      later(0, this::advance);
    }
  }

  private void advanceChange() {
    if (change != null && !change.isStaged) {
      stage(change);
    } else if (log.members().getIndex() > replica.commitIndex) {
      return;
    } else if (!replica.voters().previous().isEmpty()) {
      appendMembers(
          log.members().getConfigurationEntry().toBuilder()
              .clearOldPeers()
              .clearOldListeners()
              .build());
    } else if (change != null) {
      Change done = change;
      change = null;
      replica.note(
          "has the voters " + done.voters.keySet() + " and the learners " + done.learners.keySet());
      done.end.complete(null);
    } else if (!replica.isVoter()) {
      replica.becomeFollower(term);
    }
  }

  private void stage(Change begun) {
    List<Follower> newcomers =
        followers.values().stream().filter(each -> !members.containsKey(each.name)).toList();
    if (newcomers.stream().anyMatch(each -> kernel.nanos() - each.heardNanos > STAGING_NANOS)) {
      change = null;
      findFollowers();
      begun.end.completeExceptionally(
          new RaftGroup.NeedsNewLeaderException(new IOException("a new member does not answer")));
    } else if (newcomers.stream()
        .allMatch(each -> begun.learners.containsKey(each.name) || hasCaughtUp(each))) {
      begun.isStaged = true;
      RaftConfigurationProto now = log.members().getConfigurationEntry();
      appendMembers(
          RaftConfigurationProto.newBuilder()
              .addAllPeers(SimReplica.peers(begun.voters))
              .addAllListeners(SimReplica.peers(begun.learners))
              .addAllOldPeers(now.getPeersList())
              .addAllOldListeners(now.getListenersList())
              .build());
    }
  }

  private boolean hasCaughtUp(Follower newcomer) {
    return newcomer.match >= newcomer.caughtUpAt
        && silentMillis(newcomer) < replica.electionMaxMillis()
        && !replica.heldBack().containsKey(newcomer.name);
  }
}
