// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.backup;

import static io.kvorum.raft.internal.backup.format.RestorePoint.FIRST;

import io.kvorum.api.Cancellation;
import io.kvorum.api.CancelledException;
import io.kvorum.api.DiskError;
import io.kvorum.api.KvException;
import io.kvorum.api.LogPosition;
import io.kvorum.api.UnavailableException;
import io.kvorum.raft.internal.backup.format.RestorePoint;
import io.kvorum.raft.internal.backup.format.RestorePoints;
import io.kvorum.raft.internal.backup.format.Stage;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.raft.internal.runtime.Waiting;
import io.kvorum.raft.internal.runtime.Worker;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies the logs of all groups into one folder, and records restore points. Thread-safe.
 *
 * <p>Invariants: (1) a restore point is recorded only after each of its groups that is not behind
 * is archived up to it. (2) A group without routes that fails is noted as behind, and holds back no
 * other group. (3) A first group without additional groups gets no write from here.
 */
final class GroupsArchiver implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(GroupsArchiver.class);

  private static final Duration BETWEEN_POINTS = Duration.ofMinutes(1);
  private static final Duration AGAIN = Duration.ofSeconds(5);
  private static final Duration LAST_POINT = Duration.ofSeconds(10);
  private static final int MOST_TRIES = 10;
  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  private final String node;
  private final ClusterGroups groups;
  private final Path folder;
  private final Duration every;
  private final Scheduler scheduler;
  private final Worker worker;
  private final Progress progress;
  private final Map<String, LogArchiver> kept = new ConcurrentSkipListMap<>();

  // Written by one thread.
  private volatile Optional<RestorePoint> last = Optional.empty(); // of the folder
  private volatile Set<String> routed = Set.of();
  private volatile boolean hasBegun;
  private volatile SortedMap<String, RuntimeException> behind = new TreeMap<>();
  private Set<String> omitted = Set.of();

  /** The caller has checked that the folder is this store's. */
  GroupsArchiver(
      String node, ClusterGroups groups, Path folder, Duration every, Scheduler scheduler) {
    this.node = node;
    this.groups = groups;
    this.folder = folder;
    this.every = every;
    this.scheduler = scheduler;
    this.progress =
        new Progress(node, "the backup to " + folder + " is failing", folder, scheduler);
    this.worker = scheduler.worker("kvorum-" + node + "-backup", Stage.observed(this::run));
  }

  /** Records restore points in the background from now on, and a last one at the close. */
  void start() {
    worker.start();
  }

  /** Whether a restore point was recorded. */
  boolean hasBegun() {
    return hasBegun;
  }

  Optional<KvException> problem() {
    return commitsProblem()
        .or(() -> behind.entrySet().stream().findFirst().map(GroupsArchiver::lost))
        .or(() -> archivers().flatMap(group -> group.problem().stream()).findFirst());
  }

  /** The {@link #problem}, unless it concerns only full backups, or a group without routes. */
  Optional<KvException> commitsProblem() {
    return progress
        .problem()
        .or(() ->
            kept.entrySet().stream()
                .filter(group -> isOfStore(group.getKey()))
                .flatMap(group -> group.getValue().commitsProblem().stream())
                .findFirst());
  }

  /** The age of the newest full backup, in the group in which it is highest. */
  Optional<Duration> fullBackupAge() {
    return archivers()
        .flatMap(group -> group.fullBackups().age().stream())
        .max(Duration::compareTo);
  }

  /** Whether a group should have another full backup by now. */
  boolean isBackupDue() {
    return archivers().anyMatch(group -> group.fullBackups().isDue());
  }

  /** Whether this has begun a group with a full backup, because its log could not be continued. */
  boolean hasBackedUp(String name) {
    return kept.containsKey(name) && kept(name).hasBackedUp();
  }

  private Stream<LogArchiver> archivers() {
    return kept.values().stream();
  }

  private LogArchiver kept(String name) {
    return Objects.requireNonNull(kept.get(name));
  }

  private boolean isOfStore(String name) {
    return name.equals(FIRST) || routed.contains(name);
  }

  private void run() {
    Deadline due = scheduler.passed();
    List<?> seen = List.of();
    while (!worker.isStopping()) {
      try {
        List<?> now = circumstances();
        if (due.hasPassed() || !now.equals(seen)) {
          seen = now;
          Set<String> before = behind.keySet();
          RestorePoint point = record(groups.timeout(), worker::isStopping);
          due = scheduler.deadline(before.containsAll(point.behind()) ? BETWEEN_POINTS : AGAIN);
          progress.clear();
        }
      } catch (IOException | RuntimeException e) {
        if (!worker.isStopping()) {
          progress.fail(e);
        }
        due = scheduler.deadline(AGAIN);
      }
      worker.rest(1, TimeUnit.SECONDS);
    }
    try {
      if (kept.containsKey(FIRST) && kept(FIRST).hasNoted(LogPosition.NONE)) {
        var _ = record(LAST_POINT.dividedBy(2), scheduler.deadline(LAST_POINT)::hasPassed);
      }
    } catch (IOException | RuntimeException e) {
      progress.fail(e);
    }
    letGo();
  }

  /* A new group, a new full backup and a failure each call for a restore point at once. */
  private List<?> circumstances() {
    return List.of(
        groups.known(),
        archivers().map(LogArchiver::beginnings).toList(),
        archivers().map(group -> group.commitsProblem().isPresent()).toList());
  }

  /**
   * Archives all groups up to now, and records that restore point; durable on return. One thread at
   * a time.
   *
   * @param timeout for a group's majority to answer
   * @throws KvException if the first group or a group with routes fails
   */
  private RestorePoint record(Duration timeout, Cancellation cancel) throws IOException {
    for (int tries = 0; tries < MOST_TRIES; tries++) {
      // The first group comes first: it finds out whether the folder is that of another store.
      keep(FIRST);
      await(FIRST, LogPosition.NONE, cancel);
      Instant now = scheduler.now();
      long firstTs = groups.get(FIRST).applied().timestamp();
      if (last.isEmpty() || !RestorePoints.isNewest(folder, last.get())) {
        last = RestorePoints.last(folder);
      }
      ClusterGroups.Census census = groups.census();
      routed = census.routed();
      SortedSet<String> names = census.wanted(last);
      for (String name : List.copyOf(kept.keySet())) {
        if (!name.equals(FIRST) && !names.contains(name)) {
          Objects.requireNonNull(kept.remove(name)).close();
        }
      }

      SortedMap<String, RuntimeException> failed = new TreeMap<>();
      boolean isAlone = names.isEmpty() && RestorePoint.alone(firstTs).follows(last);
      RestorePoint point =
          isAlone ? RestorePoint.alone(firstTs) : ofAll(names, failed, timeout, cancel);
      if (point != null && isKept(point, failed, timeout, cancel)) {
        note(point.withBehind(failed.keySet(), last), failed);
        if (!isAlone) {
          point.timestamps().keySet().stream()
              .filter(name -> !failed.containsKey(name))
              .forEach(name -> kept(name).source().restores(now));
        }
        hasBegun = true;
        return last.orElseThrow();
      }
      Optional<String> needed = failed.keySet().stream().filter(routed::contains).findFirst();
      if (needed.isPresent()) {
        if (last.isPresent()) {
          note(last.get().withBehind(failed.keySet(), last), failed);
        }
        throw lost(Map.entry(needed.get(), Objects.requireNonNull(failed.get(needed.get()))));
      }
      pause(cancel);
    }
    throw new UnavailableException(
        "cannot record a restore point: the groups or their backups keep changing; try again",
        null);
  }

  /** As {@link #record}, but throws if a group is behind. Only without {@link #start}. */
  RestorePoint recordComplete(Cancellation cancel) throws IOException {
    RestorePoint point = record(groups.timeout(), cancel);
    if (!behind.isEmpty()) {
      throw lost(behind.firstEntry());
    }
    return point;
  }

  /* Null if a group with routes has failed. */
  private @Nullable RestorePoint ofAll(
      Set<String> names,
      Map<String, RuntimeException> failed,
      Duration timeout,
      Cancellation cancel) {
    names.forEach(this::keep);
    SortedSet<String> apart = new TreeSet<>(names);
    confirm(groups, names, scheduler.deadline(timeout))
        .forEach((name, newest) ->
            attempt(
                name,
                failed,
                cancel,
                () -> {
                  while (!newest.isDone()) {
                    pause(cancel);
                  }
                  var _ = Waiting.until(scheduler.passed(), newest, UnavailableException::new);
                  await(name, LogPosition.NONE, cancel);
                }));
    apart.removeIf(name -> routed.contains(name) || failed.containsKey(name));
    return Collections.disjoint(routed, failed.keySet())
        ? groups.restorePoint(apart, scheduler.deadline(timeout))
        : null;
  }

  /** Asks the first group and these groups at once, each for {@link LogSource#newest}. */
  static SortedMap<String, CompletableFuture<Long>> confirm(
      ClusterGroups groups, Set<String> names, Deadline deadline) {
    SortedMap<String, CompletableFuture<Long>> answers = new TreeMap<>();
    Stream.concat(Stream.of(FIRST), names.stream())
        .forEach(name ->
            answers.put(
                name,
                CompletableFuture.completedFuture(name)
                    .thenCompose(same -> groups.get(name).newest(deadline))));
    return answers;
  }

  /* False if it has a new group, or if a group was copied anew since: it may then lie in a gap. */
  private boolean isKept(
      RestorePoint point,
      Map<String, RuntimeException> failed,
      Duration timeout,
      Cancellation cancel) {
    Map<String, Long> timestamps = point.timestamps();
    if (!kept.keySet().containsAll(timestamps.keySet())) {
      return false;
    }
    timestamps.forEach((name, ts) ->
        attempt(
            name,
            failed,
            cancel,
            () -> {
              LogSource source = kept(name).source();
              await(name, source.awaitApplied(ts, scheduler.deadline(timeout)), cancel);
            }));
    return timestamps.entrySet().stream()
        .allMatch(group ->
            failed.containsKey(group.getKey())
                ? point.apart().contains(group.getKey())
                : kept(group.getKey()).reachesBackTo(group.getValue()));
  }

  /* If the first group fails, this node may be the one that is cut off. */
  private static void attempt(
      String name, Map<String, RuntimeException> failed, Cancellation cancel, Runnable step) {
    try {
      step.run();
    } catch (KvException e) {
      if (name.equals(FIRST) || cancel.isCancelled() || Thread.currentThread().isInterrupted()) {
        throw e;
      }
      failed.put(name, e);
    }
  }

  private static UnavailableException lost(Map.Entry<String, RuntimeException> group) {
    return new UnavailableException(
        "cannot back up group " + group.getKey() + ": " + DiskError.reason(group.getValue()),
        group.getValue());
  }

  private void keep(String name) {
    LogSource group = groups.get(name);
    LogArchiver before = kept.get(name);
    if (before != null && before.source().equals(group) && !before.isClosed()) {
      return;
    } else if (before != null) { // its replica has come or gone
      before.close();
    }
    Consumer<Instant> whenKept =
        time -> {
          if (hasBegun && (routed.isEmpty() || !isOfStore(name))) { // else only a point restores
            group.restores(time);
          }
        };
    Path own = RestorePoint.of(folder, name);
    kept.put(name, new LogArchiver(node, group, own, every, whenKept, scheduler).start());
  }

  private void await(String name, LogPosition position, Cancellation cancel) {
    LogArchiver group = kept(name);
    while (!group.hasNoted(position)) {
      Optional<KvException> failure = group.commitsFailure();
      if (failure.isPresent()) {
        throw failure.get();
      }
      pause(() -> group.isClosed() || cancel.isCancelled());
    }
  }

  private void pause(Cancellation cancel) {
    if (cancel.isCancelled()) {
      throw new CancelledException("the backup stopped before all groups were backed up");
    }
    scheduler.pause(POLL_NANOS, "during a backup");
  }

  private void note(RestorePoint point, SortedMap<String, RuntimeException> failed)
      throws IOException {
    SortedSet<String> left = new TreeSet<>(groups.hosted());
    left.removeAll(point.groups());
    left.removeAll(point.behind());
    if (!omitted.containsAll(left)) {
      LOG.warn(
          "{}: groups {} of this node are not in the backups in {}: they have not begun yet, or"
              + " other nodes have separate groups of the same names",
          node,
          left,
          folder);
    }
    if (!behind.keySet().containsAll(failed.keySet())) {
      LOG.warn("{}: the backups in {} are behind in the groups {}", node, folder, failed.keySet());
    }
    progress.step();
    try {
      if (!last.equals(Optional.of(point)) || !omitted.equals(left)) {
        RestorePoints.add(folder, point, left, scheduler);
      }
    } finally {
      progress.pause();
    }
    last = Optional.of(point);
    omitted = left;
    behind = failed;
  }

  private void letGo() {
    archivers().forEach(LogArchiver::stop);
    archivers().forEach(LogArchiver::close);
    kept.clear();
  }

  /** Releases the folder. Idempotent. */
  @Override
  public void close() {
    worker.stop();
    if (worker.awaitEnd(1, TimeUnit.MINUTES)) { // or else the worker does it later
      letGo();
    }
  }
}
