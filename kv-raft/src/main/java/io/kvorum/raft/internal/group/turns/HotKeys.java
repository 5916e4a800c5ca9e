// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.turns;

import io.kvorum.api.internal.call.ShortLock;
import io.kvorum.fsm.wire.Outcome;
import io.kvorum.fsm.wire.Reply;
import io.kvorum.raft.internal.runtime.Ticker;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/*
 * Implementation notes. The leader counts, because it sees the conflicts and the turns of all nodes
 * and clients. The table follows Space-Saving (Metwally, Agrawal, El Abbadi, 2005): a new key takes
 * the place and the weight of the lightest, so a hot key stays among any number of cold ones. The
 * inherited weight only decides who stays; the reported numbers are never too high.
 */
/** The keys that transactions have fought over in the last 30 to 60 seconds. Thread-safe. */
public final class HotKeys {

  static final int MAX_KEYS = 64;

  /** More than a message shows, so that the message can tell a key that is cut. */
  private static final int KEPT_BYTES = 65;

  private static final long HALF_NANOS = TimeUnit.SECONDS.toNanos(30);

  /** A key is hot from this weight on: 100 conflicts, or 10 s of turns. */
  private static final long HOT_NANOS = TimeUnit.SECONDS.toNanos(10);

  private static final long CONFLICT_NANOS = HOT_NANOS / 100;

  /**
   * The contention on one key.
   *
   * @param key its first bytes
   * @param turnNanos for how long calls took turns on it
   * @param longestWaitNanos the highest age of a call at the beginning of its turn
   */
  public record Contention(ByteString key, long conflicts, long turnNanos, long longestWaitNanos) {

    private long weight() {
      return conflicts * CONFLICT_NANOS + turnNanos;
    }

    private Contention plus(Contention more) {
      return new Contention(
          key,
          conflicts + more.conflicts,
          turnNanos + more.turnNanos,
          Math.max(longestWaitNanos, more.longestWaitNanos));
    }
  }

  private record Name(ByteString start, int hash) {

    static Name of(ByteString key) {
      return new Name(
          ByteString.copyFrom(key.asReadOnlyByteBuffer(), Math.min(key.size(), KEPT_BYTES)),
          key.hashCode());
    }
  }

  private record Slot(Contention seen, long inherited) {

    long weight() {
      return seen.weight() + inherited;
    }
  }

  private final ShortLock lock = new ShortLock();
  private final Ticker ticker;

  // Guarded by lock.
  private Map<Name, Slot> newer = new LinkedHashMap<>();
  private Map<Name, Slot> older = Map.of();
  private long half;

  public HotKeys(Ticker ticker) {
    this.ticker = ticker;
  }

  /** Counts the conflicts in the reply to an entry that this replica has proposed. */
  public void countConflicts(Reply reply) {
    for (Outcome outcome : reply.outcomes()) {
      if (outcome instanceof Outcome.Conflict conflict) {
        countConflict(ByteString.copyFrom(conflict.key()));
      } else if (outcome instanceof Outcome.Locked locked) {
        countConflict(ByteString.copyFrom(locked.key()));
      }
    }
  }

  void countConflict(ByteString key) {
    add(key, 1, 0, 0);
  }

  /** Counts a turn that this replica has granted. */
  void countTurn(ByteString key, long turnNanos, long waitNanos) {
    add(key, 0, turnNanos, waitNanos);
  }

  private void add(ByteString key, long conflicts, long turnNanos, long waitNanos) {
    try (var _ = lock.hold()) {
      forgetOld();
      Name name = Name.of(key);
      Contention more = new Contention(name.start(), conflicts, turnNanos, waitNanos);
      Slot slot = newer.get(name);
      newer.put(
          name,
          slot == null
              ? new Slot(more, makeRoom())
              : new Slot(slot.seen().plus(more), slot.inherited()));
    }
  }

  /* Returns the weight of the key that has left. */
  private long makeRoom() {
    if (newer.size() < MAX_KEYS) {
      return 0;
    }
    Map.Entry<Name, Slot> lightest =
        Collections.min(
            newer.entrySet(), Comparator.comparingLong(entry -> entry.getValue().weight()));
    long weight = lightest.getValue().weight();
    newer.remove(lightest.getKey());
    return weight;
  }

  private void forgetOld() {
    long now = Math.floorDiv(ticker.nanos(), HALF_NANOS);
    if (now != half) {
      older = now == half + 1 ? newer : Map.of();
      newer = new LinkedHashMap<>();
      half = now;
    }
  }

  /** The hot keys, the hottest first. */
  public List<Contention> hottest() {
    try (var _ = lock.hold()) {
      forgetOld();
      Map<Name, Contention> sums = new LinkedHashMap<>();
      for (Map<Name, Slot> slots : List.of(older, newer)) {
        slots.forEach((name, slot) -> sums.merge(name, slot.seen(), Contention::plus));
      }
      return sums.values().stream()
          .filter(sum -> sum.weight() >= HOT_NANOS)
          .sorted(Comparator.comparingLong(Contention::weight).reversed())
          .toList();
    }
  }
}
