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
import io.kvorum.raft.internal.group.rules.CommitRule;
import io.kvorum.raft.internal.group.rules.Replication;
import io.kvorum.raft.internal.runtime.Transit;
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
import java.util.function.Consumer;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.statemachine.TransactionContext;
import org.jspecify.annotations.Nullable;

/**
 * One term of a {@link SimReplica} as the leader. The real rules decide what it sends and commits.
 */
final class SimLeader {

  private static final int MOST_ENTRIES = 64;
  private static final int MAX_DOUBLINGS = 3;
  private static final long STAGING_NANOS = SECONDS.toNanos(60);
  private static final long COPY_NANOS = SECONDS.toNanos(1);

  /** What {@code Appender} is in production. A lost message takes the place of a broken stream. */
  private final class Follower implements Replication.Link {
    final String name;
    final Replication replication = new Replication(this);
    final long caughtUpAt = log.lastIndex();
    long next = log.lastIndex() + 1;
    long match = -1;
    long counted = -1; // as far as the limit allows

    long commit = -1;
    long heardNanos = replica.nanos();
    long copiedNanos = -COPY_NANOS;
    @Nullable HeldCheckpoint copy;

    private long calls;
    private long unanswered = -1; // the call of the newest append, until it has an answer
    private long waitsSince;
    private long longest; // append, since all were answered
    private int timeouts;
    private long alarmNanos = -1;

    Follower(String name) {
      this.name = name;
    }

    boolean isCurrent() {
      return !hasEnded && equals(followers.get(name));
    }

    boolean isSending() {
      return unanswered >= 0
          && new Transit(waitsSince, longest << timeouts).isSlow(replica.nanos())
          && !replication.isAway();
    }

    /* No broken stream reports a lost message here, so a long one gets time only on a slow link. */
    private long patienceNanos() {
      long transfer = replica.node.isThrottled() ? Transit.maxMillis(longest) : 0;
      return (beatNanos() + MILLISECONDS.toNanos(transfer)) << timeouts;
    }

    void tick() {
      if (unanswered >= 0 && replica.nanos() - waitsSince >= patienceNanos()) {
        unanswered = -1;
        timeouts = Math.min(timeouts + 1, MAX_DOUBLINGS);
        replication.lost();
      }
      replication.sendHeartbeat(replica.nanos());
      pass();
    }

    void pass() {
      try {
        if (!isCurrent()) {
          return;
        } else if (next < log.firstIndex() || position(next - 1) == null) {
          sendCheckpoint(this);
        } else {
          replication.send(replica.nanos());
        }
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    private @Nullable LogPosition position(long index) {
      LogPosition position = log.position(index);
      return position == null && copy != null && copy.snapshot().getIndex() == index
          ? new LogPosition(copy.snapshot().getTerm(), index)
          : position;
    }

    private void transmit(long previous, List<LogEntryProto> entries, long committed) {
      long call = calls++;
      if (!entries.isEmpty()) {
        waitsSince = unanswered < 0 ? replica.nanos() : waitsSince;
        unanswered = call;
      }
      Map<String, Long> commits = new HashMap<>(replica.heardCommits);
      commits.put(replica.self(), replica.commitIndex);
      replica.send(
          name,
          new RaftMessage.Append(
              term,
              Objects.requireNonNullElse(position(previous), LogPosition.NONE),
              entries,
              committed,
              commits,
              members,
              replyTo(ack -> learn(call, entries.isEmpty(), ack))));
    }

    private void learn(long call, boolean isHeartbeat, Ack ack) {
      if (!isHeartbeat) {
        waitsSince = replica.nanos();
        unanswered = call == unanswered ? -1 : unanswered;
      }
      if (!ack.isSuccess()) {
        replication.refused(call, ack.index(), ack.commitIndex());
      } else if (isHeartbeat) {
        replication.confirmedHeartbeat(call, ack.commitIndex());
      } else {
        matched(ack.index());
        timeouts = replication.confirmed(call, ack.index(), replica.nanos()) ? 0 : timeouts;
        if (copy != null && ack.index() > copy.snapshot().getIndex()) {
          release();
        }
      }
    }

    /** The way back for an answer. One of this term goes to {@code reading}. */
    RaftMessage.Reply<Ack> replyTo(Consumer<Ack> reading) {
      return replica.replyTo(ack -> {
        if (isCurrent() && ack.term() > term) {
          replica.becomeFollower(ack.term());
        } else if (isCurrent()) {
          matched(Replication.NONE);
          heardNanos = replica.nanos();
          commit = Math.max(commit, ack.commitIndex());
          replica.heardCommits.merge(name, ack.commitIndex(), Math::max);
          reading.accept(ack);
          advance();
          pass();
        }
      });
    }

    @Override
    public Replication.Batch read(long first, long last) {
      List<LogEntryProto> entries = log.range(first, Math.min(last, first + MOST_ENTRIES - 1));
      return new Replication.Batch() {
        @Override
        public long lastIndex() {
          return first + entries.size() - 1;
        }

        @Override
        public long send(long committed, boolean isProbe, long now) {
          long bytes = entries.stream().mapToLong(LogEntryProto::getSerializedSize).sum();
          longest = unanswered < 0 ? bytes : Math.max(longest, bytes);
          transmit(first - 1, entries, committed);
          next = lastIndex() + 1;
          return bytes;
        }
      };
    }

    @Override
    public boolean sendHeartbeat(long named, long committed, long now) {
      if (isCurrent()) {
        transmit(named, List.of(), committed);
      }
      return isCurrent();
    }

    @Override
    public void wakeIn(long nanos, long now) {
      if (alarmNanos <= now || now + nanos < alarmNanos) {
        alarmNanos = now + nanos;
        later(nanos, this::pass);
      }
    }

    @Override
    public long term() {
      return term;
    }

    @Override
    public long lastIndex() {
      return log.lastIndex();
    }

    @Override
    public long commitIndex() {
      return replica.commitIndex;
    }

    @Override
    public long termAt(long index) {
      LogPosition position = position(index);
      return position == null ? Replication.NONE : position.term();
    }

    @Override
    public long heldByMajority() {
      return CommitRule.heldByMajority(
          replica.voters().current(), replica.self(), log.fsynced, SimLeader.this::matchOf);
    }

    @Override
    public boolean isMember() {
      return members.containsKey(name);
    }

    @Override
    public boolean isSilent(long electionTimeouts) {
      return silentMillis(this) >= electionTimeouts * replica.electionMaxMillis();
    }

    @Override
    public long followerCommit() {
      return commit;
    }

    @Override
    public long matchIndex() {
      return match;
    }

    @Override
    public void matched(long index) {
      var _ = replica.limit.confirmed(term, name, index);
      match = Math.max(match, index);
    }

    @Override
    public long nextIndex() {
      return next;
    }

    @Override
    public void setNextIndex(long index) {
      next = index;
    }

    @Override
    public long nextCallId() {
      return calls;
    }

    @Override
    public boolean areAppendsPaused(long now) {
      return false;
    }

    @Override
    public boolean areHeartbeatsPaused(long now) {
      return false;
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

  private final SimReplica replica;
  private final SimLog log;
  private final long term;
  private final long firstIndex;
  private final Map<String, Follower> followers = new TreeMap<>();

  private Map<String, String> members = Map.of(); // the voters and learners, with addresses
  private @Nullable Change change;
  private @Nullable String successor;
  private boolean isOrdered; // the successor was told to stand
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
    if (!hearsMajority()) {
      replica.becomeFollower(term);
      return;
    }
    List.copyOf(followers.values()).forEach(Follower::tick);
    advance();
    later(beatNanos(), this::beat);
  }

  private long beatNanos() {
    return MILLISECONDS.toNanos(replica.electionMinMillis() / 2);
  }

  boolean hearsMajority() {
    Set<String> heard = new HashSet<>(Set.of(replica.self()));
    for (Follower follower : followers.values()) {
      if (!follower.isSilent(1)) {
        heard.add(follower.name);
      }
    }
    return replica.voters().isMajority(heard);
  }

  private long silentMillis(Follower follower) {
    return NANOSECONDS.toMillis(replica.nanos() - follower.heardNanos);
  }

  private void sendEntries() {
    List.copyOf(followers.values()).forEach(Follower::pass);
  }

  private void sendCheckpoint(Follower follower) throws IOException {
    if (replica.nanos() - follower.copiedNanos < COPY_NANOS || follower.isSilent(1)) {
      return;
    }
    follower.copiedNanos = replica.nanos();
    HeldCheckpoint held = replica.applier.hold(follower.name);
    follower.release();
    follower.copy = held;
    if (held == null || !follower.isCurrent()) {
      follower.release();
      return;
    }
    replica.send(
        follower.name,
        new RaftMessage.Install(
            term,
            new LogPosition(held.snapshot().getTerm(), held.snapshot().getIndex()),
            replica.applier.read(held),
            log.membersAt(replica.commitIndex),
            members,
            follower.replyTo(ack -> {
              follower.matched(ack.index());
              if (ack.index() >= follower.next) {
                follower.replication.installed(ack.index());
              }
            })));
  }

  private long matchOf(String voter) {
    return Objects.requireNonNull(followers.get(voter)).match;
  }

  private long countedOf(String voter) {
    return Objects.requireNonNull(followers.get(voter)).counted;
  }

  void advance() {
    if (hasEnded) {
      return;
    }
    for (Follower each : List.copyOf(followers.values())) {
      each.counted = Math.max(each.counted, Math.min(each.match, replica.limit.highest(term)));
    }
    long held =
        CommitRule.durableIndex(replica.voters(), replica.self(), log.fsynced, this::countedOf);
    if (held > replica.commitIndex
        && CommitRule.commits(Objects.requireNonNull(log.get(held)).getTerm(), term)) {
      replica.commit(held);
      later(0, this::sendEntries);
    }
    Follower next = successor == null ? null : followers.get(successor);
    if (next != null && next.counted == log.lastIndex() && !isOrdered) {
      isOrdered = true;
      replica.send(next.name, new RaftMessage.TakeOver(log.last()));
    }
    advanceChange();
  }

  void tellCommitIndex(String name) {
    Follower follower = followers.get(name);
    if (follower != null && follower.replication.oweCommitIndex()) {
      later(0, follower::pass);
    }
  }

  void tellNextCommit(String name) {
    Follower follower = followers.get(name);
    if (follower != null) {
      follower.replication.oweNextCommit();
    }
  }

  boolean isSending() {
    return followers.values().stream().anyMatch(Follower::isSending);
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
    var _ = moved.whenComplete((nothing, error) -> successor = null);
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
      return CompletableFuture.failedFuture(
          new IOException("the members were changed concurrently"));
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
    newcomers.keySet().forEach(name -> Objects.requireNonNull(followers.get(name)).tick());
    later(0, this::advance);
    return begun.end;
  }

  void abandon(String newcomer) {
    Follower follower = followers.get(newcomer);
    if (follower != null && !members.containsKey(newcomer)) {
      follower.heardNanos = replica.nanos() - STAGING_NANOS - 1;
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
    if (newcomers.stream().anyMatch(each -> replica.nanos() - each.heardNanos > STAGING_NANOS)) {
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
    return newcomer.counted >= newcomer.caughtUpAt
        && silentMillis(newcomer) < replica.electionMaxMillis()
        && !replica.heldBack().containsKey(newcomer.name);
  }
}
