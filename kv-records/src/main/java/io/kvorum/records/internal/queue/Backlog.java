// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.queue;

import static java.util.Objects.requireNonNull;

import io.kvorum.api.Change;
import io.kvorum.api.CommitEvent;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.UnavailableException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.Flow;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * One process's view of a queue: the oldest unclaimed jobs, the recurring jobs, and the other
 * processes that work on it. A watch keeps the view current. It only advises; transactions decide.
 *
 * <p>The dispatcher calls the methods, and the watch delivers events. All state is guarded by this
 * object, whose monitor is never held during a call of the store or of {@code onChange}.
 */
public final class Backlog {

  /*
   * The head of a queue is a heap of tombstones, which a scan would cross again and again. So a lane
   * is scanned only from where the last scan ended, and the watch reports the jobs that arrive before
   * that point. Workers that keep up never scan.
   *
   * Processes that all took the oldest jobs would conflict in every claim. So each prefers the jobs
   * that hash to its rank among the working processes. A process steals other jobs if it has none of
   * its own, or has overtaken them long ago. It steals from the far half, at random, because the
   * owner takes from the front and other thieves want some, too.
   */

  /** A watch that fails sooner has not ended the failure of the one before. */
  private static final long PROBATION_NANOS = TimeUnit.SECONDS.toNanos(1);

  private static final long IDLE_STEAL_NANOS = TimeUnit.MILLISECONDS.toNanos(25);
  private static final long OVERTAKEN_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final int MAX_STEAL_DELAYS = 4;
  private static final int SCAN_KEYS = 2048;
  private static final int MAX_KEYS = 4 * SCAN_KEYS;
  private static final String END = "~"; // behind every position

  private final QueueStore queue;
  private final RecurringJobs recurring;
  private final String self;
  private final Runnable onChange;

  /** Replaced whenever a watch has ended, so that late events reach only their own view. */
  private View view = new View();

  /** The queue's clock at the last refresh. The watch must not call the application's clock. */
  private long clockMillis;

  private boolean hasLostWatch; // until a new one has passed its probation

  public Backlog(QueueStore queue, String self, Runnable onChange) {
    this.queue = queue;
    recurring = new RecurringJobs(queue);
    this.self = self;
    this.onChange = onChange;
  }

  /** Starts a watch if none runs, and loads more jobs if few are left. */
  public void refresh() {
    View current = watched();
    load(current.ready);
    load(current.later);
  }

  /** Whether the last failure of a watch, if any, is over. */
  public synchronized boolean isSteady() {
    hasLostWatch &= !view.isWatching || System.nanoTime() - view.createdAt < PROBATION_NANOS;
    return !hasLostWatch;
  }

  public synchronized boolean showsOwnRecord() {
    return view.hasOwnRecord;
  }

  private View watched() {
    long now = queue.nowMillis();
    synchronized (this) {
      if (clockMillis - now > RecurringJobs.MAX_SKEW_MILLIS) {
        view.isWatching = false; // the clock was set back: judge the recurring jobs again
      }
      clockMillis = now;
      Throwable failure = view.failure;
      view.failure = null;
      if (failure != null) {
        hasLostWatch = true;
        throw new UnavailableException(
            "cannot detect new jobs, because the watch of the queue has ended: " + failure,
            failure);
      } else if (view.isWatching) {
        return view;
      }
    }
    close();
    KeyRange live = queue.range(QueueStore.LIVE);
    long timestamp = queue.kv.readTimestamp(live, ReadOptions.linearizable());
    List<KeyValue> known = new ArrayList<>();
    for (String prefix : List.of(QueueStore.WORKER, QueueStore.OCCURRENCE)) {
      known.addAll(
          queue.kv.scan(queue.range(prefix), Integer.MAX_VALUE, ReadOptions.at(timestamp)));
    }
    Flow.Publisher<CommitEvent> events = queue.kv.watch(live, timestamp);
    View fresh = new View();
    synchronized (this) {
      known.forEach(entry -> fresh.apply(queue.path(entry.key()), entry.value()));
      fresh.isWatching = true;
      view = fresh;
    }
    events.subscribe(fresh);
    return fresh;
  }

  private void load(Lane lane) {
    String from;
    long fromMillis;
    long endMillis;
    String end;
    synchronized (this) {
      if (lane.knownBefore.equals(END) || lane.jobs.size() >= SCAN_KEYS) {
        return;
      }
      from = lane.knownBefore;
      fromMillis = from.isEmpty() ? 0 : JobTicket.millisOf(from);
      endMillis = lane.window.end(fromMillis, clockMillis);
      end = endMillis == ScanWindow.END_MILLIS ? END : JobTicket.position(endMillis, "");
      lane.knownBefore = end; // a job that arrives during the scan must not be missed
    }
    String reached = from;
    try {
      KeyRange rest = KeyRange.of(queue.key(lane.prefix + from), queue.key(lane.prefix + end));
      List<String> found =
          queue.kv.scan(rest, SCAN_KEYS).stream()
              .map(job -> queue.path(job.key()).substring(lane.prefix.length()))
              .toList();
      synchronized (this) {
        found.forEach(lane::add);
      }
      reached = found.size() < SCAN_KEYS ? end : found.get(SCAN_KEYS - 1);
      lane.window.passed(endMillis);
    } catch (RuntimeException e) {
      lane.window.failed(fromMillis, endMillis);
      throw e;
    } finally {
      synchronized (this) {
        lane.forgetFrom(reached);
      }
    }
    onChange.run();
  }

  /** Chooses jobs to claim, removes them from the view, and returns the paths of their tickets. */
  public synchronized List<String> take(int wanted) {
    long now = System.nanoTime();
    int processes = view.peers.size() + 1;
    int rank = view.peers.headMap(self).size();
    List<Waiting> own = new ArrayList<>();
    List<Waiting> stealable = new ArrayList<>();
    boolean hasOvertaken = false;
    Iterator<Waiting> ready = view.ready.jobs.values().iterator();
    Iterator<Waiting> due =
        view.later.jobs.headMap(JobTicket.position(queue.nowMillis(), END)).values().iterator();
    Waiting nextReady = next(ready);
    Waiting nextDue = next(due);
    while (own.size() < wanted && (nextReady != null || nextDue != null)) {
      Waiting job;
      if (nextDue == null
          || (nextReady != null && nextReady.position.compareTo(nextDue.position) < 0)) {
        job = requireNonNull(nextReady);
        nextReady = next(ready);
      } else {
        job = nextDue;
        nextDue = next(due);
      }
      int distance = Math.floorMod((long) job.position.hashCode() - rank, processes);
      if (distance == 0) {
        own.add(job);
      } else if (job.passedFor(now) >= Math.min(distance, MAX_STEAL_DELAYS) * IDLE_STEAL_NANOS) {
        stealable.add(job);
        hasOvertaken |= job.passedFor(now) >= OVERTAKEN_NANOS;
      }
    }
    List<Waiting> chosen = steal(stealable, hasOvertaken ? wanted : wanted - own.size());
    chosen.addAll(own.subList(0, Math.min(own.size(), wanted - chosen.size())));
    chosen.sort(Comparator.comparing(job -> job.position));
    chosen.forEach(job -> job.lane.jobs.remove(job.position));
    return chosen.stream().map(job -> job.lane.prefix + job.position).toList();
  }

  private static List<Waiting> steal(List<Waiting> jobs, int wanted) {
    int half = jobs.size() / 2;
    int count = Math.min(wanted, jobs.size() - half);
    int from = ThreadLocalRandom.current().nextInt(half, jobs.size() - count + 1);
    return new ArrayList<>(jobs.subList(from, from + count));
  }

  private static @Nullable Waiting next(Iterator<Waiting> jobs) {
    return jobs.hasNext() ? jobs.next() : null;
  }

  /** Puts back jobs whose claim has failed. */
  public synchronized void putBack(Collection<String> paths) {
    paths.forEach(path -> view.apply(path, new byte[0]));
  }

  /** How long {@link #take} will find nothing more, unless the view changes. */
  public synchronized long nanosUntilNextJob() {
    if (!view.ready.jobs.isEmpty()) {
      return IDLE_STEAL_NANOS;
    } else if (view.later.jobs.isEmpty()) {
      return Long.MAX_VALUE;
    }
    long millis = JobTicket.millisOf(view.later.jobs.firstKey()) - queue.nowMillis();
    return millis <= 0 ? IDLE_STEAL_NANOS : TimeUnit.MILLISECONDS.toNanos(millis);
  }

  /**
   * Takes the jobs of processes that have been silent for their lease, by this process's monotonic
   * clock. The last third of a lease begins only when the store has answered a read: after an
   * outage of the store or a closing of the queue, the silent process gets the time for a
   * heartbeat.
   */
  public void reclaimLostJobs() {
    List<Peer> silent;
    synchronized (this) {
      long now = System.nanoTime();
      silent = view.peers.values().stream().filter(peer -> now - peer.deadline >= 0).toList();
    }
    for (Peer peer : silent) {
      boolean wasSuspected = peer.isSuspected;
      peer.isSuspected = false; // if the call fails
      boolean hasMore = false;
      if (wasSuspected) {
        hasMore = queue.transact(tx -> queue.reclaim(tx, peer.id, peer.heartbeat));
      } else {
        boolean _ = queue.transact(tx -> tx.exists(queue.key(QueueStore.WORKER + peer.id)));
      }
      peer.isSuspected = true;
      peer.deadline = System.nanoTime() + (hasMore ? 0 : peer.leaseNanos / 3);
    }
  }

  /** Enqueues one batch of occurrences, if any are due. */
  public void enqueueOccurrences() {
    long now = queue.nowMillis();
    List<Check> due;
    synchronized (this) {
      if (now < view.noOccurrenceBefore) {
        return;
      }
      Collection<Check> checks = view.occurrences.values();
      view.noOccurrenceBefore =
          checks.stream().mapToLong(check -> check.millis).min().orElse(Long.MAX_VALUE);
      due = checks.stream().filter(check -> check.millis <= now).toList();
    }
    if (due.isEmpty()) {
      return;
    }
    // At random, so that the processes share many that are due together.
    int from =
        QueueStore.BATCH
            * ThreadLocalRandom.current().nextInt((due.size() - 1) / QueueStore.BATCH + 1);
    List<Check> batch = due.subList(from, Math.min(due.size(), from + QueueStore.BATCH));
    List<String> names = batch.stream().map(check -> check.name).toList();
    Map<String, Long> next = queue.transact(tx -> recurring.enqueueDue(tx, names));
    synchronized (this) {
      // The watch may lag, and reports the same. An event that has arrived meanwhile has replaced
      // its check, and so takes priority.
      batch.forEach(check -> check.millis = next.getOrDefault(check.name, check.millis));
    }
    onChange.run();
  }

  /** Ends the watch. A later {@link #refresh} loads the view again. */
  public void close() {
    Flow.Subscription subscription;
    synchronized (this) {
      view.isWatching = false;
      subscription = view.subscription;
      view.subscription = null;
    }
    if (subscription != null) {
      subscription.cancel();
    }
  }

  /** A process as of one heartbeat. Only the dispatcher changes it. */
  private static final class Peer {
    final String id;
    final byte[] heartbeat;
    final long leaseNanos;
    long deadline;
    boolean isSuspected;

    Peer(String id, byte[] heartbeat) {
      this.id = id;
      this.heartbeat = heartbeat;
      leaseNanos = TimeUnit.MILLISECONDS.toNanos(Heartbeat.parse(heartbeat).leaseMillis());
      deadline = System.nanoTime() + leaseNanos - leaseNanos / 3;
    }
  }

  /** When to check whether a recurring job is due. */
  private static final class Check {
    final String name;
    long millis;

    Check(String name, long millis) {
      this.name = name;
      this.millis = millis;
    }
  }

  private static final class Waiting {
    final Lane lane;
    final String position;
    private boolean wasPassed;
    private long passedAt;

    Waiting(Lane lane, String position) {
      this.lane = lane;
      this.position = position;
    }

    /** How long ago this process first left the job to its owner. */
    long passedFor(long now) {
      if (!wasPassed) {
        wasPassed = true;
        passedAt = now;
      }
      return now - passedAt;
    }
  }

  /** Holds every job before {@code knownBefore}, and perhaps some that are gone. */
  private static final class Lane {
    final String prefix;
    final NavigableMap<String, Waiting> jobs = new TreeMap<>();
    final ScanWindow window = new ScanWindow(); // dispatcher only
    String knownBefore = "";

    Lane(String prefix) {
      this.prefix = prefix;
    }

    void add(String position) {
      if (position.compareTo(knownBefore) < 0) {
        jobs.putIfAbsent(position, new Waiting(this, position));
        if (jobs.size() > MAX_KEYS) {
          forgetFrom(jobs.lastKey());
        }
      }
    }

    void forgetFrom(String position) {
      if (position.compareTo(knownBefore) < 0) {
        knownBefore = position;
        jobs.tailMap(position).clear();
      }
    }
  }

  private final class View implements Flow.Subscriber<CommitEvent> {
    final Lane ready = new Lane(QueueStore.READY);
    final Lane later = new Lane(QueueStore.LATER);
    final NavigableMap<String, Peer> peers = new TreeMap<>();

    final Map<String, Check> occurrences = new TreeMap<>();
    final long createdAt = System.nanoTime();

    long noOccurrenceBefore = Long.MAX_VALUE;
    boolean hasOwnRecord;
    Flow.@Nullable Subscription subscription;
    @Nullable Throwable failure;
    boolean isWatching;

    void apply(String path, byte @Nullable [] value) {
      Lane lane = path.startsWith(ready.prefix) ? ready : later;
      String last = path.substring(path.lastIndexOf('/') + 1);
      if (path.startsWith(lane.prefix)) {
        if (value == null) {
          lane.jobs.remove(last);
        } else {
          lane.add(last);
        }
      } else if (path.equals(QueueStore.WORKER + self)) {
        hasOwnRecord = value != null;
      } else if (path.startsWith(QueueStore.WORKER)) {
        peers.compute(last, (id, before) -> value == null ? null : new Peer(id, value));
      } else if (path.startsWith(QueueStore.OCCURRENCE)) {
        if (value == null) {
          occurrences.remove(last);
          return;
        }
        Check check = new Check(last, nextCheck(RecurringJobs.Progress.parse(value)));
        occurrences.put(last, check);
        noOccurrenceBefore = Math.min(noOccurrenceBefore, check.millis);
      }
    }

    private long nextCheck(RecurringJobs.Progress progress) {
      return progress.isAheadOf(clockMillis) ? 0 : progress.nextMillis();
    }

    @Override
    public void onSubscribe(Flow.Subscription given) {
      boolean isWanted;
      synchronized (Backlog.this) {
        subscription = given;
        isWanted = isWatching;
      }
      if (isWanted) {
        given.request(Long.MAX_VALUE);
      } else {
        given.cancel();
      }
    }

    @Override
    public void onNext(CommitEvent event) {
      try {
        synchronized (Backlog.this) {
          for (Change change : event.changes()) {
            if (change instanceof Change.Put put) {
              apply(queue.path(put.key()), put.value());
            } else if (change instanceof Change.Delete delete) {
              apply(queue.path(delete.key()), null);
            } else {
              isWatching = false; // a prefix was deleted: load everything again
            }
          }
        }
        onChange.run();
      } catch (RuntimeException e) {
        onError(e);
      }
    }

    @Override
    public void onError(Throwable why) {
      synchronized (Backlog.this) {
        isWatching = false;
        failure = why;
      }
      onChange.run();
    }

    @Override
    public void onComplete() {
      onError(new IllegalStateException("the watch of the queue ended unexpectedly"));
    }
  }
}
