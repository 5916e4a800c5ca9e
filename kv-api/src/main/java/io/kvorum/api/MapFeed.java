// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import io.kvorum.api.internal.RetryLoop;
import io.kvorum.api.internal.listing.UnsplitItems;
import io.kvorum.api.internal.range.CallCursor;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Spliterator;
import java.util.stream.StreamSupport;

/**
 * See {@link KvMap#feed}. Each attempt is one watch from the handler's position. The handler runs
 * on the feed's thread, so it holds up no thread of the node.
 */
final class MapFeed<K, V> implements RetryLoop.Attempt {

  private static final Duration PROGRESS = Duration.ofSeconds(10);
  private static final Duration IDLE = Duration.ofSeconds(5);

  private final ReplicatedKv kv;
  private final MapFormat<K, V> format;
  private final FeedHandler<K, V> handler;

  /** Commits are missing, or a reload has begun and not finished. */
  private boolean mustReload;

  MapFeed(ReplicatedKv kv, MapFormat<K, V> format, FeedHandler<K, V> handler) {
    this.kv = kv;
    this.format = format;
    this.handler = handler;
  }

  @Override
  public void run(RetryLoop loop) throws Exception {
    long position = handler.position();
    boolean isAtReload = position == 0 || mustReload;
    if (isAtReload) {
      position = kv.readTimestamp(format.range(), ReadOptions.linearizable());
      reload(position);
    }
    try (FeedInbox inbox = new FeedInbox()) {
      kv.watch(format.range(), position, PROGRESS).subscribe(inbox);
      while (loop.isRunning()) {
        Object signal = inbox.poll(IDLE);
        if (signal instanceof Throwable error) {
          mustReload = error instanceof ReadTimestampCompactedException;
          if (isAtReload && error instanceof ReadTimestampCompactedException gap) {
            throw outlasted(gap);
          }
          throw error instanceof Exception known
              ? known
              : new KvException("the watch failed", error);
        } else if (signal instanceof CommitEvent event) {
          if (position == 0) { // the store was new, and a watch from 0 does not report a gap
            reload(event.commitTs());
          } else {
            deliver(event);
          }
          position = event.commitTs();
          isAtReload = false;
          inbox.handled(event);
        } else { // a watch is silent in an outage, too
          isAtReload = false;
          long unused = kv.readTimestamp(format.range(), ReadOptions.linearizable());
        }
        loop.succeeded();
      }
    }
  }

  private void deliver(CommitEvent event) throws Exception {
    List<MapChange<K, V>> changes = new ArrayList<>();
    for (Change change : event.changes()) {
      if (change instanceof Change.Put put) {
        changes.add(MapChange.write(format, new KeyValue(put.key(), put.value()), put.expireAt()));
      } else if (change instanceof Change.PutLarge put) {
        changes.add(
            MapChange.write(format, KeyValue.large(put.key(), put.length()), put.expireAt()));
      } else if (change instanceof Change.Delete delete) {
        MapChange<K, V> removal = MapChange.removal(format, delete.key());
        // A clear over several groups also deletes the bare prefix, which few codecs can decode.
        if (!Arrays.equals(delete.key(), format.prefix()) || removal.isReadable()) {
          changes.add(removal);
        }
      } else { // a deleted prefix does not name its keys, which may be millions
        reload(event.commitTs());
        return;
      }
    }
    handler.apply(changes, event.commitTs());
  }

  private void reload(long timestamp) throws Exception {
    mustReload = true;
    try (MvccCursor cursor =
        CallCursor.of(kv.openCursor(format.range(), ReadOptions.at(timestamp)))) {
      Spliterator<MapChange<K, V>> entries =
          new UnsplitItems<>(
              () ->
                  advance(cursor)
                      ? MapChange.write(format, cursor.entry(), cursor.expireAt())
                      : null,
              Spliterator.ORDERED);
      handler.reload(StreamSupport.stream(entries, false), timestamp);
    }
    mustReload = false;
  }

  private static boolean advance(MvccCursor cursor) {
    try {
      return cursor.next();
    } catch (ReadTimestampCompactedException e) {
      throw outlasted(e);
    }
  }

  private static KvException outlasted(ReadTimestampCompactedException gap) {
    KvException named =
        new ReadTimestampCompactedException(
            "the feed's reload has outlasted the retention, and starts again. If this repeats,"
                + " raise the nodes' setting retention above the time of a reload, or make the"
                + " reload faster. To copy a table, use Table.backfill",
            gap.oldestReadable());
    named.initCause(gap);
    return named;
  }
}
