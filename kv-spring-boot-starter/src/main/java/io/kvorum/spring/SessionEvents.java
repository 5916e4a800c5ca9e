// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import io.kvorum.api.Change;
import io.kvorum.api.Codec;
import io.kvorum.api.CommitEvent;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KvException;
import io.kvorum.api.KvMap;
import io.kvorum.api.ReadTimestampCompactedException;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Transaction;
import io.kvorum.api.internal.call.ApplicationCode;
import io.kvorum.api.internal.call.Daemons;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Executors;
import java.util.concurrent.Flow;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Notifies every instance when a session begins or ends. The transaction of a change writes an
 * entry, and each instance watches these entries. Thread-safe.
 *
 * <pre>
 * kvorum.session/event/ random UUID -> kind (c, d or e) and id, as one text; expires
 * </pre>
 */
final class SessionEvents implements AutoCloseable {

  enum Kind {
    CREATED('c'),
    DELETED('d'),
    EXPIRED('e');

    private final char letter;

    Kind(char letter) {
      this.letter = letter;
    }
  }

  /** Is called by one thread, in the order of the commits. */
  interface Listener {

    /** If this method throws a KvException, the event is delivered again. */
    Runnable prepare(Kind kind, String id, long commitTs);
  }

  private static final Logger LOG = LoggerFactory.getLogger(SessionEvents.class);
  private static final String PREFIX = "kvorum.session/event/";
  private static final KeyRange ALL = KeyRange.prefix(Codec.utf8().encode(PREFIX));
  private static final Duration PROGRESS = Duration.ofSeconds(10);
  private static final long PAUSE_MILLIS = 500;
  private static final long UNKNOWN = -1;

  private final ReplicatedKv kv;
  private final KvMap<UUID, String> entries;
  private final ScheduledExecutorService thread =
      Executors.newSingleThreadScheduledExecutor(
          Daemons.factory("kvorum-session-events", Daemons.callersLoader(SessionEvents.class)));

  /** Events up to this timestamp are published. */
  private final AtomicLong published = new AtomicLong(UNKNOWN);

  private volatile @Nullable Listener listener;
  private volatile Flow.@Nullable Subscription subscription;

  SessionEvents(ReplicatedKv kv) {
    this.kv = kv;
    this.entries = kv.unregisteredMap(PREFIX, Codec.uuid(), Codec.utf8());
  }

  /** The expiry of the entry also moves the clock of an idle log to the end of the grace period. */
  void add(Transaction tx, Kind kind, String id) {
    entries.in(tx).put(UUID.randomUUID(), kind.letter + id, SessionChanges.GRACE);
  }

  void listen(Listener next) {
    listener = next;
  }

  /**
   * Begins to watch after a timestamp, unless the watch runs. Each call of the repository offers
   * its timestamp, so that a start needs no leader and misses nothing.
   */
  void beginAfter(long timestamp) {
    if (listener != null && published.compareAndSet(UNKNOWN, timestamp)) {
      later(0, this::watch);
    }
  }

  private void watch() {
    try {
      kv.watch(ALL, published.get(), PROGRESS).subscribe(new Watch());
    } catch (KvException e) {
      resume(e);
    }
  }

  private void resume(Throwable why) {
    if (why instanceof ReadTimestampCompactedException) {
      LOG.warn(
          "Session listeners on this instance missed some events, because event delivery"
              + " lagged by more than the retention period");
      published.set(UNKNOWN);
    } else {
      LOG.debug("The watch for session events has ended; restarting it", why);
      later(PAUSE_MILLIS, this::watch);
    }
  }

  private void publish(CommitEvent commit) {
    List<Runnable> events = new ArrayList<>();
    for (Change change : commit.changes()) {
      String entry = change instanceof Change.Put put ? new String(put.value(), UTF_8) : "";
      for (Kind kind : Kind.values()) {
        if (entry.indexOf(kind.letter) == 0) {
          events.add(requireNonNull(listener).prepare(kind, entry.substring(1), commit.commitTs()));
        }
      }
    }
    published.set(commit.commitTs());
    for (Runnable event : events) {
      ApplicationCode.run(LOG, "A session listener failed", event::run);
    }
  }

  private void later(long millis, Runnable task) {
    try {
      var _ = thread.schedule(task, millis, TimeUnit.MILLISECONDS);
    } catch (RejectedExecutionException e) {
      cancel();
    }
  }

  private void cancel() {
    Flow.Subscription open = subscription;
    if (open != null) {
      open.cancel();
    }
  }

  @Override
  public void close() {
    thread.shutdownNow();
    cancel();
  }

  private final class Watch implements Flow.Subscriber<CommitEvent> {
    private boolean hasEnded; // used by the event thread only

    @Override
    public void onSubscribe(Flow.Subscription given) {
      subscription = given;
      later(0, () -> given.request(1));
    }

    @Override
    public void onNext(CommitEvent commit) {
      later(
          0,
          () -> {
            try {
              publish(commit);
              requireNonNull(subscription).request(1);
            } catch (KvException e) {
              cancel();
              end(e);
            }
          });
    }

    @Override
    public void onError(Throwable why) {
      later(0, () -> end(why));
    }

    private void end(Throwable why) {
      if (!hasEnded) {
        hasEnded = true;
        resume(why);
      }
    }

    @Override
    public void onComplete() {} // a watch has no end
  }
}
