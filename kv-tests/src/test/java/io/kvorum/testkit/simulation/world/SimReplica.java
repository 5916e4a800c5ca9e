// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation.world;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.kvorum.api.LogPosition;
import io.kvorum.api.StoreFailedException;
import io.kvorum.api.UnavailableException;
import io.kvorum.fsm.KvStateMachine;
import io.kvorum.fsm.ProposalGate;
import io.kvorum.fsm.apply.LogReplay;
import io.kvorum.fsm.wire.Reply;
import io.kvorum.raft.internal.group.member.VoteGate;
import io.kvorum.raft.internal.group.raft.CommitLimit;
import io.kvorum.raft.internal.group.raft.RaftGroup;
import io.kvorum.raft.internal.group.raft.RaftVoter;
import io.kvorum.raft.internal.group.raft.Voters;
import io.kvorum.raft.internal.group.rules.FollowerRule;
import io.kvorum.raft.internal.group.rules.VoteRule;
import io.kvorum.raft.internal.node.resources.GroupSettings;
import io.kvorum.raft.internal.node.resources.NodeContext;
import io.kvorum.testkit.simulation.kernel.Kernel;
import io.kvorum.testkit.simulation.world.RaftMessage.Ack;
import io.kvorum.testkit.simulation.world.RaftMessage.Append;
import io.kvorum.testkit.simulation.world.RaftMessage.Candidacy;
import io.kvorum.testkit.simulation.world.RaftMessage.Install;
import io.kvorum.testkit.simulation.world.RaftMessage.OfLeader;
import io.kvorum.testkit.simulation.world.RaftMessage.TakeOver;
import io.kvorum.testkit.witness.Witness;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerProto;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * The Raft of one replica, written to behave as Ratis does behind the seam: pre-votes, a timer that
 * sleeps through its timeout, and joint consensus. The real state machine applies its log, the real
 * vote gate guards it, and the real rules decide its votes. {@link SimLeader} is its other half.
 */
final class SimReplica implements RaftGroup, RaftVoter, VoteRule.Voter {

  /** A command that this replica has appended as the leader. */
  record Proposal(TransactionContext checked, CompletableFuture<Reply> reply) {}

  final SimRaft node;
  final Applier applier;
  final SimLog log;
  final Map<Long, Proposal> proposals = new TreeMap<>();
  final Map<String, Long> heardCommits = new TreeMap<>();
  long commitIndex = -1;
  CommitLimit limit = CommitLimit.NONE;

  private final Kernel kernel = Kernel.current();
  private final GroupSettings settings;
  private final UUID id;
  private final ConcurrentMap<String, String> heldBack = new ConcurrentHashMap<>();
  private final Deque<Runnable> afterFsync = new ArrayDeque<>();

  private Voters voters = new Voters(Set.of(), Set.of());
  private @Nullable SimLeader office;
  private @Nullable String leader;
  private @Nullable Object election; // the round in which this replica stands
  private Runnable onLeader = () -> {};
  private long heardNanos;
  private int timerRound;
  private boolean isTimerHeld = true;
  private boolean hasKnownLeader;

  private long handedOver;
  private boolean isApplying;
  private boolean isInstalling;
  private boolean isSyncing;
  private boolean isAlive = true;
  private boolean hasStopped;

  SimReplica(SimRaft node, NodeContext host, KvStateMachine machine) throws IOException {
    this.node = node;
    this.heardNanos = nanos();
    this.settings = host.group();
    this.id = settings.id();
    Path directory = Files.createDirectories(host.directory().log(settings));
    this.applier =
        new Applier(machine, this, directory.resolveSibling(".").normalize(), this::purge);
    this.log =
        new SimLog(
            directory,
            applier.checkpoint(),
            RaftConfigurationProto.newBuilder()
                .addAllPeers(peers(settings.memberAddresses()))
                .build());
    this.commitIndex = applier.checkpoint().index();
    this.handedOver = commitIndex;
    node.meet(settings.memberAddresses());
    membersChanged();
    restartTimer(0);
    tell(witness -> witness.forget(self())); // a bad day may have replaced its disk
  }

  static List<RaftPeerProto> peers(Map<String, String> addresses) {
    return addresses.entrySet().stream()
        .map(each ->
            RaftPeerProto.newBuilder()
                .setId(ByteString.copyFromUtf8(each.getKey()))
                .setAddress(each.getValue())
                .build())
        .toList();
  }

  private static SortedMap<String, String> named(List<RaftPeerProto> peers) {
    SortedMap<String, String> named = new TreeMap<>();
    peers.forEach(peer -> named.put(peer.getId().toStringUtf8(), peer.getAddress()));
    return named;
  }

  private void purge(long index) {
    if (!hasStopped) {
      log.purge(index);
    }
  }

  /** The clock of Raft's timeouts, which omits a suspend. */
  long nanos() {
    return node.endpoint().process.awakeNanos();
  }

  /** Runs a task in this replica's process, unless the replica has ended by then. */
  void later(long nanos, Runnable task) {
    node.endpoint()
        .process
        .later(
            nanos,
            () -> {
              if (isAlive) {
                task.run();
              }
            });
  }

  void send(String to, RaftMessage.Body body) {
    tell(witness -> {
      if (body instanceof Append append) {
        witness.sends(
            self(), to, append.term(), append.previous(), append.entries(), append.committed());
      } else if (body instanceof Install copy) {
        witness.sendsCheckpoint(self(), to, copy.term(), copy.position());
      }
    });
    var _ = node.send(id, to, body);
  }

  private void tell(Consumer<Witness> message) {
    node.ledger().tell(node.endpoint(), settings.cluster(), message);
  }

  /** The way back to this replica. */
  <T> RaftMessage.Reply<T> replyTo(Consumer<T> arrival) {
    return new RaftMessage.Reply<>(node.endpoint(), arrival);
  }

  @Nullable VoteGate gate() {
    try {
      return node.gates().gate(id);
    } catch (IOException startingOrClosing) {
      return null;
    }
  }

  void note(String event) {
    kernel.note(settings.cluster() + ": " + event);
  }

  // ---- the members ---------------------------------------------------------------------------

  void membersChanged() {
    RaftConfigurationProto now = log.members().getConfigurationEntry();
    voters = new Voters(named(now.getPeersList()).keySet(), named(now.getOldPeersList()).keySet());
    List.of(
            now.getOldListenersList(),
            now.getOldPeersList(),
            now.getListenersList(),
            now.getPeersList())
        .forEach(peers -> node.meet(named(peers)));
  }

  @Override
  public Voters voters() {
    return voters;
  }

  @Override
  public Configuration configuration() {
    RaftConfigurationProto now = log.members().getConfigurationEntry();
    return new Configuration(
        log.members().getIndex(),
        reached(now.getPeersList()),
        reached(now.getListenersList()),
        reached(now.getOldPeersList()),
        reached(now.getOldListenersList()));
  }

  private SortedMap<String, String> reached(List<RaftPeerProto> peers) {
    SortedMap<String, String> named = named(peers);
    named.replaceAll((name, address) -> node.addressOf(name));
    return named;
  }

  // ---- as a follower -------------------------------------------------------------------------

  /** Takes a message whose sender the gates know. */
  void receive(RaftMessage message, VoteGate gate) throws IOException {
    if (message.body() instanceof Candidacy candidacy) {
      node.reply(candidacy.answer(), Optional.ofNullable(gate.answer(candidacy.request())));
    } else if (message.body() instanceof TakeOver order) {
      if (gate.takesOver(message.from(), order.leadersLast().term())
          && office == null
          && VoteRule.isUpToDate(log.last(), order.leadersLast())) {
        stand(false);
      }
    } else if (message.body() instanceof OfLeader word
        && !gate.isOvertaken(word.term())
        && gate.follows(
            message.from(),
            word.term(),
            () -> Stream.ofNullable(word.addresses().get(message.from())))) {
      if (word.term() < log.term) {
        node.reply(word.answer(), new Ack(log.term, false, log.lastIndex() + 1, commitIndex));
        return;
      }
      follow(message.from());
      if (isInstalling) {
        return;
      } else if (word instanceof Append append) {
        append(append);
      } else {
        install((Install) word);
      }
      if (!(word instanceof Append append && append.entries().isEmpty())) {
        gate.updateTimer();
      }
    }
  }

  private void follow(String newLeader) {
    if (election != null) {
      becomeFollower(log.term);
    }
    heardNanos = nanos();
    setLeader(newLeader);
  }

  private void setLeader(String newLeader) {
    if (!newLeader.equals(leader)) {
      leader = newLeader;
      hasKnownLeader = true;
      applier.leaderIs(newLeader);
      onLeader.run();
    }
  }

  private void append(Append append) {
    long previous = append.previous().index();
    if (previous > commitIndex && !append.previous().equals(log.position(previous))) {
      node.reply(
          append.answer(),
          new Ack(
              log.term,
              false,
              previous > log.lastIndex() ? log.lastIndex() + 1 : commitIndex + 1,
              commitIndex));
      return;
    }
    for (LogEntryProto entry : append.entries()) {
      LogEntryProto own = log.get(entry.getIndex());
      if (own != null && own.getTerm() != entry.getTerm()) {
        if (!FollowerRule.mayTruncate(entry.getIndex(), commitIndex, leads())) {
          throw new AssertionError(
              self()
                  + " is to drop entry "
                  + entry.getIndex()
                  + " of "
                  + settings.cluster()
                  + ", as its leader or although it is committed");
        }
        kernel.count("rare: a log is truncated");
        log.truncate(entry.getIndex());
        membersChanged();
      }
      if (entry.getIndex() > log.lastIndex()) {
        applier.note(entry);
        add(entry);
      }
    }
    append.commits().forEach((member, index) -> heardCommits.merge(member, index, Math::max));
    long matched = previous + append.entries().size();
    long committed = Math.min(matched, append.committed());
    Runnable answer =
        () -> {
          if (log.term == append.term()) {
            commit(committed);
            tell(witness -> {
              if (!append.entries().isEmpty()) {
                LogEntryProto last = append.entries().getLast();
                witness.confirms(self(), log.term, new LogPosition(last.getTerm(), matched));
              }
              witness.commits(self(), log.term, commitIndex);
            });
            node.reply(append.answer(), new Ack(log.term, true, matched, commitIndex));
          }
        };
    if (append.entries().isEmpty() || FollowerRule.mayConfirm(matched, log.fsynced)) {
      answer.run();
    } else {
      commit(committed);
      fsync(answer);
    }
  }

  void add(LogEntryProto entry) {
    log.append(entry);
    if (entry.hasConfigurationEntry()) {
      membersChanged();
    }
  }

  /** Runs a task once the entries that the log holds now are on the disk. */
  void fsync(Runnable then) {
    afterFsync.add(then);
    if (!isSyncing) {
      beginFsync();
    }
  }

  private void beginFsync() {
    isSyncing = true;
    LogPosition covered = log.last();
    List<Runnable> waiting = List.copyOf(afterFsync);
    afterFsync.clear();
    later(
        node.fsyncNanos(),
        () -> {
          if (covered.equals(log.position(covered.index()))) {
            log.fsynced = Math.max(log.fsynced, covered.index());
          }
          isSyncing = false;
          if (!afterFsync.isEmpty()) {
            beginFsync();
          }
          waiting.forEach(Runnable::run);
        });
  }

  private void install(Install copy) throws IOException {
    long index = copy.position().index();
    if (FollowerRule.needsCheckpoint(index, commitIndex, holds(copy.position()))) {
      kernel.count("rare: a checkpoint is installed");
      note("installs the checkpoint at " + index);
      isInstalling = true;
      try {
        applier.pause();
        if (!isAlive) {
          return;
        }
        applier.replace(copy.files());
        log.replaceBy(copy.position(), copy.members());
        membersChanged();
        commitIndex = index;
        handedOver = index;
        applier.reload();
      } finally {
        isInstalling = false;
      }
    }
    commit(index);
    node.reply(copy.answer(), new Ack(log.term, true, Math.min(index, log.fsynced), commitIndex));
  }

  @Override
  public void commit(long index) {
    long next = Math.min(index, log.fsynced);
    if (next > commitIndex) {
      commitIndex = next;
      if (!isApplying) {
        isApplying = true;
        later(0, this::apply);
      }
    }
  }

  /* The state machine may block this task. */
  private void apply() {
    try {
      while (isAlive && !isInstalling && handedOver < commitIndex) {
        LogEntryProto entry = Objects.requireNonNull(log.get(++handedOver));
        node.ledger().committed(node.endpoint(), settings.cluster(), entry);
        if (entry.hasConfigurationEntry()) {
          log.applied(entry);
          applier.skip(entry);
        } else {
          apply(entry, proposals.remove(entry.getIndex()));
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (StoreFailedException e) {
      closeByItself(); // as Ratis does
    } finally {
      isApplying = false;
    }
  }

  private void apply(LogEntryProto entry, @Nullable Proposal own) {
    CompletableFuture<Reply> applied = applier.apply(entry, own == null ? null : own.checked);
    if (own != null) {
      var _ =
          applied.handle((reply, error) ->
              error == null ? own.reply.complete(reply) : own.reply.completeExceptionally(error));
    }
  }

  // ---- elections -----------------------------------------------------------------------------

  private long randomTimeout() {
    int millis =
        electionMinMillis() + node.random().nextInt(electionMaxMillis() - electionMinMillis() + 1);
    return MILLISECONDS.toNanos(hasKnownLeader || !node.hasJustStarted() ? millis : millis / 4);
  }

  private void restartTimer(long extraNanos) {
    int round = ++timerRound;
    long timeout = randomTimeout();
    later(
        timeout + extraNanos,
        () -> {
          if (round != timerRound) {
            return;
          } else if (isTimerHeld || isInstalling || nanos() - heardNanos < timeout) {
            restartTimer(0);
          } else {
            stand(true);
          }
        });
  }

  void becomeFollower(long term) {
    SimLeader former = office;
    boolean wasFollower = former == null && election == null;
    office = null;
    election = null;
    if (term > log.term || former != null) {
      leader = null;
    }
    if (term > log.term) {
      log.term = term;
      log.votedFor = null;
    }
    if (!wasFollower) {
      heardNanos = nanos();
      restartTimer(former == null ? 0 : MILLISECONDS.toNanos(electionMaxMillis()));
    }
    if (former != null) {
      note("leads no more");
      List<Proposal> open = List.copyOf(proposals.values());
      proposals.clear();
      former.end();
      open.forEach(
          each -> each.reply.completeExceptionally(new IOException("not the leader any more")));
    }
  }

  private void stand(boolean isPreVote) {
    Object round = new Object();
    election = round;
    leader = null;
    timerRound++;
    if (!isPreVote) {
      log.term++;
      log.votedFor = self();
      tell(witness -> witness.asks(self(), log.term, log.last()));
    }
    Set<String> granted = new HashSet<>(Set.of(self()));
    Runnable count =
        () -> {
          if (round.equals(election) && voters.isMajority(granted)) {
            if (isPreVote) {
              stand(false);
            } else {
              lead();
            }
          }
        };
    long timeout = randomTimeout();
    for (String peer : new TreeSet<>(otherVoters())) {
      VoteRequest request =
          new VoteRequest(
              self(), peer, log.term, isPreVote, log.last(), settings.self().address(), false);
      later(
          0,
          () ->
              ask(request, timeout)
                  .filter(vote -> round.equals(election) && isAlive)
                  .ifPresent(vote -> {
                    if (vote.isRemoved()) {
                      kernel.count("rare: a removed replica is told by the leader");
                      closeByItself();
                    } else if (vote.term() > log.term) {
                      becomeFollower(vote.term());
                    } else if (vote.isGranted()) {
                      granted.add(vote.voter());
                      count.run();
                    }
                  }));
    }
    later(
        timeout,
        () -> {
          if (round.equals(election)) {
            becomeFollower(log.term);
            heardNanos -= MILLISECONDS.toNanos(electionMaxMillis()); // it has heard nobody
            if (!isTimerHeld) {
              stand(true);
            }
          }
        });
    count.run();
  }

  /* Blocks, as the gate may. */
  private Optional<Vote> ask(VoteRequest request, long timeoutNanos) {
    VoteGate gate = gate();
    try {
      return gate == null
          ? Optional.empty()
          : Optional.of(
              gate.ask(
                  request,
                  sent -> {
                    CompletableFuture<Optional<Vote>> answer = new CompletableFuture<>();
                    try {
                      if (!node.send(
                          id, sent.voter(), new Candidacy(sent, replyTo(answer::complete)))) {
                        throw new IOException("connection refused");
                      }
                      Vote vote =
                          answer
                              .get(timeoutNanos, NANOSECONDS)
                              .orElseThrow(() -> new IOException("not admitted"));
                      return new Vote(
                          vote.voter(),
                          vote.isGranted(),
                          vote.term(),
                          vote.isRemoved() && !gate.eligibility().outlivesRemoval());
                    } catch (InterruptedException | ExecutionException | TimeoutException e) {
                      throw new IOException(e);
                    }
                  }));
    } catch (IOException noAnswer) {
      return Optional.empty();
    }
  }

  private void lead() {
    election = null;
    note("leads term " + log.term);
    node.ledger().elected(node.endpoint(), settings.cluster(), log.term, this);
    SimLeader begun = new SimLeader(this);
    office = begun;
    begun.begin();
    setLeader(self());
  }

  @Override
  public Vote vote(VoteRequest request) throws IOException {
    checkAlive();
    VoteRule.Decision decision = VoteRule.decide(request, this);
    if (decision.entersTerm()) {
      becomeFollower(request.term());
      heardNanos = nanos();
      if (decision.grants()) {
        log.votedFor = request.candidate();
        tell(witness ->
            witness.grants(self(), request.candidate(), request.term(), request.lastEntry()));
      }
    }
    return answer(request, decision.grants());
  }

  @Override
  public @Nullable String votedFor() {
    return log.votedFor;
  }

  @Override
  public @Nullable String knownLeader() {
    return leader;
  }

  @Override
  public boolean leads() {
    return office != null;
  }

  @Override
  public boolean keepsLeadership() {
    return office != null && office.hearsMajority();
  }

  @Override
  public Vote refuse(VoteRequest request) {
    return answer(request, false);
  }

  private Vote answer(VoteRequest request, boolean grants) {
    return new Vote(
        self(), grants, log.term, !grants && office != null && office.hasRemoved(request));
  }

  @Override
  public long silentMillis() {
    return NANOSECONDS.toMillis(nanos() - heardNanos);
  }

  @Override
  public long waitsMillisFor(String asker) {
    return office == null && leader().equals(Optional.of(asker))
        ? VoteRule.waitsMillis(electionMinMillis(), silentMillis())
        : 0;
  }

  @Override
  public void enterTerm(long term) throws IOException {
    checkAlive();
    if (term > log.term) {
      becomeFollower(term);
    }
  }

  @Override
  public void holdElectionTimer(boolean hold) {
    isTimerHeld = hold;
  }

  /** Term and vote are durable at once. The tests on real Ratis strike between the two. */
  @Override
  public void syncTermAndVote() {}

  @Override
  public long durableTerm() {
    return log.term;
  }

  @Override
  public LogPosition lastEntry() {
    return log.last();
  }

  @Override
  public boolean isVoter() {
    return voters.current().contains(self());
  }

  @Override
  public Set<String> otherVoters() {
    return voters.besides(self());
  }

  // ---- as the leader -------------------------------------------------------------------------

  private <T> CompletableFuture<T> asLeader(Function<SimLeader, CompletableFuture<T>> call) {
    return office == null
        ? CompletableFuture.failedFuture(new IOException(self() + " is not the leader"))
        : call.apply(office);
  }

  @Override
  public CompletableFuture<Reply> propose(ProposalGate command) {
    return asLeader(leading -> leading.propose(command));
  }

  @Override
  public CompletableFuture<Void> change(
      Configuration from, SortedMap<String, String> newVoters, SortedMap<String, String> learners) {
    return asLeader(leading -> leading.change(from, newVoters, learners));
  }

  @Override
  public CompletableFuture<Void> transferLeadership(String peer, long timeoutMillis) {
    CompletableFuture<Void> moved = new CompletableFuture<>();
    Runnable refuse =
        () ->
            moved.completeExceptionally(
                new UnavailableException("leadership has not moved to " + peer, null));
    if (office != null && peer.equals(self())) {
      moved.complete(null);
    } else if (office != null && office.transfer(peer, moved)) {
      onLeader =
          () -> {
            if (peer.equals(leader)) {
              moved.complete(null);
            }
            refuse.run();
          };
      node.endpoint().process.later(MILLISECONDS.toNanos(timeoutMillis), refuse);
    } else {
      refuse.run();
    }
    return moved;
  }

  @Override
  public void limitCommits(CommitLimit commits) {
    limit = commits;
  }

  @Override
  public void commitLimitRose() {
    later(0, () -> Optional.ofNullable(office).ifPresent(SimLeader::advance));
  }

  @Override
  public void tellCommitIndex(String follower) {
    if (office != null) {
      office.tellCommitIndex(follower);
    }
  }

  @Override
  public void tellNextCommit(String follower) {
    if (office != null) {
      office.tellNextCommit(follower);
    }
  }

  @Override
  public void abandon(String newcomer) {
    if (office != null) {
      office.abandon(newcomer);
    }
  }

  @Override
  public Optional<Progress> progress(String follower) {
    return office == null ? Optional.empty() : office.progress(follower);
  }

  @Override
  public boolean isSending() {
    return node.isSending();
  }

  boolean isSendingOwnLog() {
    return office != null && office.isSending();
  }

  @Override
  public Set<String> silentSince(long millis) {
    return others().stream()
        .filter(peer -> progress(peer).filter(seen -> seen.silentMillis() > millis).isPresent())
        .collect(Collectors.toSet());
  }

  // ---- its state -----------------------------------------------------------------------------

  @Override
  public String self() {
    return settings.self().id();
  }

  @Override
  public UUID group() {
    return id;
  }

  @Override
  public long term() {
    return log.term;
  }

  @Override
  public Optional<String> leader() {
    return isTimerHeld && office == null && silentMillis() > electionMaxMillis()
        ? Optional.empty()
        : Optional.ofNullable(leader);
  }

  @Override
  public boolean isElected() {
    return office != null;
  }

  @Override
  public boolean isReadyLeader() {
    return office != null && office.isReady(handedOver);
  }

  @Override
  public int electionMinMillis() {
    return (int) settings.node().electionMin().toMillis();
  }

  @Override
  public int electionMaxMillis() {
    return (int) settings.node().electionMax().toMillis();
  }

  @Override
  public RaftVoter voter() {
    return this;
  }

  @Override
  public long firstIndex() {
    return log.firstIndex();
  }

  @Override
  public long lastIndex() {
    return log.lastIndex();
  }

  @Override
  public long fsyncedIndex() {
    return log.fsynced;
  }

  @Override
  public long commitIndex() {
    return commitIndex;
  }

  @Override
  public boolean holds(LogPosition position) {
    return log.get(position.index()) != null && position.equals(log.position(position.index()));
  }

  @Override
  public LogReplay.@Nullable Entry entry(long index) {
    LogEntryProto entry = log.get(index);
    return entry == null ? null : LogReplay.Entry.of(entry);
  }

  @Override
  public SortedMap<String, Long> commits() {
    SortedMap<String, Long> commits = new TreeMap<>();
    Configuration now = configuration();
    Stream.concat(now.voters().keySet().stream(), now.learners().keySet().stream())
        .forEach(member -> commits.put(member, heardCommits.getOrDefault(member, 0L)));
    commits.put(self(), commitIndex);
    return commits;
  }

  @Override
  public ConcurrentMap<String, String> heldBack() {
    return heldBack;
  }

  /** Raft's messages need no connection here. */
  @Override
  public void redial(String peer) {}

  @Override
  public boolean isAlive() {
    return isAlive;
  }

  @Override
  public boolean hasStopped() {
    return hasStopped;
  }

  // ---- its end -------------------------------------------------------------------------------

  private void checkAlive() throws IOException {
    if (!isAlive) {
      throw new IOException("this replica is closing");
    }
  }

  private void closeByItself() {
    try {
      close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Blocks. A second call returns before the first one has ended, as in Ratis. */
  void close() throws IOException {
    if (isAlive) {
      isAlive = false;
      becomeFollower(log.term);
      applier.close();
      log.save(log.lastIndex());
      hasStopped = true;
    }
  }

  /** Leaves in the files what a crash leaves: all that was fsynced, and perhaps more. */
  void crash() throws IOException {
    if (!hasStopped) {
      log.save(log.fsynced + node.random().nextInt((int) (log.lastIndex() - log.fsynced) + 1));
    }
  }
}
