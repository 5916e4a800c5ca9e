// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.replica;

import io.kvorum.fsm.apply.RecentChecksums;
import io.kvorum.fsm.apply.RecentChecksums.Mark;
import io.kvorum.raft.internal.group.raft.Voters;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.net.protocol.Refusal;
import io.kvorum.raft.internal.net.rpc.Peers;
import io.kvorum.raft.internal.node.bootstrap.DivergenceNote;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.io.IOException;
import java.util.Collections;
import java.util.HashSet;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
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
 *   <li>The replica stops when so many voters differ from it that the rest are no majority. A voter
 *       that is silent, older, of another history or without a common index does not differ.
 *   <li>Only the answers of one round count together, because a voter may have been repaired.
 *   <li>Once a majority has confirmed the newest checksum, an idle replica sends nothing.
 * </ol>
 */
final class DivergenceCheck {

  private static final Logger LOG = LoggerFactory.getLogger(DivergenceCheck.class);
  private static final long PERIOD_NANOS = TimeUnit.SECONDS.toNanos(2);

  private final String self;
  private final RecentChecksums checksums;
  private final Supplier<@Nullable UUID> history;
  private final Supplier<Voters> voters;
  private final Peers peers;
  private final DivergenceNote note;
  private final Consumer<Throwable> failed;
  private final Scheduler scheduler;

  private final Set<String> reported = ConcurrentHashMap.newKeySet();
  private volatile @Nullable Mark confirmed;
  private volatile boolean ended; // set under the lock of this

  /**
   * @param history the id of the group's history; null while the replica knows none
   * @param failed stops this replica; must not block
   */
  DivergenceCheck(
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

  void start() {
    scheduler.every(PERIOD_NANOS, this::compare);
  }

  /** Answers the check of another replica. */
  PeerAnswer answer(PeerRequest.Checksums request) {
    UUID id = history.get();
    return id == null
        ? new PeerAnswer.Refused(Refusal.UNAVAILABLE, "this replica has no history yet")
        : new PeerAnswer.Checksums(id, checksums.upTo(request.upTo()));
  }

  /** Begins a round; never blocks. */
  void compare() {
    UUID id = history.get();
    Mark newest = checksums.newest().orElse(null);
    if (!ended && id != null && newest != null && !newest.equals(confirmed)) {
      new Round(id, newest, voters.get()).ask();
    }
  }

  /** Waits for a note that is being written. The directory is not touched afterwards. */
  synchronized void close() {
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
    LOG.error("{}: stopped for good", self, failure);
  }

  private final class Round {

    private final UUID id;
    private final Mark newest;
    private final Voters electorate;

    // Guarded by this.
    private final Set<String> agreeing = new HashSet<>(Set.of(self));
    private final SortedMap<String, Long> differing = new TreeMap<>(); // with the compared index

    Round(UUID id, Mark newest, Voters electorate) {
      this.id = id;
      this.newest = newest;
      this.electorate = electorate;
    }

    void ask() {
      for (String peer : votersExcept(Set.of(self))) {
        scheduler.watch(
            peers
                .call(peer, new PeerRequest.Checksums(newest.index()))
                .thenAccept(
                    response -> response.answer().ifPresent(answer -> count(peer, answer))));
      }
    }

    /* The newest common index decides: its checksum covers the earlier ones. */
    private synchronized void count(String peer, PeerAnswer.Checksums answer) {
      if (!answer.history().equals(id)) {
        return;
      }
      for (Mark theirs : answer.marks()) {
        Mark own = checksums.at(theirs.index()).orElse(null);
        if (theirs.equals(own)) {
          agrees(peer, theirs);
          return;
        } else if (own != null) {
          differs(peer, own.index());
          return;
        }
      }
    }

    private void agrees(String peer, Mark mark) {
      reported.remove(peer);
      if (mark.equals(newest) && agreeing.add(peer) && electorate.isMajority(agreeing)) {
        confirmed = newest;
      }
    }

    private void differs(String peer, long index) {
      differing.put(peer, index);
      if (!electorate.isMajority(votersExcept(differing.keySet()))) {
        String finding =
            "this replica has applied other log entries than "
                + String.join(" and ", differing.keySet())
                + ", at or before index "
                + Collections.max(differing.values());
        scheduler.start("kvorum-" + self + "-diverged", () -> stop(finding));
      } else if (reported.add(peer)) {
        LOG.warn(
            "{}: the replica in {} and that of {} have applied different log entries, at or before"
                + " index {}. The one that differs from the majority stops when enough voters answer",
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
