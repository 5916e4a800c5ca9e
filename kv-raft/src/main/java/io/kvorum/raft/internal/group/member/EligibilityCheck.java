// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.member;

import io.kvorum.api.KvException;
import io.kvorum.api.LogPosition;
import io.kvorum.api.StoreFailedException;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.internal.call.Blocking;
import io.kvorum.raft.internal.group.clock.GroupClock;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.net.protocol.Response;
import io.kvorum.raft.internal.net.rpc.Peers;
import io.kvorum.raft.internal.runtime.CompletionCause;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.raft.internal.runtime.Waiting;
import io.kvorum.raft.internal.runtime.Worker;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.ObjLongConsumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Greets the other members after a start, and takes this replica through the steps of its {@link
 * VotingEligibility}, as its {@link AdmissionPlan} decides. Its thread ends when the replica is
 * admitted and each member has answered. Other peers are greeted when they first matter.
 */
public final class EligibilityCheck implements AutoCloseable {

  /** Has a new entry committed, and waits until this replica has applied it. */
  @FunctionalInterface
  public interface Barrier {

    /**
     * Returns the position of the entry.
     *
     * @param goOn false once the replica is closing; it ends the wait with a KvException
     * @param committedBefore called with a leader that does not count this replica, and the last
     *     index that it has committed
     * @throws KvException if the entry was not committed; the call may be tried again
     */
    LogPosition pass(BooleanSupplier goOn, ObjLongConsumer<String> committedBefore);

    /** False if the replica has got this entry from a leader that was only about to add it. */
    default boolean isMemberAt(LogPosition entry) {
      return true;
    }
  }

  /** Decides whether members without data may begin a new group. */
  @FunctionalInterface
  public interface FoundingRule {

    /** Why they may not; called after each round of greetings, and must not block. */
    Optional<String> objection(boolean areAllEmpty);
  }

  private static final Logger LOG = LoggerFactory.getLogger(EligibilityCheck.class);

  private static final String NOT_FOUNDED =
      "no member with data answers, and no new group is formed: ";
  private static final long PAUSE_MILLIS = 100;
  private static final long LONG_PAUSE_MILLIS = 300;

  private final String self;
  private final String address;
  private final AdmissionState memory;
  private final PeerIncarnations incarnations;
  private final VotingEligibility eligibility;
  private final OtherMembers others;
  private final Barrier barrier;
  private final GroupClock clock;
  private final Consumer<Throwable> failed;
  private final BooleanSupplier leads;
  private final Scheduler scheduler;
  private final Set<String> beingGreeted = ConcurrentHashMap.newKeySet(); // beside the rounds
  private final Set<EligibilityCheck> additionalGroups = ConcurrentHashMap.newKeySet();

  // guarded by this
  private @Nullable Worker rounds; // while they go on
  private @Nullable Worker learner; // passes the barrier
  private boolean isClosed;

  /* Set by any thread that has heard of a later start; the rounds act on it. */
  private volatile boolean isOutdated;

  /* The check of the node's first group, while this replica trusts its own folder. */
  private volatile @Nullable EligibilityCheck ofNode;

  /* Whether the directory has turned out to be an older copy, in this start or the one before. */
  private volatile boolean hasForgotten;

  // Confined to the thread of the rounds.
  private final Map<String, HandshakeState> met = new TreeMap<>();
  private final AdmissionPlan plan;

  /**
   * @param address where this replica is reached
   * @param members names of all members, this replica included, as its log or its settings have
   *     them
   * @param joins whether it was started to join a group that exists, and so never founds a group
   * @param peers asks another member, by its name, or by its address if the settings do not name it
   * @param leads whether this replica leads now
   * @param failed called when the replica must stop
   * @param timeout how long a replica that cannot be reached is waited for: the longest time that
   *     an election may take
   */
  public EligibilityCheck(
      String self,
      String address,
      Set<String> members,
      boolean joins,
      FoundingRule founding,
      AdmissionState memory,
      PeerIncarnations incarnations,
      VotingEligibility eligibility,
      Peers peers,
      Barrier barrier,
      GroupClock clock,
      BooleanSupplier leads,
      Consumer<Throwable> failed,
      Duration timeout,
      Scheduler scheduler) {
    this.self = self;
    this.address = address;
    this.scheduler = scheduler;
    this.others = new OtherMembers(self, members, peers, scheduler);
    this.plan =
        new AdmissionPlan(joins, founding, memory::isAfterRemoval, timeout, scheduler::nanos);
    this.memory = memory;
    this.hasForgotten = memory.isOlderCopy();
    this.incarnations = incarnations;
    this.eligibility = eligibility;
    this.barrier = barrier;
    this.clock = clock;
    this.failed = failed;
    this.leads = leads;
  }

  /** An additional group distrusts its folder if the first group of its node does. */
  void dependOn(EligibilityCheck first) {
    if (claimsMemory()) {
      ofNode = first;
      first.additionalGroups.add(this);
    }
  }

  /** Why the empty members have not begun a new group; empty if that is not what they wait for. */
  public Optional<String> foundingObjection() {
    return plan.objection().filter(any -> !eligibility.hears()).map(why -> NOT_FOUNDED + why);
  }

  /* Whether the replica would vote on the word of its directory. */
  private boolean claimsMemory() {
    return memory.isAdmitted() || memory.joinsBehind().isPresent();
  }

  /** Starts the check; call once. A group of one is admitted on return. */
  public void start() {
    eligibility.greetBy(this::greetNow);
    if (others.names().isEmpty()) {
      // No other replica can have received a promise, and there is none to ask.
      if (!memory.isAdmitted()) {
        memory.remember(0);
      }
      eligibility.admit(memory.votesAbove());
    } else {
      beginRounds();
    }
  }

  private synchronized void beginRounds() {
    if (rounds == null && !isClosed) {
      rounds = work("admission", this::rounds);
    }
  }

  private Worker work(String name, Consumer<Worker> loop) {
    AtomicReference<Worker> own = new AtomicReference<>();
    Worker worker =
        scheduler.worker(
            "kvorum-" + self + "-" + name,
            () -> {
              Worker running = Objects.requireNonNull(own.get());
              try {
                loop.accept(running);
              } catch (RuntimeException | Error e) {
                if (!running.isStopping()) {
                  failed.accept(e);
                }
              }
            });
    own.set(worker);
    worker.start();
    return worker;
  }

  private void rounds(Worker worker) {
    long begin = scheduler.nanos();
    while (!worker.isStopping()) {
      long askedAfter = scheduler.nanos() - begin;
      Map<String, Throwable> silent = isOutdated ? Map.of() : greet();
      long since = scheduler.nanos() - begin;
      boolean slow = silent.values().stream().anyMatch(TimeoutException.class::isInstance);
      if (slow) {
        others.waitLonger();
      }
      EligibilityCheck first = ofNode;
      if (isOutdated || (first != null && first.hasForgotten)) {
        startAnew();
        begin = scheduler.nanos();
      } else if (eligibility.hears()) {
        if (silent.isEmpty() && endRounds()) {
          return;
        }
      } else if (claimsMemory()) {
        if (silent.isEmpty() || plan.goesOnWithoutAnswer(since, slow)) {
          goOn();
          continue;
        }
      } else if (!takeStep(askedAfter)) {
        tell(begin, silent);
      }
      worker.rest(eligibility.hears() ? LONG_PAUSE_MILLIS : PAUSE_MILLIS, TimeUnit.MILLISECONDS);
    }
  }

  private synchronized boolean endRounds() {
    if (!isOutdated) {
      rounds = null;
    }
    return rounds == null;
  }

  /* Goes on where the last start has ended. */
  private void goOn() {
    Optional<LogPosition> behind = memory.joinsBehind();
    if (behind.isPresent()) {
      eligibility.follows(others.names());
      eligibility.learnUpTo(behind.get());
      beginToLearn();
    } else {
      eligibility.admit(memory.votesAbove());
    }
  }

  /* Returns the members that did not answer, with the reasons. */
  private Map<String, Throwable> greet() {
    PeerRequest.HandshakeRequest greeting = greeting(members());
    Map<String, Throwable> silent = new ConcurrentHashMap<>();
    Map<String, HandshakeState> answers = new ConcurrentHashMap<>();
    CompletableFuture<?>[] asked =
        others.names().stream()
            .filter(peer -> !(eligibility.hears() && eligibility.hasAnswered(peer)))
            .map(peer ->
                greet(peer, peer, greeting)
                    .handle((standing, error) ->
                        error == null
                            ? answers.put(peer, standing)
                            : silent.put(peer, CompletionCause.of(error))))
            .toArray(CompletableFuture<?>[]::new);
    Blocking.join(CompletableFuture.allOf(asked));
    clock.compare(); // a replica that leads must know the time, and it may lead from now on
    met.clear();
    met.putAll(answers);
    return silent;
  }

  private SortedSet<String> members() {
    SortedSet<String> members = new TreeSet<>(others.names());
    members.add(self);
    return members;
  }

  /* Greets a peer that speaks to this replica, or whose vote it needs. Any thread. */
  private void greetNow(String peer, Stream<String> addresses) {
    if (!eligibility.hears() || peer.isEmpty() || !beingGreeted.add(peer)) {
      return;
    }
    // The two share a group, even if this replica's log has none of its other members.
    PeerRequest.HandshakeRequest greeting = greeting(new TreeSet<>(Set.of(peer)));
    Optional<String> address = addresses.findFirst();
    var _ =
        greet(peer, peer, greeting)
            .exceptionallyCompose(error ->
                address
                    .map(where -> greet(peer, where, greeting))
                    .orElseGet(() -> CompletableFuture.failedFuture(error)))
            .whenComplete((standing, error) -> {
              beingGreeted.remove(peer);
              if (error != null) {
                LOG.debug(
                    "{}: {} did not answer the handshake: {}",
                    self,
                    peer,
                    CompletionCause.reason(error));
              }
            });
  }

  /**
   * Greets a peer that was found at an address, and takes note of its answer. Does not wait: the
   * caller greets again if the peer has not {@link VotingEligibility#hasAnswered answered}.
   */
  public void greetAt(String where, String peer, Peers link) {
    PeerRequest.HandshakeRequest greeting = greeting(members());
    long now = scheduler.nanos();
    CompletableFuture<?> _ =
        link.call(where, greeting)
            .thenApply(response -> response.orThrow(PeerAnswer.Refused::exception))
            .thenApply(known -> standing(peer, known, now))
            .thenAccept(standing -> {
              if (standing.outdatesAsker() && others.names().isEmpty()) {
                failed.accept(olderCopyAlone(peer)); // it knows no member to catch up from
              } else {
                HandshakeState _ = note(peer, greeting, standing);
              }
            });
  }

  /** Greets a node that has no replica yet, and so no answer. Does not wait. */
  public void announceAt(String where, Peers link) {
    var _ = link.ask(where, greeting(members()));
  }

  private StoreFailedException olderCopyAlone(String peer) {
    return new StoreFailedException(
        "the data directory of replica "
            + self
            + " is an older copy and cannot be used: replica "
            + peer
            + " has seen this replica run with newer data. The replica cannot catch up, because"
            + " the copy lists no other members. Move the directory away and restart the replica",
        null);
  }

  private synchronized PeerRequest.HandshakeRequest greeting(SortedSet<String> members) {
    return new PeerRequest.HandshakeRequest(
        self,
        memory.start().toString(),
        claimsMemory(),
        members,
        address,
        memory.earlierStarts().stream().map(Incarnation::toString).toList());
  }

  /* Whether this peer finds the directory outdated. An additional group must know that before it
   * trusts this peer's answer. Any thread. */
  private CompletableFuture<Boolean> isOutdatedFor(String peer, String where) {
    if (hasForgotten || eligibility.hasAnswered(peer)) {
      return CompletableFuture.completedFuture(hasForgotten);
    }
    return others
        .call(where, greeting(new TreeSet<>(Set.of(peer))))
        .thenApply(Response::orFail)
        .thenApply(response ->
            hasForgotten
                || response
                    .answer()
                    .filter(PeerAnswer.HandshakeResponse::outdatesAsker)
                    .isPresent());
  }

  /**
   * Greets a peer, and takes note of its answer.
   *
   * @param where its name, or its address
   */
  private CompletableFuture<HandshakeState> greet(
      String peer, String where, PeerRequest.HandshakeRequest greeting) {
    long now = scheduler.nanos();
    EligibilityCheck first = ofNode;
    return scheduler.orTimeout(
        others
            .call(where, greeting)
            .thenApply(response -> response.orThrow(refused -> new KvException(refused.why())))
            .thenApply(known -> standing(peer, known, now))
            .thenCompose(standing ->
                first == null
                    ? CompletableFuture.completedFuture(standing)
                    : first
                        .isOutdatedFor(peer, where)
                        .thenApply(outdated -> outdated ? standing.outdatingAsker() : standing))
            .thenApply(standing -> note(peer, greeting, standing))
            .copy(), // a late answer is noted too
        others.answerMillis(),
        TimeUnit.MILLISECONDS);
  }

  private synchronized HandshakeState note(
      String peer, PeerRequest.HandshakeRequest greeting, HandshakeState answer) {
    if (greeting.start().equals(memory.start().toString())) {
      if (answer.outdatesAsker()) {
        outdate();
      } else {
        eligibility.answeredBy(peer);
      }
    }
    return answer;
  }

  private synchronized void outdate() {
    isOutdated = true;
    beginRounds();
  }

  private HandshakeState standing(
      String peer, PeerAnswer.HandshakeResponse known, long askedNanos) {
    clock.heard(peer, known.epochMillis(), askedNanos);
    return new HandshakeState(
        known.term(),
        known.isAdmitted(),
        known.outdatesAsker(),
        known.beganWithAsker(),
        known.isAfterRemoval());
  }

  /* Another replica has seen a later start of this one, so this directory is an older copy. */
  private void startAnew() {
    synchronized (this) {
      if (learner != null) {
        learner.stop();
      }
      eligibility.ask();
      hasForgotten = true;
      leaveNode();
      memory.forget(scheduler);
      isOutdated = false;
    }
    additionalGroups.forEach(EligibilityCheck::followNode);
    LOG.warn(
        "{}: this replica will not vote until it has caught up, because its data directory is an"
            + " older copy and may lack recent writes",
        self);
    if (leads.getAsBoolean()) { // peers that did not know better have elected it
      throw new StoreFailedException(
          "replica "
              + self
              + " has stopped because its data directory is an older copy, which may lack recent"
              + " writes. Restart the replica so that it can catch up",
          null);
    }
  }

  private synchronized void followNode() {
    if (ofNode != null && !others.names().isEmpty()) {
      outdate();
    }
  }

  private void leaveNode() {
    EligibilityCheck first = ofNode;
    if (first != null) {
      first.additionalGroups.remove(this);
      ofNode = null;
    }
  }

  /* Whether the replica is admitted or learning now; false when too few members have answered. */
  private boolean takeStep(long askedAfter) {
    Answers answers = new Answers(others.names().size() + 1, met.values());
    Map<String, Incarnation> newcomers = incarnations.newcomers();
    return switch (plan.next(answers, newcomers.keySet().containsAll(met.keySet()), askedAfter)) {
      case WAIT -> false;
      case VOTE -> {
        remember(0);
        yield true;
      }
      case FOUND -> {
        memory.begin(Set.copyOf(newcomers.values()));
        eligibility.admit(0);
        yield true;
      }
      case ASK_FOR_MEMBERS -> {
        var _ = others.areAgreedBy(others.names());
        yield false;
      }
      case FIND_FLOOR -> others.areAgreedBy(remembering()) && findFloor(answers);
    };
  }

  private boolean findFloor(Answers answers) {
    eligibility.follows(others.names());
    OptionalLong floor = answers.floor();
    if (floor.isPresent()) {
      eligibility.learn(floor.getAsLong(), answers.mayVoteWhileLearning());
      beginToLearn();
    }
    return floor.isPresent();
  }

  private Set<String> remembering() {
    return met.entrySet().stream()
        .filter(peer -> peer.getValue().isAdmitted())
        .map(Map.Entry::getKey)
        .collect(Collectors.toSet());
  }

  private synchronized void beginToLearn() {
    if (!isClosed) {
      learner = work("learns", this::learn);
    }
  }

  private void learn(Worker worker) {
    LOG.info(
        "{}: the data directory is new or out of date; this replica will not"
            + " vote until it has caught up",
        self);
    while (!worker.isStopping()) {
      try {
        LogPosition passed =
            barrier.pass(
                () -> !worker.isStopping(), (leader, index) -> joinBehind(worker, leader, index));
        if (!barrier.isMemberAt(passed)) {
          // An admitted replica that is no member would take itself for removed.
          joinBehind(worker, passed.term(), passed.index());
          worker.rest(LONG_PAUSE_MILLIS, TimeUnit.MILLISECONDS);
          continue;
        }
        synchronized (this) {
          if (!worker.isStopping()) {
            LOG.info("{}: this replica has caught up, and votes again", self);
            remember(Math.max(eligibility.floor(), passed.term()));
          }
        }
        return;
      } catch (StoreFailedException e) {
        throw e;
      } catch (KvException e) {
        LOG.debug("{}: not caught up yet", self, e);
        // While this replica waits for its turn, another learner may become a member, and the
        // leader.
        if (!worker.isStopping() && !others.areAgreedBy(others.names())) {
          eligibility.follows(others.names());
        }
        worker.rest(PAUSE_MILLIS, TimeUnit.MILLISECONDS);
      }
    }
  }

  /* Records the position durably, because the group may need this replica's vote after a restart,
   * before the replica has passed the barrier. */
  private void joinBehind(Worker worker, String leader, long index) {
    Response<PeerAnswer.HandshakeResponse> response =
        Waiting.until(
            scheduler.deadline(Duration.ofMillis(others.answerMillis())),
            others.call(leader, greeting(members())).thenApply(Response::orFail),
            UnavailableException::new);
    PeerAnswer.HandshakeResponse known =
        response.orThrow(refused ->
            new UnavailableException(
                "could not get the current term from " + leader + ": " + refused.why(), null));
    joinBehind(worker, known.term(), index);
  }

  private synchronized void joinBehind(Worker worker, long term, long index) {
    LogPosition committed = new LogPosition(Math.max(eligibility.floor(), term), index);
    if (!worker.isStopping()) {
      memory.joinBehind(committed);
      eligibility.learnUpTo(committed);
    }
  }

  private void remember(long votesAbove) {
    memory.remember(votesAbove);
    eligibility.admit(votesAbove);
  }

  private void tell(long begin, Map<String, Throwable> silent) {
    if (plan.takeWarning(begin)) {
      Optional<String> objection = foundingObjection();
      Map<String, String> reasons = new TreeMap<>();
      silent.forEach((peer, error) -> reasons.put(peer, CompletionCause.reason(error)));
      if (objection.isPresent() && !memory.isAfterRemoval()) {
        LOG.warn(
            "{}: {}{}",
            self,
            objection.get(),
            reasons.isEmpty() ? "" : ". No answer from: " + reasons);
        return;
      } else if (memory.isAfterRemoval()) {
        LOG.warn(
            "{}: waiting for more members to answer before starting this group. This node has no"
                + " data for the group, because its previous replica was deleted. Start any"
                + " members that are down. Members with data: {}; unreachable members: {}",
            self,
            new TreeSet<>(remembering()),
            reasons);
        return;
      }
      LOG.warn(
          "{}: the data directory is new, so this replica may have lost data. It will not vote"
              + " until more members answer. Start any members that are down. No answer from: {}",
          self,
          reasons);
    }
  }

  /** Ends the threads, and waits until they have. */
  @Override
  public void close() {
    List<Worker> workers;
    synchronized (this) {
      isClosed = true;
      leaveNode();
      workers = Stream.of(rounds, learner).filter(Objects::nonNull).toList();
    }
    workers.forEach(Worker::stop);
    workers.forEach(Worker::close);
  }
}
