// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation;

import io.kvorum.api.Change;
import io.kvorum.api.Commit;
import io.kvorum.api.CommitEvent;
import io.kvorum.api.KeyRange;
import io.kvorum.api.ReadOptions;
import io.kvorum.testkit.history.Latin;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;

/** The copy of a range that a watch keeps. It must equal the range at the watch's timestamp. */
final class WatchedCopy implements Watch.Events {

  private record Value(long content, long expireAt) {}

  private final Load load;
  private final KeyRange range;
  private final Watch watch;
  private Map<String, Value> copy = new TreeMap<>();

  WatchedCopy(Load load, KeyRange range) {
    this.load = load;
    this.range = range;
    this.watch = new Watch(load, range, this);
  }

  void followAt(Session session) {
    watch.moveTo(session);
  }

  void tend(Session session) {
    watch.tend(session);
  }

  /** Waits for a last write, and compares. */
  void finish(Session session, Supplier<Commit> lastWrite) {
    long[] last = {0};
    watch.finish(
        session, () -> last[0] = lastWrite.get().timestamp(), () -> watch.seen() >= last[0]);
    compare(session);
  }

  void compare(Session session) {
    long ts = watch.seen();
    if (ts < 0 || !load.isDataKept()) {
      return;
    }
    Map<String, Value> watched = new TreeMap<>(copy);
    watched.values().removeIf(value -> value.expireAt != 0 && value.expireAt <= ts);
    Map<String, Value> stored = read(session, ts);
    Set<String> same = new HashSet<>(stored.keySet());
    same.removeIf(key -> !Objects.equals(stored.get(key), watched.get(key)));
    stored.keySet().removeAll(same);
    watched.keySet().removeAll(same);
    load.check(
        stored.equals(watched),
        () -> "at " + ts + " a watch shows " + watched + ", and a read " + stored);
  }

  @Override
  public void begin(Session session, long afterTs) {
    copy = read(session, afterTs);
  }

  @Override
  public void next(CommitEvent event) {
    for (Change change : event.changes()) {
      switch (change) {
        case Change.Put put ->
            copy.put(
                Latin.text(put.key()),
                new Value(Cell.State.contentOf(put.value()), put.expireAt()));
        case Change.PutLarge put ->
            copy.put(Latin.text(put.key()), new Value(put.length(), put.expireAt()));
        case Change.Delete delete -> copy.remove(Latin.text(delete.key()));
        case Change.DeletePrefix delete ->
            copy.keySet().removeIf(key -> key.startsWith(Latin.text(delete.prefix())));
      }
    }
  }

  private Map<String, Value> read(Session session, long ts) {
    return session.guarded(
        "cursor",
        () ->
            CellReads.walk(
                session.kv().openCursor(range, ReadOptions.at(ts)),
                (entry, expireAt) -> new Value(Cell.State.contentOf(entry), expireAt)));
  }
}
