// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.history;

import static io.kvorum.testkit.history.Operation.NO_TIMESTAMP;

import io.kvorum.api.Change;
import io.kvorum.api.CommitEvent;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A watch under way, which continues across reconnections. Thread-safe.
 *
 * <pre>{@code
 * RecordedWatch watch = recorder.watch("w1", null, null, afterTs);
 * watch.delivered(event); // each that a subscriber is given
 * watch.completeThrough(event.commitTs()); // up to here it has seen all
 * }</pre>
 */
public final class RecordedWatch {

  private final String client;
  private final @Nullable String start;
  private final @Nullable String end;
  private final long afterTs;

  // guarded by this
  private final List<WatchRun.Event> events = new ArrayList<>();
  private long throughTs = NO_TIMESTAMP;

  RecordedWatch(String client, @Nullable String start, @Nullable String end, long afterTs) {
    this.client = client;
    this.start = start;
    this.end = end;
    this.afterTs = afterTs;
  }

  /** Records that the watch delivered this commit just now. */
  public synchronized void delivered(long commitTs, List<Effect> effects) {
    events.add(new WatchRun.Event(System.nanoTime(), commitTs, effects));
  }

  /**
   * Records that the watch delivered this event just now.
   *
   * @throws IllegalArgumentException if the event holds a large value, which a history does not
   *     model
   */
  public void delivered(CommitEvent event) {
    delivered(event.commitTs(), event.changes().stream().map(RecordedWatch::effect).toList());
  }

  private static Effect effect(Change change) {
    return switch (change) {
      case Change.Put put -> new Effect.Put(Latin.text(put.key()), Latin.text(put.value()));
      case Change.Delete delete -> new Effect.Delete(Latin.text(delete.key()));
      case Change.PutLarge put ->
          throw new IllegalArgumentException(
              "the test's history recorder does not support large values: " + put);
      case Change.DeletePrefix deletePrefix ->
          new Effect.DeletePrefix(Latin.text(deletePrefix.prefix()));
    };
  }

  /** Records that the watch has delivered everything up to this timestamp, or claims to have. */
  public synchronized void completeThrough(long timestamp) {
    throughTs = Math.max(throughTs, timestamp);
  }

  synchronized WatchRun run() {
    return new WatchRun(client, start, end, afterTs, throughTs, events);
  }
}
