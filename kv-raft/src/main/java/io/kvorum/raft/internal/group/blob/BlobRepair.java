// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.blob;

import io.kvorum.api.TryLaterException;
import io.kvorum.fsm.wire.Blob;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.raft.internal.runtime.Worker;
import java.io.IOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/*
 * Implementation notes. When may a file be deleted? A blob is wanted if the store of a group refers
 * to it, or if the writer of a value was told that the blob is here. The second kind is not in any
 * store yet, and no clock tells how long a writer may take: the writer may have been paused. But a
 * value begins with an entry of the log, before its first blob is sent. So a round of deletion
 *
 *   1. begins to remember the blobs that are stored from now on: they stay,
 *   2. catches up with each group: all values whose blobs were stored before have begun by now,
 *   3. reads the stores' references. If one of those values is still being written, the round ends.
 *
 * A blob that was stored before, and that no store refers to, is then garbage. A range of keys may
 * move from one group to another between two scans: the range is in the new group before it leaves
 * the old one, so a second scan that begins after the first has ended finds it. That scan comes a
 * while later, which also leaves time to replicas that hold an older state and read here the blobs
 * that they lack.
 */

/**
 * Keeps the blobs on this node in step with the stores of its groups: fetches missing blobs, and
 * deletes garbage blobs.
 */
public final class BlobRepair implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(BlobRepair.class);

  /** Scans take this fraction of the time at most, however many blobs there are. */
  private static final int REST = 20;

  private static final Duration CATCH_UP_TIMEOUT = Duration.ofSeconds(10);
  private static final Duration FETCH_TIMEOUT = Duration.ofSeconds(30);
  private static final long WRITER_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
  private static final int FAILURES = 3;
  private static final long CLOSE_MILLIS = 10_000;

  private final BlobStore store;
  private final BlobReaders readers;
  private final Supplier<Set<String>> groups;
  private final long fetchNanos;
  private final long deleteNanos;
  private final Scheduler scheduler;
  private final Map<String, BlobUser> users = new ConcurrentHashMap<>();
  private final Worker worker;
  private volatile boolean isStarted;

  // Of the worker, or guarded by this.
  private Set<String> unwanted = Set.of(); // by the first scan of a round
  private Set<String> closedBefore = Set.of();
  private long pollingNanos; // in this turn
  private long polledNanos; // when that began, or the last round ended

  /**
   * @param groups names of all groups that have data on this node, open or not
   * @param fetchEvery the pause between two searches for missing blobs
   * @param deleteAfter the pause between the two scans of a round of deletion, and between rounds
   */
  public BlobRepair(
      String node,
      BlobStore store,
      BlobReaders readers,
      Supplier<Set<String>> groups,
      Duration fetchEvery,
      Duration deleteAfter,
      Scheduler scheduler) {
    this.store = store;
    this.readers = readers;
    this.groups = groups;
    this.scheduler = scheduler;
    this.fetchNanos = fetchEvery.toNanos();
    this.deleteNanos = deleteAfter.toNanos();
    this.polledNanos = scheduler.nanos() - deleteNanos;
    this.worker = scheduler.worker(this::run);
  }

  /** Begins the turns; call once. */
  public void start() {
    isStarted = true;
    worker.start();
  }

  /** Takes care of the blobs of a group from now on. */
  public void add(String group, BlobUser user) {
    users.put(group, user);
  }

  /**
   * The store of the group is about to be closed. While that store has data, no blob is deleted.
   */
  public void remove(String group) {
    users.remove(group);
  }

  /** Has the next search for missing blobs begin soon. */
  public void wake() {
    if (isStarted) {
      worker.start();
    }
  }

  private void run() {
    if (worker.isStopping()) {
      return;
    }
    pollingNanos = 0;
    users.values().forEach(user -> attempt(() -> fetchMissing(user)));
    attempt(this::deleteUnwanted);
    if (rest(pollingNanos)) { // also before a turn for which it is woken
      worker.startAfter(Math.max(Math.min(fetchNanos, deleteNanos), REST * pollingNanos));
    }
  }

  /* Counts the time that a scan takes, excluding waits for others. */
  private long poll(BlobUser user, Consumer<Blob> visitor) {
    long begin = scheduler.nanos();
    try {
      return user.visit(visitor);
    } finally {
      pollingNanos += scheduler.nanos() - begin;
    }
  }

  private interface Step {
    void run() throws IOException;
  }

  /* Another replica may be away, or a store was just closed. No caller depends on this step. */
  private void attempt(Step step) {
    try {
      step.run();
    } catch (IOException | RuntimeException e) {
      scheduler.reportStep(e);
    }
  }

  /* Returns whether the repair continues. */
  private boolean rest(long nanos) {
    worker.rest(nanos, TimeUnit.NANOSECONDS);
    return !worker.isStopping();
  }

  // ---- missing blobs ---------------------------------------------------------------------------

  private Set<Blob> missing(BlobUser user) {
    Set<Blob> missing = new LinkedHashSet<>();
    long _ =
        poll(
            user,
            blob -> {
              if (!store.has(blob)) {
                missing.add(blob);
              }
            });
    return missing;
  }

  private void fetchMissing(BlobUser user) {
    int failures = 0;
    for (Blob blob : user.backlog().begin(() -> missing(user))) {
      long begin = scheduler.nanos();
      try {
        user.backlog().settle(blob, user.fetch(blob, scheduler.deadline(FETCH_TIMEOUT)));
        failures = 0;
      } catch (TryLaterException e) {
        LOG.debug("fetching a blob failed and will be retried", e);
        failures++;
      }
      // The repair leaves half of the disk and of the network to others, unless the replica is
      // waited for.
      if (failures == FAILURES
          || !rest(user.backlog().isAwaited() ? 0 : scheduler.nanos() - begin)) {
        return;
      }
    }
  }

  // ---- garbage blobs ---------------------------------------------------------------------------

  /**
   * Runs a whole round of deletion now, in the calling thread.
   *
   * @return false if garbage may be left, because a value is being written or read
   */
  public synchronized boolean deleteNow() throws IOException {
    if (store.isEmpty()) {
      return true;
    }
    unwanted = Set.of();
    store.beginRound();
    Optional<long[]> first = referenced(scheduler.deadline(CATCH_UP_TIMEOUT));
    if (first.isEmpty()) {
      return false;
    }
    Set<String> garbage = store.find(hash -> !isIn(first.get(), hash));
    Optional<long[]> second =
        readers.keepAllSince(scheduler.nanos())
            ? Optional.empty()
            : referenced(scheduler.deadline(CATCH_UP_TIMEOUT));
    if (second.isPresent()) {
      long[] read = readers.kept().sorted().toArray();
      garbage.removeIf(hash -> isIn(second.get(), hash));
      for (String hash : Set.copyOf(garbage)) {
        if (!isIn(read, hash)) {
          var _ = store.delete(hash); // else it belongs to a new value
          garbage.remove(hash);
        }
      }
      store.syncNames();
    }
    return garbage.isEmpty();
  }

  private synchronized void deleteUnwanted() throws IOException {
    long now = scheduler.nanos();
    if (now - polledNanos < deleteNanos || store.isEmpty()) {
      return;
    }
    if (unwanted.isEmpty()) {
      store.beginRound();
      Optional<long[]> wanted = wanted();
      if (wanted.isPresent()) {
        unwanted = store.find(hash -> !isIn(wanted.get(), hash));
        polledNanos = scheduler.nanos(); // a reader begun by now may have seen more
      }
    } else if (!readers.keepAllSince(polledNanos)) {
      Optional<long[]> wanted = wanted();
      if (wanted.isPresent()) {
        for (String hash : unwanted) {
          var _ = !isIn(wanted.get(), hash) && store.delete(hash);
        }
        unwanted = Set.of();
        polledNanos = now;
      }
    }
  }

  /*
   * The first digits of the hashes of all blobs that stores refer to or readers keep, rising; empty if that cannot
   * be told now. Two blobs with the same first digits would only keep one of them for longer.
   */
  private Optional<long[]> wanted() {
    return referenced(scheduler.passed())
        .map(found -> LongStream.concat(LongStream.of(found), readers.kept()).sorted().toArray());
  }

  /* The same without the readers. Waits until the deadline for values that are being written. */
  private Optional<long[]> referenced(Deadline written) {
    Map<String, BlobUser> all = Map.copyOf(users);
    Set<String> closed = new TreeSet<>(groups.get());
    closed.removeAll(all.keySet());
    if (!closed.equals(closedBefore)) {
      closedBefore = closed;
      if (!closed.isEmpty()) {
        LOG.info(
            "the cleanup of unused blobs is paused because the groups {} are not running on this"
                + " node; it resumes when they start",
            closed);
      }
    }
    if (!closed.isEmpty()) {
      return Optional.empty(); // their references are unknown
    }
    LongStream.Builder wanted = LongStream.builder();
    for (BlobUser user : all.values()) {
      long begun = user.catchUp(scheduler.deadline(CATCH_UP_TIMEOUT));
      while (poll(user, blob -> wanted.add(BlobReaders.digits(blob.sha256()))) <= begun) {
        if (written.hasPassed() || !rest(WRITER_NANOS)) {
          return Optional.empty();
        }
      }
    }
    return Optional.of(wanted.build().sorted().toArray());
  }

  private static boolean isIn(long[] wanted, String sha256) {
    return Arrays.binarySearch(wanted, BlobReaders.digits(sha256)) >= 0;
  }

  @Override
  public void close() {
    worker.stop();
    var _ = worker.awaitEnd(CLOSE_MILLIS, TimeUnit.MILLISECONDS);
  }
}
