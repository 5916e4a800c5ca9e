// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.health;

import io.kvorum.api.StoreFailedException;
import io.kvorum.fsm.apply.RecentChecksums;
import io.kvorum.fsm.apply.RecentChecksums.Mark;
import io.kvorum.raft.internal.group.raft.Voters;
import io.kvorum.raft.internal.net.protocol.NodeProto.StatusProto;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.net.rpc.Peers;
import io.kvorum.raft.internal.node.resources.DivergenceNote;
import io.kvorum.raft.internal.node.resources.ReplicaIdentity;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.raft.internal.runtime.Worker;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compares this replica's checksum of the applied entries with those of the voters. They differ
 * only after a bug, or after damage that Raft does not tolerate. Leaders, followers and learners
 * all check themselves in the same way. Thread-safe.
 *
 * <ol>
 *   <li>The replica stops when so many witnesses differ from it that the rest are no majority. A
 *       voter that is silent, older, of another history or without a common index does not differ.
 *   <li>A voter is no witness if it has copied all entries that are in question. A new directory, a
 *       checkpoint or a repair copies everything; a restarted replica copies what it has missed.
 *   <li>A copy is verified once a majority of witnesses, or all other voters, agree with it. A
 *       restart verifies nothing.
 *   <li>A difference is reported for as long as both sides answer.
 *   <li>Only the answers of one round count together, because a voter may have been repaired.
 *   <li>Once a majority has confirmed the newest checksum, an idle replica sends nothing, unless it
 *       is unverified or has seen a difference.
 * </ol>
 */
public final class DivergenceCheck {

  private static final Logger LOG = LoggerFactory.getLogger(DivergenceCheck.class);
  private static final long PERIOD_NANOS = TimeUnit.SECONDS.toNanos(2);

  /** Extra rounds after catching up. The other followers learn of a commit a moment later. */
  private static final List<Integer> EARLY_ROUND_MILLIS = List.of(0, 25, 100, 400);

  private final String self;
  private final RecentChecksums checksums;
  private final Supplier<@Nullable UUID> history;
  private final Supplier<Voters> voters;
  private final Peers peers;
  private final DivergenceNote note;
  private final Consumer<Throwable> failed;
  private final Scheduler scheduler;

  private final Map<String, Long> differences = new ConcurrentHashMap<>();

  /** Only later entries are in question. */
  private final AtomicLong undisputedUpTo = new AtomicLong(RecentChecksums.NONE);

  private volatile long caughtUpAt = Long.MAX_VALUE;
  private volatile @Nullable ReplicaIdentity identity;
  private volatile @Nullable Mark confirmed;
  private volatile boolean ended; // set under the lock of this

  /**
   * @param history the id of the group's history; null while the replica knows none
   * @param failed stops this replica; must not block
   */
  public DivergenceCheck(
      String self,
      RecentChecksums checksums,
      Supplier<@Nullable UUID> history,
      Supplier<Voters> voters,
      Peers peers,
      DivergenceNote note,
      Consumer<Throwable> failed,
      Scheduler scheduler) {
    this.self = self;
    this.checksums = checksums;
    this.history = history;
    this.voters = voters;
    this.peers = peers;
    this.note = note;
    this.failed = failed;
    this.scheduler = scheduler;
  }

  /**
   * Starts the rounds, before the replica accepts entries or answers others.
   *
   * @param lastIndex of the log in the directory
   * @param caughtUp completes with the index up to which the replica has copied what it had missed
   */
  public void start(ReplicaIdentity directory, long lastIndex, CompletableFuture<Long> caughtUp) {
    long applied = checksums.newest().map(Mark::index).orElse(0L);
    settle(applied - 1); // a witness must have been at least as far
    checksums.copiedAfter(Math.min(directory.ownUpTo(), Math.max(applied, lastIndex)));
    identity = directory;
    Worker saver = scheduler.worker(this::saveOrigin);
    scheduler.every(
        PERIOD_NANOS,
        () -> {
          compare();
          if (isOutdated(directory)) {
            saver.start();
          }
        });
    scheduler.watch(caughtUp.thenAccept(this::verifySoon));
  }

  private void verifySoon(long index) {
    caughtUpAt = index;
    for (int millis : EARLY_ROUND_MILLIS) {
      scheduler.later(
          TimeUnit.MILLISECONDS.toNanos(millis),
          () -> {
            if (!isVerified()) {
              compare();
            }
          });
    }
  }

  private boolean isVerified() {
    return checksums.ownUpTo() == RecentChecksums.ALL;
  }

  private boolean isOutdated(ReplicaIdentity directory) {
    return directory.isAdmitted() && directory.ownUpTo() != checksums.ownUpTo();
  }

  private synchronized void saveOrigin() {
    ReplicaIdentity directory = identity;
    if (!ended && directory != null && isOutdated(directory)) {
      try {
        directory.setOwnUpTo(checksums.ownUpTo());
      } catch (StoreFailedException e) {
        failed.accept(e);
      }
    }
  }

  /** The voters whose checksums differ from this replica's, each with a differing index. */
  public Map<String, Long> differences() {
    return new TreeMap<>(differences);
  }

  /** Answers the check of another replica. */
  public PeerAnswer answer(PeerRequest.Checksums request) {
    UUID id = history.get();
    if (id == null) {
      return new PeerAnswer.Refused(
          StatusProto.Type.UNAVAILABLE,
          "this replica has not been initialized with its group's history yet");
    }
    List<Mark> marks = new ArrayList<>(checksums.upTo(request.upTo()));
    long ownUpTo = checksums.ownUpTo();
    checksums.at(ownUpTo).ifPresent(marks::add);
    marks.sort(Comparator.comparingLong(Mark::index).reversed());
    return new PeerAnswer.Checksums(id, marks, ownUpTo);
  }

  /** Begins a round; never blocks. */
  void compare() {
    UUID id = history.get();
    Mark newest = checksums.newest().orElse(null);
    if (ended || newest == null) {
      return;
    }
    Voters electorate = voters.get();
    // Below its feature level the checksum is 0, and covers nothing.
    if (newest.checksum() == 0 || electorate.besides(self).isEmpty()) {
      verify(newest.index());
    }
    if (id != null && !(newest.equals(confirmed) && isVerified() && differences.isEmpty())) {
      new Round(id, newest, electorate).ask();
    }
  }

  private void settle(long index) {
    undisputedUpTo.accumulateAndGet(index, Math::max);
  }

  private void verify(long index) {
    if (index >= caughtUpAt) {
      checksums.verifiedAt(index);
    }
  }

  /** Finishes its writes. The directory is not touched afterwards. */
  public synchronized void close() {
    saveOrigin();
    ended = true;
  }

  /* Serving ends first, as the disk may be slow. After a crash in between, the stored checksum
   * stops the replica again. */
  private synchronized void stop(String finding) {
    if (ended) {
      return;
    }
    ended = true;
    Throwable failure = note.failure(finding);
    failed.accept(failure);
    try {
      note.write(finding);
    } catch (IOException e) {
      failure.addSuppressed(e);
    }
    LOG.error(
        "{}: this replica has stopped permanently because its data has diverged from the"
            + " other replicas",
        self,
        failure);
  }

  private final class Round {

    private final UUID id;
    private final Mark newest;
    private final Voters electorate;

    // Guarded by this.
    private final Map<String, Long> agreeing = new HashMap<>(); // with the compared index
    private final SortedMap<String, Long> differing = new TreeMap<>(); // likewise; only witnesses
    private final Set<String> witnesses = new HashSet<>();

    Round(UUID id, Mark newest, Voters electorate) {
      this.id = id;
      this.newest = newest;
      this.electorate = electorate;
    }

    void ask() {
      Set<String> others = votersExcept(Set.of(self));
      differences.keySet().retainAll(others);
      for (String peer : others) {
        ask(peer, newest, answer -> count(peer, answer));
      }
    }

    private void ask(String peer, Mark upTo, Consumer<PeerAnswer.Checksums> answered) {
      scheduler.watch(
          peers
              .call(peer, new PeerRequest.Checksums(upTo.index()))
              .thenAccept(response ->
                  response
                      .answer()
                      .filter(answer -> answer.history().equals(id))
                      .ifPresentOrElse(answered, () -> differences.remove(peer))));
    }

    /* The newest common index decides: its checksum covers the earlier ones. */
    private synchronized void count(String peer, PeerAnswer.Checksums answer) {
      // If the peer's own entries are equal, any difference lies in those that it has copied.
      checksums
          .at(answer.ownUpTo())
          .filter(answer.marks()::contains)
          .ifPresent(equal -> settle(equal.index()));
      if (answer.ownUpTo() > undisputedUpTo.get()) {
        witnesses.add(peer);
      }
      for (Mark theirs : answer.marks()) {
        Mark own = checksums.at(theirs.index()).orElse(null);
        if (theirs.equals(own)) {
          differences.remove(peer);
          agrees(peer, theirs);
          return;
        } else if (own != null) {
          differs(peer, own.index());
          compareCopiedEntries(peer);
          return;
        }
      }
    }

    /* A difference that began after the copied entries must not keep them unverified. */
    private void compareCopiedEntries(String peer) {
      Mark own = isVerified() ? null : checksums.firstFrom(caughtUpAt).orElse(null);
      if (own != null) {
        ask(
            peer,
            own,
            answer -> {
              if (answer.marks().contains(own)) {
                agrees(peer, own);
              }
            });
      }
    }

    private synchronized void agrees(String peer, Mark mark) {
      agreeing.put(peer, mark.index());
      new TreeSet<>(agreeing.values()).forEach(this::judgeAgreement);
    }

    private void judgeAgreement(long index) {
      Set<String> equal = new HashSet<>(Set.of(self));
      agreeing.forEach((peer, upTo) -> {
        if (upTo >= index) {
          equal.add(peer);
        }
      });
      if (electorate.isMajority(equal)) {
        settle(index);
        if (index == newest.index()) {
          confirmed = newest;
        }
      }
      boolean isUnanimous = votersExcept(equal).isEmpty();
      equal.retainAll(witnesses);
      if (isUnanimous || electorate.isMajority(equal)) {
        verify(index);
      }
    }

    private void differs(String peer, long index) {
      if (witnesses.contains(peer)) {
        differing.put(peer, index);
      }
      if (!electorate.isMajority(votersExcept(differing.keySet()))) {
        String finding =
            "this replica has applied other log entries than "
                + String.join(" and ", differing.keySet())
                + ", at or before index "
                + Collections.max(differing.values());
        scheduler.start("kvorum-" + self + "-diverged", () -> stop(finding));
      } else if (differences.putIfAbsent(peer, index) == null) {
        LOG.warn(
            "{}: replicas have diverged: this replica (directory {}) and replica {} have applied"
                + " different log entries at or before index {}. Once enough voters are"
                + " reachable, the replica that differs from the majority will stop. Do not"
                + " replace any replica until then; run 'kv status' for details",
            self,
            note.directory(),
            peer,
            index);
      }
    }

    private Set<String> votersExcept(Set<String> excluded) {
      Set<String> rest = new TreeSet<>(electorate.current());
      rest.addAll(electorate.previous());
      rest.removeAll(excluded);
      return rest;
    }
  }
}
