// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import static io.kvorum.api.internal.time.Timestamps.LOGICAL_BITS;

import io.kvorum.api.internal.RetryLoop;
import io.kvorum.api.internal.StoreInternals;
import io.kvorum.api.internal.listing.UnsplitItems;
import io.kvorum.api.internal.range.CallCursor;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Spliterator;
import java.util.stream.StreamSupport;
import org.jspecify.annotations.Nullable;

/*
 * Implementation notes. An expiry is no commit, so no watch tells it. The handler has the map as of
 * its position, so a scan at that timestamp finds the expiries to come, and the events keep them
 * current. Each is delivered no later than the first position at or above it.
 *
 * A scan may outlast the retention, so it holds its timestamp. The hold lasts while the watch gains
 * on the commits that were made meanwhile.
 */

/**
 * See {@link KvMap#feed}. Each attempt is one watch from the handler's position. The handler runs
 * on the feed's thread, so it holds up no thread of the node.
 */
final class MapFeed<K, V> implements RetryLoop.Attempt {

  private static final Duration PROGRESS = Duration.ofSeconds(1);
  private static final Duration IDLE = Duration.ofSeconds(5);
  private static final long EXPIRY_BYTES = 16 << 20;

  /** A handler hears of mere progress only after this many timestamps. */
  private static final long QUIET_SPAN = 10_000L << LOGICAL_BITS;

  /** Half of the shortest retention. */
  private static final long CAUGHT_UP_SPAN = 500L << LOGICAL_BITS;

  private final ReplicatedKv kv;
  private final MapFormat<K, V> format;
  private final FeedHandler<K, V> handler;

  /** Commits are missing, or a reload has begun and not finished. */
  private boolean mustReload;

  /** The handler's position, at which {@link #expiries} are those of the map; else -1. */
  private long position = -1;

  private Expiries expiries = new Expiries(EXPIRY_BYTES);

  private @Nullable Runnable hold;

  /** The newest timestamp at the last look, and how far the watch was behind it. */
  private long goal;

  private long lag;

  MapFeed(ReplicatedKv kv, MapFormat<K, V> format, FeedHandler<K, V> handler) {
    this.kv = kv;
    this.format = format;
    this.handler = handler;
  }

  @Override
  public void run(RetryLoop loop) throws Exception {
    try {
      follow(loop);
    } finally {
      release();
    }
  }

  private void follow(RetryLoop loop) throws Exception {
    long stored = handler.position();
    long newest = newest();
    // A position ahead of the store is of commits that the store has lost.
    if (stored == 0 || mustReload || (stored > newest && stored > kv.readTimestamp())) {
      reload(newest);
    } else if (stored != position) {
      findExpiries(stored, new Expiries(EXPIRY_BYTES));
    }
    try (FeedInbox inbox = new FeedInbox()) {
      kv.watch(format.range(), position, PROGRESS).subscribe(inbox);
      releaseIfCaughtUp(position);
      while (loop.isRunning()) {
        Object signal = inbox.poll(IDLE);
        if (signal instanceof Throwable error) {
          mustReload = error instanceof ReadTimestampCompactedException;
          throw error instanceof Exception known
              ? known
              : new KvException("the watch failed", error);
        } else if (signal instanceof CommitEvent event) {
          deliver(event);
          inbox.handled(event);
          releaseIfCaughtUp(event.commitTs());
        } else { // a watch is silent in an outage, too
          var _ = newest();
        }
        loop.succeeded();
      }
    }
  }

  private long newest() {
    return kv.readTimestamp(format.range(), ReadOptions.linearizable());
  }

  private void deliver(CommitEvent event) throws Exception {
    long now = event.commitTs();
    if (event.changes().stream().anyMatch(Change.DeletePrefix.class::isInstance)) {
      reload(now); // a deleted prefix does not name its keys, which may be millions
      return;
    }
    while (!expiries.reaches(now)) {
      apply(expiredBy(now), position);
      findExpiries(position, expiries.rest());
    }
    Map<ByteBuffer, MapChange<K, V>> changes = expiredBy(now);
    for (Change change : event.changes()) {
      MapChange<K, V> own = changeOf(change);
      // A clear over several groups also deletes the bare prefix, which few codecs can decode.
      if (!own.isRemoval()
          || !Arrays.equals(own.storedKey(), format.prefix())
          || own.isReadable()) {
        changes.put(ByteBuffer.wrap(own.storedKey()), own);
      }
    }
    if (!changes.isEmpty() || !event.changes().isEmpty() || now - position >= QUIET_SPAN) {
      apply(changes, now);
    }
  }

  private Map<ByteBuffer, MapChange<K, V>> expiredBy(long timestamp) {
    Map<ByteBuffer, MapChange<K, V>> removals = new LinkedHashMap<>();
    expiries
        .due(timestamp)
        .forEach(key -> removals.put(ByteBuffer.wrap(key), MapChange.removal(format, key)));
    return removals;
  }

  private MapChange<K, V> changeOf(Change change) {
    if (change instanceof Change.Put put) {
      return MapChange.write(format, new KeyValue(put.key(), put.value()), put.expireAt());
    } else if (change instanceof Change.PutLarge put) {
      return MapChange.write(format, KeyValue.large(put.key(), put.length()), put.expireAt());
    }
    return MapChange.removal(format, ((Change.Delete) change).key());
  }

  private void apply(Map<ByteBuffer, MapChange<K, V>> changes, long timestamp) throws Exception {
    if (!changes.isEmpty() || timestamp > position) {
      handler.apply(new ArrayList<>(changes.values()), timestamp);
      changes.values().forEach(change -> expiries.set(change.storedKey(), change.expireAt()));
      position = timestamp;
    }
  }

  private void findExpiries(long timestamp, Expiries empty) {
    position = -1;
    expiries = empty;
    try (MvccCursor cursor = open(timestamp)) {
      while (advance(cursor)) {}
    } catch (ReadTimestampCompactedException e) {
      mustReload = true;
      throw e;
    }
    position = timestamp;
  }

  private void reload(long timestamp) throws Exception {
    mustReload = true;
    expiries = new Expiries(EXPIRY_BYTES);
    try (MvccCursor cursor = open(timestamp)) {
      Spliterator<MapChange<K, V>> entries =
          new UnsplitItems<>(
              () ->
                  advance(cursor)
                      ? MapChange.write(format, cursor.entry(), cursor.expireAt())
                      : null,
              Spliterator.ORDERED);
      handler.reload(StreamSupport.stream(entries, false), timestamp);
      while (advance(cursor)) {} // the entries that the handler has skipped expire too
    }
    position = timestamp;
    mustReload = false;
  }

  private void releaseIfCaughtUp(long watched) {
    if (hold != null && watched >= goal) {
      long before = lag;
      goal = newest();
      lag = goal - watched;
      if (lag < CAUGHT_UP_SPAN || lag >= before) {
        release();
      }
    }
  }

  private void release() {
    if (hold != null) {
      hold.run();
      hold = null;
    }
  }

  private MvccCursor open(long timestamp) {
    if (hold == null) {
      hold = StoreInternals.of(kv).holdIfSlow(format.range(), timestamp);
    }
    goal = timestamp;
    lag = Long.MAX_VALUE;
    return CallCursor.of(kv.openCursor(format.range(), ReadOptions.at(timestamp)));
  }

  /* Notes the expiry of the entry that it moves to. */
  private boolean advance(MvccCursor cursor) {
    boolean hasNext = cursor.next();
    if (hasNext && cursor.expireAt() > 0) {
      expiries.set(cursor.key(), cursor.expireAt());
    }
    return hasNext;
  }
}
