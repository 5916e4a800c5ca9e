// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.read;

import io.kvorum.api.ReadTimestampCompactedException;
import io.kvorum.api.StoreReader;
import io.kvorum.api.internal.CachedReader;
import io.kvorum.fsm.interpret.Lineage;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.LongPredicate;

/**
 * Refuses the timestamps that a restore or a recovery has left out. A caller with such a timestamp
 * has seen a state that this store never had. Thread-safe.
 */
public final class ForkCheck {

  /** A lineage that is final for the timestamps up to a bound. */
  private record Known(long upToTs, Lineage lineage) {}

  private final StoreReader store;
  private final LongPredicate wasSkipped;
  private volatile Known known = new Known(0, new Lineage(List.of()));

  public ForkCheck(StoreReader store) {
    this(store, ts -> false);
  }

  /**
   * @param wasSkipped see {@link Timeline#wasSkipped}
   */
  public ForkCheck(StoreReader store, LongPredicate wasSkipped) {
    this.store = store;
    this.wasSkipped = wasSkipped;
  }

  /**
   * As {@link #check(long)}, for the start of a watch: a timestamp from before the group was
   * founded is refused too, and so is one at which the group had stopped. A read at such a
   * timestamp is not, because it may come from a clock or another group.
   */
  public void checkStart(long ts) {
    check(ts);
    if (wasSkipped.test(ts)) {
      throw new ReadTimestampCompactedException(
          "cannot start a watch at timestamp "
              + ts
              + ": this group has never had that timestamp. Its disks may have gone back to an"
              + " earlier state. Read the range again, and watch after that read's timestamp",
          store.lastCommitTs());
    }
    for (Lineage.History history : lineageAt(ts, store).histories()) {
      if (history.isFoundedAfter(ts)) {
        throw new ReadTimestampCompactedException(
            "cannot start a watch at timestamp "
                + ts
                + ": this group was founded later, at timestamp "
                + history.foundedTs()
                + ". The requested timestamp is part of another history, and may come from an"
                + " earlier cluster",
            history.foundedTs());
      }
    }
  }

  /**
   * Checks a timestamp against the log as far as the store has applied it. A check is final once
   * the store has come to the timestamp; repeating it then reads nothing.
   *
   * @throws ReadTimestampCompactedException if it was left out
   */
  public void check(long ts) {
    check(ts, store);
  }

  /** As {@link #check(long)}, for a thread that must not wait. Completes with the timestamp. */
  CompletableFuture<Long> check(long ts, Executor readers) {
    return CachedReader.read(
        store,
        readers,
        seen -> {
          check(ts, seen);
          return ts;
        });
  }

  private void check(long ts, StoreReader seen) {
    for (Lineage.History history : lineageAt(ts, seen).histories()) {
      if (history.leavesOut(ts)) {
        throw new ReadTimestampCompactedException(
            "cannot read at timestamp "
                + ts
                + ": the store was restored or recovered to timestamp "
                + history.parentTs()
                + ", so the requested timestamp is part of another history. The current history"
                + " begins at timestamp "
                + history.beginTs(),
            history.beginTs());
      }
    }
  }

  private Lineage lineageAt(long ts, StoreReader seen) {
    Known now = known;
    // A group may get its id after its first commits.
    if (now.upToTs() < ts || (ts > 0 && now.lineage().histories().isEmpty())) {
      long upToTs = seen.lastCommitTs(); // first: a later fork leaves out nothing below it
      now = new Known(upToTs, Lineage.of(seen));
      known = now;
    }
    return now.lineage();
  }
}
