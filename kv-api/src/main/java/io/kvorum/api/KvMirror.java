// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import io.kvorum.api.internal.ReadOnlyKv;
import io.kvorum.api.internal.StoreInternals;
import io.kvorum.api.internal.call.ApplicationCode;
import io.kvorum.api.internal.call.Blocking;
import io.kvorum.api.internal.call.Daemons;
import io.kvorum.api.internal.call.Preconditions;
import io.kvorum.api.internal.call.StackReserve;
import io.kvorum.api.internal.codec.Digest;
import io.kvorum.api.internal.range.CallCursor;
import io.kvorum.api.internal.time.HostTime;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Flow;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/*
 * Implementation notes. The copy is loaded at one timestamp and then follows a watch that begins
 * after it, so no change is missed. When a watch ends, the next one begins where it has ended. If
 * the store has forgotten what came since, the copy is loaded again, in place: a walk over the
 * store and one over the copy, side by side, find what differs, and listeners hear of that alone.
 *
 * An expiry is no commit, so no watch tells it. The copy knows when its values expire, and removes
 * them when an event shows that the time of the log has come that far.
 *
 * A watch says nothing of a replica that is cut off. So once a second the store is asked for
 * the newest timestamp of the map. When the copy has come that far it is as new as the question was.
 */

/**
 * A copy of a {@link KvMap} in memory that follows the store, for data that is read far more often
 * than it changes, such as a configuration. A read costs as much as a lookup in a sorted map.
 *
 * <p><b>Complete.</b> A mirror is complete when {@link KvMap#mirror} returns it. It stays so when
 * the leader changes, when connections break, and when the store no longer retains the commits that
 * the mirror has missed.
 *
 * <p><b>Known staleness.</b> A mirror lags behind the store, usually by milliseconds. {@link #age}
 * returns an upper bound of that lag, even while its replica is disconnected. To see a write of
 * your own, {@link #await} its timestamp. The changes of one commit appear one after the other.
 *
 * <p><b>Bounded.</b> While the map has more entries than the limit, every read throws {@link
 * OverloadedException}. The mirror then tries to reload every ten seconds.
 *
 * <p><b>Cost.</b> Each mirror uses one watch. Mirrors share a few threads, and a commit wakes only
 * the mirrors whose keys it changes. In a sharded store, it wakes all mirrors of its group.
 *
 * <p><b>Failures.</b> Reads throw while the replica refuses the mirror's watch, the replica has
 * failed, or a commit cannot be applied. The mirror keeps retrying, and serves reads again once it
 * receives updates. While its replica is only disconnected or closed, it still serves reads, and
 * its age grows. A mirror of a closed node or client takes no thread until {@link #moveTo}.
 *
 * <p>All readers share the values, so do not change them. If a value cannot be decoded, or is a
 * large value, a read of its key throws the same exception as {@link KvMap#get}.
 *
 * <pre>{@code
 * KvMirror<String, Long> mirror = prices.mirror(100_000, Duration.ofSeconds(30));
 * mirror.onChange((key, before, now) -> log.add(key + " costs " + now));
 * Commit commit = prices.put("tea", 3L);
 * mirror.await(commit.timestamp(), Duration.ofSeconds(5)); // only to see a write of one's own
 * Long price = mirror.get("tea"); // from memory
 * }</pre>
 */
public final class KvMirror<K, V> implements AutoCloseable {

  private static final Duration PROGRESS = Duration.ofMillis(500);
  private static final Duration QUICK_LOAD = Duration.ofMillis(250);
  private static final long PAUSE_MILLIS = 250;
  private static final long FAILED_PAUSE_MILLIS = 1_000;
  private static final long FULL_PAUSE_MILLIS = 10_000;
  private static final int DEMAND = 512;

  /** After this wait a commit may be of another group, while that of the map is quiet. */
  private static final long NUDGE_MILLIS = 50;

  /** Receives the changes of a mirror. */
  @FunctionalInterface
  public interface Listener<K, V> {

    /**
     * Called for each change of a key's value, in commit order, once the mirror shows it. A write
     * does not count as a change if its bytes are the same, or if its value is equal both by {@code
     * equals} and in all fields. A new order of a {@code LinkedHashSet} or a similar collection is
     * a change, unless it is in a field that is declared as {@code Set} or {@code Map}. The mirror
     * blocks until this returns. Anything thrown goes to the handler of uncaught exceptions, which
     * on a node's threads only logs it. The mirror continues.
     *
     * @param before the last readable value since the key was added; null if there is none
     * @param now null only if the key was deleted or has expired
     */
    void changed(K key, @Nullable V before, @Nullable V now);

    /**
     * Called instead of {@link #changed} for a value that cannot be read, such as one from a newer
     * version of the application. The key exists. By default this logs a warning.
     *
     * @param why the {@link CodecException} or {@link LargeValueException} that a read throws
     */
    default void unreadable(K key, KvException why) {
      LoggerFactory.getLogger(KvMirror.class).warn(why.toString());
    }
  }

  private final ClassLoader loader;
  private final MirroredEntries<V> entries;
  private final CopyOnWriteArrayList<Listener<K, V>> listeners = new CopyOnWriteArrayList<>();
  private final Object changing = new Object();
  private final Object mutex = new Object();

  /* Held while it loads and begins a watch, before any other lock. */
  private final Object following = new Object();

  private volatile KvMap<K, V> map;
  private volatile HostTime freshAt = HostTime.now();
  private volatile @Nullable Throwable trouble;

  /*
   * A change of the entries holds "changing". A change of the fields below holds "mutex", for a
   * moment only, and may hold "changing" before.
   */
  private volatile long timestamp = -1;
  private volatile @Nullable KvException failure; // thrown by reads until a watch runs again
  private volatile long position; // of the entries; it becomes the timestamp once a watch runs
  private volatile ReplicatedKv source; // of the entries
  private boolean mustLoad = true;
  private @Nullable Watch watch;
  private @Nullable Question question;
  private Runnable release = () -> {}; // of the last load's timestamp, which the watch needs too
  private volatile MirrorThreads threads;
  private volatile boolean isClosed;

  /* Completes at the next change. Waiters take no lock: they may be virtual threads. */
  private volatile CompletableFuture<Boolean> news = new CompletableFuture<>();

  /**
   * What was the newest timestamp, and when.
   *
   * @param asked before it was asked for
   */
  private record Question(long timestamp, HostTime asked) {}

  KvMirror(KvMap<K, V> map, int limit) {
    StackReserve.check();
    Preconditions.positive(limit, "limit");
    this.map = map;
    this.loader = Daemons.taskLoader(StoreInternals.of(map.kv()).classLoader());
    this.source = map.kv();
    this.entries = new MirroredEntries<>(limit, this::tell);
    synchronized (mutex) {
      this.threads = MirrorThreads.join(source, this);
      followAfter(0);
    }
  }

  // ---- reads ---------------------------------------------------------------------------------

  /** Returns the value, or null if there is none. */
  public @Nullable V get(K key) {
    checkReadable();
    MirroredEntries.Mirrored<V> found = entries.get(map.format().key(key));
    return found == null ? null : found.read();
  }

  /** Returns the value, or the given default if there is none. */
  public V getOrDefault(K key, V otherwise) {
    V found = get(key);
    return found == null ? otherwise : found;
  }

  /** Returns whether the key has a value. */
  public boolean containsKey(K key) {
    checkReadable();
    return entries.get(map.format().key(key)) != null;
  }

  /** Returns the number of entries, without scanning them. */
  public int size() {
    checkReadable();
    return entries.size();
  }

  /**
   * Returns all entries in the order of their keys; changes may appear while the stream is
   * consumed. An unreadable entry throws from its own {@code getKey} or {@code getValue}.
   */
  public Stream<Map.Entry<K, V>> stream() {
    return stream(null, null);
  }

  /**
   * As {@link #stream()}, from {@code from}, inclusive, to {@code to}, exclusive; null means
   * unbounded. Null components at the end of a record key stand for the lowest values.
   */
  public Stream<Map.Entry<K, V>> stream(@Nullable K from, @Nullable K to) {
    checkReadable();
    MapFormat<K, V> format = map.format();
    return entries.within(format.range(from, to)).entrySet().stream()
        .map(entry ->
            KvEntry.mirrored(
                format, entry.getKey(), () -> Objects.requireNonNull(entry.getValue().read())));
  }

  private void checkReadable() {
    entries.checkWhole();
    KvException failed = failure;
    if (failed != null) {
      throw failed;
    }
  }

  // ---- how new it is -------------------------------------------------------------------------

  /** Returns the timestamp up to which the mirror shows all commits. */
  public long timestamp() {
    return timestamp;
  }

  /**
   * Returns an upper bound of the mirror's staleness. The mirror shows every write that any replica
   * acknowledged longer ago than this. The age is a second or two as long as the store can be
   * reached. It includes a suspend of this host, and for that second also a forward step of its
   * wall clock.
   */
  public Duration age() {
    return Duration.ofNanos(HostTime.now().maxNanosSince(freshAt));
  }

  /**
   * Waits until the mirror shows a commit.
   *
   * @param commitTs the {@link Commit#timestamp} of the commit
   * @throws UnavailableException if the mirror does not show the commit in time, or if the mirror
   *     or its store is closed before it does
   */
  public void await(long commitTs, Duration timeout) {
    StackReserve.check();
    Preconditions.notNull(timeout, "timeout");
    long end = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(timeout.toMillis());
    long nudgeAt = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(NUDGE_MILLIS);
    for (var seen = news; timestamp < commitTs || failure != null; seen = news) {
      entries.checkWhole();
      if (timestamp < 0) {
        checkReadable(); // a mirror that has never followed is refused at once
      }
      long left = TimeUnit.NANOSECONDS.toMillis(end - System.nanoTime());
      if (isClosed) {
        checkReadable();
        throw new UnavailableException("the mirror was closed before it had caught up", trouble);
      } else if (StoreInternals.of(map.kv()).isClosedForGood()) {
        checkReadable();
        throw new UnavailableException("the node or client of the mirror is closed", trouble);
      } else if (left <= 0) {
        checkReadable();
        throw new UnavailableException(
            timestamp < 0
                ? "the mirror is not ready: the map could not be read within " + timeout
                : "the mirror did not catch up: it had only reached timestamp "
                    + timestamp
                    + " after "
                    + timeout,
            trouble);
      }
      if (System.nanoTime() - nudgeAt >= 0 && timestamp >= 0 && timestamp < commitTs) {
        nudgeAt = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(FAILED_PAUSE_MILLIS);
        threads.reach(range(), commitTs);
      }
      try {
        long nanos = TimeUnit.MILLISECONDS.toNanos(Math.min(left, NUDGE_MILLIS));
        boolean _ = Blocking.isDoneWithin(seen, nanos);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new UnavailableException("interrupted while waiting for a mirror", e);
      }
    }
  }

  /**
   * Records the newest timestamp that the store has reported.
   *
   * @param asked the time just before the request was sent
   */
  void answered(MirrorThreads asker, long newest, HostTime asked) {
    synchronized (mutex) {
      // An earlier question stays open until the copy has come that far.
      if (asker == threads && !isClosed && question == null && timestamp >= 0) {
        question = new Question(newest, asked.isAfter(freshAt) ? asked : freshAt);
        reached(timestamp);
      }
    }
  }

  KeyRange range() {
    return map.format().range();
  }

  /* Holds the lock. */
  private void reached(long now) {
    timestamp = now;
    Question open = question;
    if (open != null && open.timestamp() <= now) {
      freshAt = open.asked();
      question = null;
      release.run();
    }
    announce();
  }

  /* Holds the lock. */
  private void announce() {
    CompletableFuture<Boolean> awaited = news;
    news = new CompletableFuture<>();
    awaited.complete(true);
  }

  // ---- changes -------------------------------------------------------------------------------

  /** Adds a listener for future changes. */
  public void onChange(Listener<K, V> listener) {
    Preconditions.notNull(listener, "listener");
    listeners.add(listener);
  }

  /**
   * Reports every existing entry to a listener as a new entry, in the calling thread, and then adds
   * the listener as {@link #onChange} does. No change is missed or reported twice; the mirror
   * blocks meanwhile. Throws the same exceptions as a read; the listener is then not added.
   */
  public void replayAndListen(Listener<K, V> listener) {
    StackReserve.check();
    Preconditions.notNull(listener, "listener");
    synchronized (changing) {
      checkReadable();
      entries.within(KeyRange.all()).forEach((key, present) -> tell(listener, key, null, present));
      listeners.add(listener);
    }
  }

  /**
   * Removes one registration of a listener. A change that is already being delivered may still
   * reach it. Does nothing if the listener is not registered.
   */
  public void removeListener(Listener<K, V> listener) {
    Preconditions.notNull(listener, "listener");
    listeners.remove(listener);
  }

  private void tell(byte[] key, @Nullable V before, MirroredEntries.@Nullable Mirrored<V> now) {
    if (listeners.isEmpty() || timestamp < 0) {
      return;
    }
    listeners.forEach(listener -> tell(listener, key, before, now));
  }

  private void tell(
      Listener<K, V> listener,
      byte[] key,
      @Nullable V before,
      MirroredEntries.@Nullable Mirrored<V> now) {
    ApplicationCode.runReportingUncaught(() -> {
      K decoded = map.format().toKey(key);
      if (now != null && now.trouble() != null) {
        listener.unreadable(decoded, now.trouble());
      } else {
        listener.changed(decoded, before, now == null ? null : now.value());
      }
    });
  }

  /**
   * Follows the same map at another replica from now on, for example at a node of this process that
   * was closed and opened again. The entries are reloaded only if the store no longer retains the
   * missed commits, or is a different store.
   */
  public void moveTo(KvMap<K, V> other) {
    StackReserve.check();
    ReadOnlyKv.refuse(Preconditions.notNull(other, "other").kv());
    if (!other.format().range().equals(map.format().range())) {
      throw new InvalidArgumentException(
          "cannot switch the mirror to a map with a different prefix; pass a map with the"
              + " same prefix");
    }
    synchronized (mutex) {
      if (isClosed) {
        return;
      }
      map = other;
      question = null;
      cancelWatch();
      threads.leave(this);
      threads = MirrorThreads.join(other.kv(), this);
      followAfter(0);
    }
  }

  /** Stops updating the mirror. Its entries stay as they are, and its {@link #age} grows. */
  @Override
  public void close() {
    StackReserve.check();
    synchronized (mutex) {
      isClosed = true;
      threads.leave(this);
      cancelWatch();
      announce();
    }
  }

  private void cancelWatch() {
    release.run();
    if (watch != null) {
      watch.cancel();
      watch = null;
    }
  }

  private void followAfter(long millis) {
    threads.after(millis, Daemons.with(loader, this::follow));
  }

  private void follow() {
    synchronized (following) {
      beginWatch();
    }
  }

  @SuppressWarnings("ReferenceEquality")
  private void beginWatch() {
    Watch next = new Watch();
    synchronized (mutex) {
      if (watch != null || isClosed) {
        return;
      }
      watch = next;
    }
    try {
      KvMap<K, V> from = map;
      ReplicatedKv kv = from.kv();
      // A watch from 0 does not report a gap.
      if (mustLoad() || position == 0 || (kv != source && !kv.transact(source::owns))) {
        load(from, next);
      }
      source = kv;
      kv.watch(from.format().range(), position, PROGRESS).subscribe(next);
      next.running(); // a refusal has come by now
    } catch (Throwable e) {
      next.onError(e);
    }
  }

  private boolean mustLoad() {
    synchronized (mutex) {
      return mustLoad;
    }
  }

  private void load(KvMap<K, V> from, Watch next) {
    synchronized (mutex) {
      mustLoad = true; // until it is complete
    }
    HostTime begun = HostTime.now();
    long loadedTs = from.kv().readTimestamp(from.format().range(), ReadOptions.linearizable());
    Runnable hold = StoreInternals.of(from.kv()).holdIfSlow(from.format().range(), loadedTs);
    try (MvccCursor cursor =
        CallCursor.of(
            from.kv().openCursor(from.format().range(), false, ReadOptions.at(loadedTs)))) {
      synchronized (changing) {
        entries.load(
            cursor,
            (key, at) -> {
              if (!isCurrent(next)) {
                throw new UnavailableException(
                    "loading was cancelled: the mirror was closed, or moved to another replica",
                    null);
              }
              return mirrored(from, key, at);
            });
      }
    } catch (RuntimeException | Error e) {
      hold.run();
      throw e;
    }
    synchronized (mutex) {
      if (watch != next || HostTime.now().maxNanosSince(begun) < QUICK_LOAD.toNanos()) {
        hold.run();
      } else {
        release = hold; // until the copy has reached the answer to a later question
        question = null;
      }
      mustLoad = false;
      freshAt = begun;
      trouble = null;
      position = loadedTs;
    }
  }

  private boolean isCurrent(Watch one) {
    synchronized (mutex) {
      return watch == one;
    }
  }

  private MirroredEntries.Mirrored<V> mirrored(KvMap<K, V> from, byte[] key, MvccCursor cursor) {
    return cursor.isLarge()
        ? large(key, cursor.valueLength(), cursor.commitTs(), cursor.expireAt())
        : mirrored(from, key, cursor.value(), cursor.expireAt());
  }

  private MirroredEntries.Mirrored<V> mirrored(
      KvMap<K, V> from, byte[] key, byte[] value, long expireAt) {
    long fingerprint = ByteBuffer.wrap(Digest.of(Long.BYTES, value)).getLong();
    try {
      return new MirroredEntries.Mirrored<>(
          from.format().toValue(key, value), null, fingerprint, expireAt);
    } catch (CodecException e) {
      return new MirroredEntries.Mirrored<>(null, e, fingerprint, expireAt);
    }
  }

  /* Its bytes are not here, so each commit counts as a change. */
  private MirroredEntries.Mirrored<V> large(byte[] key, long length, long commitTs, long expireAt) {
    return new MirroredEntries.Mirrored<>(
        null, new LargeValueException(key, length), commitTs, expireAt);
  }

  private void apply(Change change, long commitTs) {
    switch (change) {
      case Change.Put put ->
          entries.put(put.key(), mirrored(map, put.key(), put.value(), put.expireAt()));
      case Change.PutLarge put ->
          entries.put(put.key(), large(put.key(), put.length(), commitTs, put.expireAt()));
      case Change.Delete delete -> entries.remove(delete.key());
      case Change.DeletePrefix gone -> entries.removePrefix(gone.prefix(), gone.excludePrefix());
    }
  }

  /** One watch after the other; only the newest one counts. */
  private final class Watch implements Flow.Subscriber<CommitEvent> {

    private Flow.@Nullable Subscription subscription;
    private int asked;

    /* The lock of the mirror is held. */
    void cancel() {
      if (subscription != null) {
        subscription.cancel();
      }
    }

    /* The mirror follows, unless this watch has ended. */
    void running() {
      synchronized (mutex) {
        if (watch == this) {
          failure = null;
          reached(position);
        }
      }
    }

    @Override
    public void onSubscribe(Flow.Subscription given) {
      synchronized (mutex) {
        subscription = given;
        if (watch == this) {
          asked = DEMAND;
          given.request(DEMAND);
        } else {
          given.cancel();
        }
      }
    }

    @Override
    public void onNext(CommitEvent event) {
      synchronized (changing) {
        if (!isCurrent(this)) {
          return;
        }
        try {
          entries.expire(event.commitTs());
          event.changes().forEach(change -> apply(change, event.commitTs()));
          entries.checkLimit(); // not before: what the commit deletes makes room
          position = event.commitTs();
        } catch (Throwable e) { // too many entries; else a part of the commit is missing
          fail(e);
          return;
        }
      }
      synchronized (mutex) {
        running();
        if (subscription != null && --asked <= DEMAND / 2) {
          subscription.request(DEMAND - asked);
          asked = DEMAND;
        }
      }
    }

    private void fail(Throwable why) {
      synchronized (mutex) {
        cancel();
        mustLoad = true;
      }
      onError(why);
    }

    /** The next watch begins a little later. */
    @Override
    public void onError(Throwable why) {
      synchronized (mutex) {
        if (watch != this) {
          return;
        }
        watch = null;
        release.run();
        trouble = why;
        mustLoad |= why instanceof ReadTimestampCompactedException;
        if (!(why instanceof KvException known)) {
          failure =
              new KvException(
                  "the mirror cannot follow the changes of the store: "
                      + ApplicationCode.describe(why),
                  why);
        } else if (why instanceof OverloadedException || why instanceof StoreFailedException) {
          failure = known;
        }
        long pause =
            entries.isFull()
                ? FULL_PAUSE_MILLIS
                : failure == null ? PAUSE_MILLIS : FAILED_PAUSE_MILLIS;
        if (StoreInternals.of(map.kv()).isClosedForGood()) {
          threads.leave(KvMirror.this); // until it is moved
        } else {
          followAfter(pause);
        }
        announce();
      }
    }

    @Override
    public void onComplete() {}
  }
}
