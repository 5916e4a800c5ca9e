// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.member;

import io.kvorum.api.KvException;
import io.kvorum.api.LogPosition;
import io.kvorum.api.StoreFailedException;
import io.kvorum.raft.internal.clock.GroupClock;
import io.kvorum.raft.internal.protocol.PeerAnswer;
import io.kvorum.raft.internal.protocol.PeerRequest;
import io.kvorum.raft.internal.protocol.Refusal;
import io.kvorum.raft.internal.runtime.CompletionCause;
import io.kvorum.raft.internal.runtime.Ticker;
import io.kvorum.raft.internal.runtime.Worker;
import java.time.Duration;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The thread that greets the other members after a start, and takes this replica through the steps
 * of its {@link VotingEligibility}. It ends when each of them has answered.
 */
public final class EligibilityCheck implements AutoCloseable {

  /** Has a new entry committed, and waits until this replica has applied it. */
  @FunctionalInterface
  public interface Barrier {

    /**
     * Returns the position of the entry.
     *
     * @param goOn false once the replica is closing; it ends the wait with a KvException
     * @param holdsAll told the term, perhaps more than once, when a replica that was no member
     *     holds all that the group had committed without it
     * @throws KvException if it was not committed; it may be tried again
     */
    LogPosition pass(BooleanSupplier goOn, LongConsumer holdsAll);
  }

  private static final Logger LOG = LoggerFactory.getLogger(EligibilityCheck.class);

  /* One that starts so much later than a majority is no part of the first start, see the package. */
  private static final long LATE_NANOS = TimeUnit.SECONDS.toNanos(4);

  private static final long PAUSE_MILLIS = 100;
  private static final long LONG_PAUSE_MILLIS = 300;
  private static final long TOLD_AFTER_NANOS = TimeUnit.SECONDS.toNanos(3);

  private final String self;
  private final String address;
  private final boolean joins;
  private final Memory memory;
  private final PeerIncarnations incarnations;
  private final VotingEligibility eligibility;
  private final OtherMembers others;
  private final Barrier barrier;
  private final GroupClock clock;
  private final Consumer<Throwable> failed;
  private final long patienceNanos;
  private final Worker worker;

  /* Whether the directory has turned out to be an older copy, in this start or the one before. */
  private volatile boolean hasForgotten;

  // Of the thread.
  private @Nullable EligibilityCheck ofNode; // while this replica goes by what its folder says
  private final Map<String, Standing> met = new TreeMap<>();
  private boolean told;
  private long majoritySince; // of a first start; 0: there was none yet

  /**
   * @param address where this replica is reached
   * @param members names of all members, this replica included, as its log or its settings have
   *     them
   * @param joins whether it was started to join a group that exists, and so never begins one
   * @param peers asks another member, by its name, or by its address if the settings do not name it
   * @param failed told when the replica must stop
   * @param patience how long a replica that cannot be reached is waited for: the longest time that
   *     an election may take
   */
  public EligibilityCheck(
      String self,
      String address,
      Set<String> members,
      boolean joins,
      Memory memory,
      PeerIncarnations incarnations,
      VotingEligibility eligibility,
      BiFunction<String, PeerRequest, CompletableFuture<PeerAnswer>> peers,
      Barrier barrier,
      GroupClock clock,
      Consumer<Throwable> failed,
      Duration patience) {
    this.self = self;
    this.address = address;
    this.others = new OtherMembers(self, members, peers);
    this.joins = joins;
    this.memory = memory;
    this.hasForgotten = memory.isOlderCopy();
    this.incarnations = incarnations;
    this.eligibility = eligibility;
    this.barrier = barrier;
    this.clock = clock;
    this.failed = failed;
    this.patienceNanos = patience.toNanos();
    this.worker = new Worker("kvorum-" + self + "-admission", this::run);
  }

  /** A further group forgets what its folder says if the first group of its node does. */
  void dependOn(EligibilityCheck first) {
    ofNode = memory.remembers() ? first : null;
  }

  /** Begins; once. A group of one is admitted on return. */
  public void start() {
    if (others.names().isEmpty()) {
      // Nobody could have heard a promise, and there is nobody to ask.
      if (!memory.remembers()) {
        memory.remember(0);
      }
      eligibility.admit(memory.votesAbove());
    } else {
      eligibility.asks(others.names());
      worker.start();
    }
  }

  private void run() {
    try {
      long begin = Ticker.SYSTEM.nanos();
      while (!worker.isStopping()) {
        boolean waited = Ticker.SYSTEM.nanos() - begin >= patienceNanos;
        Map<String, String> silent = greet();
        long since = Ticker.SYSTEM.nanos() - begin;
        if (silent.containsValue(CompletionCause.NO_ANSWER)) {
          others.waitLonger();
        }
        if (met.values().stream().anyMatch(Standing::outdatesAsker)
            || (ofNode != null && ofNode.hasForgotten)) {
          startAnew();
        } else if (eligibility.isComplete()) {
          if (silent.isEmpty()) {
            return;
          }
        } else if (memory.remembers()) {
          // One that cannot be reached is not waited for as long as one that is slow to answer: the
          // vote of this replica may be needed.
          boolean slow = silent.containsValue(CompletionCause.NO_ANSWER);
          if (silent.isEmpty() || since >= (slow ? patienceNanos : patienceNanos / 4)) {
            eligibility.admit(memory.votesAbove());
            continue;
          }
        } else if (!admitted(waited)) {
          tell(begin, silent);
        }
        worker.rest(
            eligibility.isComplete() ? LONG_PAUSE_MILLIS : PAUSE_MILLIS, TimeUnit.MILLISECONDS);
      }
    } catch (RuntimeException | Error e) {
      if (!worker.isStopping()) {
        failed.accept(e);
      }
    }
  }

  /* Returns those that did not answer, with the reasons. */
  private Map<String, String> greet() {
    PeerRequest greeting = greeting();
    Map<String, String> silent = new ConcurrentHashMap<>();
    Map<String, Standing> answers = new ConcurrentHashMap<>();
    CompletableFuture<?>[] asked =
        others.names().stream()
            .filter(peer -> !(eligibility.isComplete() && met.containsKey(peer)))
            .map(
                peer ->
                    ask(peer, greeting)
                        .handle(
                            (standing, error) ->
                                error == null
                                    ? answers.put(peer, standing)
                                    : silent.put(peer, CompletionCause.reason(error))))
            .toArray(CompletableFuture<?>[]::new);
    CompletableFuture.allOf(asked).join();
    clock.compare(); // a replica that leads must know the time, and it may lead from now on
    if (!eligibility.isComplete()) {
      met.clear();
    }
    met.putAll(answers);
    answers.forEach(
        (peer, standing) -> {
          if (!standing.outdatesAsker()) {
            eligibility.hasAnswered(peer);
          }
        });
    return silent;
  }

  private PeerRequest greeting() {
    SortedSet<String> members = new TreeSet<>(others.names());
    members.add(self);
    return new PeerRequest.Greeting(
        self, memory.start().toString(), memory.remembers(), members, address);
  }

  /* For a further group, which must know it before it trusts this peer's answer. Any thread. */
  private CompletableFuture<Boolean> isOutdatedFor(String peer) {
    if (eligibility.hasAsked(peer)) {
      return CompletableFuture.completedFuture(hasForgotten);
    }
    return others
        .ask(peer, greeting())
        .thenApply(
            answer ->
                hasForgotten
                    || (answer instanceof PeerAnswer.Acquainted known && known.outdatesAsker()));
  }

  private CompletableFuture<Standing> ask(String peer, PeerRequest greeting) {
    long now = Ticker.SYSTEM.nanos();
    EligibilityCheck first = ofNode;
    return Ticker.SYSTEM.orTimeout(
        others
            .ask(peer, greeting)
            .thenCompose(
                answer ->
                    answer instanceof PeerAnswer.Refused refused
                            && refused.refusal() == Refusal.INVALID
                        ? others.ask(peer, new PeerRequest.TermProbe(self)) // one of version 0.1
                        : CompletableFuture.completedFuture(answer))
            .thenApply(answer -> standing(peer, answer, now))
            .thenCompose(
                standing ->
                    first == null
                        ? CompletableFuture.completedFuture(standing)
                        : first
                            .isOutdatedFor(peer)
                            .thenApply(
                                outdated -> outdated ? standing.outdatingAsker() : standing)),
        others.answerMillis(),
        TimeUnit.MILLISECONDS);
  }

  private Standing standing(String peer, PeerAnswer answer, long askedNanos) {
    if (answer instanceof PeerAnswer.Acquainted known) {
      clock.heard(peer, known.epochMillis(), askedNanos);
      return new Standing(
          known.term(),
          known.remembers(),
          known.outdatesAsker(),
          known.beganWithAsker(),
          known.isAfterRemoval());
    } else if (answer instanceof PeerAnswer.Term term) {
      return new Standing(term.term(), true, false, false, false);
    }
    throw new KvException(
        answer instanceof PeerAnswer.Refused refused ? refused.why() : String.valueOf(answer));
  }

  /* Another replica has seen a later start of this one, so this directory is an older copy. */
  private void startAnew() {
    boolean tookPart = eligibility.isComplete();
    hasForgotten = true;
    ofNode = null;
    memory.forget();
    met.clear();
    LOG.warn(
        "{}: the data directory is an older copy of this replica's; it votes again when it holds"
            + " what the group has committed meanwhile",
        self);
    if (tookPart) {
      throw new StoreFailedException(
          "the data directory of replica "
              + self
              + " is an older copy, as another replica found out only now; start the replica"
              + " again: it then catches up before it votes",
          null);
    }
  }

  /* Whether it is admitted now; false when too few have answered. */
  private boolean admitted(boolean waited) {
    Answers answers = new Answers(others.names().size() + 1, met.values());
    Map<String, Incarnation> newcomers = incarnations.newcomers();
    if (met.values().stream().anyMatch(Standing::beganWithAsker)) {
      return remember(0);
    } else if (answers.showAFirstStart()) {
      if (joins) {
        return false; // the members that remember are away
      }
      // They must be able to rely on this one, too, once it has gone ahead.
      if (majoritySince == 0) {
        majoritySince = Ticker.SYSTEM.nanos();
      }
      boolean late =
          Ticker.SYSTEM.nanos() - majoritySince >= LATE_NANOS
              && answers.areOfAFirstGroup(memory.isAfterRemoval());
      if ((answers.areAll() || late) && newcomers.keySet().containsAll(met.keySet())) {
        memory.begin(Set.copyOf(newcomers.values()));
        eligibility.admit(0);
        return true;
      }
      return false;
    }
    if (joins && met.isEmpty()) {
      // Another one may have joined a group of one meanwhile, which then takes this for a stranger.
      boolean unused = others.areAgreedBy(others.names());
      return false;
    }
    // A vote that its lost directory has given is counted for one election timeout at most.
    if (!waited || !others.areAgreedBy(remembering())) {
      return false;
    }
    eligibility.follows(others.names());
    OptionalLong floor = answers.floor();
    return floor.isPresent() && caughtUp(floor.getAsLong(), answers.mayVoteWhileLearning());
  }

  private Set<String> remembering() {
    return met.entrySet().stream()
        .filter(peer -> peer.getValue().remembers())
        .map(Map.Entry::getKey)
        .collect(Collectors.toSet());
  }

  private boolean caughtUp(long floor, boolean votes) {
    eligibility.learn(floor, votes);
    LOG.info("{}: the data directory is new, the group is not: catching up before voting", self);
    while (!worker.isStopping()) {
      try {
        LogPosition passed =
            barrier.pass(
                () -> !worker.isStopping(), term -> eligibility.learn(Math.max(floor, term), true));
        LOG.info("{}: caught up, and votes again", self);
        return remember(Math.max(floor, passed.term()));
      } catch (KvException e) {
        LOG.debug("{}: not caught up yet", self, e);
        // While it waits for its turn, another learner may become a member, and the leader.
        if (!worker.isStopping() && !others.areAgreedBy(others.names())) {
          eligibility.follows(others.names());
        }
        worker.rest(PAUSE_MILLIS, TimeUnit.MILLISECONDS);
      }
    }
    return false;
  }

  private boolean remember(long votesAbove) {
    memory.remember(votesAbove);
    eligibility.admit(votesAbove);
    return true;
  }

  private void tell(long begin, Map<String, String> silent) {
    if (!told && Ticker.SYSTEM.nanos() - begin >= TOLD_AFTER_NANOS) {
      told = true;
      if (memory.isAfterRemoval()) {
        LOG.warn(
            "{}: this node has deleted what it held of the group. The group goes on when enough"
                + " others have its data, and begins anew when all say that they have none. {} have"
                + " data, and these do not answer: {}",
            self,
            new TreeSet<>(remembering()),
            new TreeMap<>(silent));
        return;
      }
      LOG.warn(
          "{}: the data directory is new. If this group has run before, this replica may have"
              + " acknowledged writes that it does not hold, so it waits for more of the others:"
              + " {}",
          self,
          new TreeMap<>(silent));
    }
  }

  /** Ends the thread, and waits until it has. */
  @Override
  public void close() {
    worker.close();
  }
}
