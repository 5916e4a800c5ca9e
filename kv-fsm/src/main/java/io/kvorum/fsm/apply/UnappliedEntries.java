// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.apply;

import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KvException;
import io.kvorum.api.LogPosition;
import io.kvorum.fsm.interpret.Footprint;
import io.kvorum.fsm.interpret.StateReads;
import io.kvorum.fsm.wire.Command;
import io.kvorum.fsm.wire.Commands;
import io.kvorum.fsm.wire.Outcome;
import io.kvorum.fsm.wire.Request;
import io.kvorum.fsm.wire.TransactionId;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.Predicate;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * The entries that a replica has appended and not applied. They tell a read whether it would see
 * the same after them, so that it need not wait. Any thread may note entries and ask; a question
 * takes no lock and reads no store.
 *
 * <p>Invariants: (1) an entry is noted before this replica confirms or sends it. (2) An entry that
 * is not known here may change everything: one of Raft itself or of another term, a long one, and
 * one that was in the log at the start. (3) Below {@code quietBefore}, no value of the applied
 * state expires, and no lease with an announced key ends.
 */
public final class UnappliedEntries {
  /*
   * Implementation notes. Noting costs a write one small object. The first read that meets an entry
   * works out its footprint. A slot may still hold an entry that was truncated, but then one of an
   * earlier term than the read asks about.
   */

  /** A replica that is further behind than this makes its reads wait. A power of two. */
  private static final int SLOTS = 64;

  private static final int MAX_ENTRY_BYTES = 1 << 20;
  private static final long MAX_PREPARED_BYTES = 4 << 20;

  private static final class Noted {
    final LogPosition position;
    private final ByteString logData;
    private volatile @Nullable Footprint footprint;

    Noted(LogPosition position, ByteString logData) {
      this.position = position;
      boolean isLong = logData.size() > MAX_ENTRY_BYTES;
      this.logData = isLong ? ByteString.EMPTY : logData;
      this.footprint = isLong ? Footprint.EVERYTHING : null;
    }

    Footprint footprint() {
      Footprint known = footprint;
      if (known == null) {
        try {
          known = Footprint.of(Commands.decode(logData));
        } catch (KvException | InvalidArgumentException e) { // the apply refuses it, or stops
          known = Footprint.EVERYTHING;
        }
        footprint = known;
      }
      return known;
    }
  }

  /**
   * @param time at or above the time from which the next entry of this term goes on
   */
  private record Applied(LogPosition position, long lastCommitTs, long time, long quietBefore) {}

  private final CheckpointableStore store;
  private final AtomicReferenceArray<@Nullable Noted> slots = new AtomicReferenceArray<>(SLOTS);
  private final AtomicReference<LogPosition> newest = new AtomicReference<>(LogPosition.NONE);
  private final Map<TransactionId, Footprint> prepared = new ConcurrentHashMap<>();
  private volatile Applied applied = new Applied(LogPosition.NONE, 0, 0, 0);

  // Of the thread that applies. A bound that the time has reached is looked up again.
  private final Set<TransactionId> preparedWithoutExpiry = new HashSet<>();
  private long preparedBytes;
  private long preparedUpTo; // a repeated prepare has an earlier timestamp, and may name other keys
  private long nextExpiry;
  private long nextLeaseEnd;
  private long ceilingTerm = -1;
  private long aboveCeiling;

  public UnappliedEntries(CheckpointableStore store) {
    this.store = store;
  }

  /** The newest entry with a command that was noted; {@link LogPosition#NONE} before the first. */
  public LogPosition newest() {
    return Objects.requireNonNull(newest.get());
  }

  /**
   * Whether a read would see the same now as after the entries up to an index, and its timestamp
   * stays readable. Ask the store for its timestamp afterwards.
   *
   * @param term of a leader whose log reaches that index
   * @param isRead whether the read covers some of the keys of a footprint
   */
  public boolean leaveAlone(long term, long index, Predicate<Footprint> isRead) {
    while (true) {
      Applied from = applied;
      if (leaveAlone(from, term, index, isRead)) {
        return true;
      } else if (from.equals(applied)) { // else the entry that it has met may be applied by now
        return false;
      }
    }
  }

  private boolean leaveAlone(Applied from, long term, long last, Predicate<Footprint> isRead) {
    if (last > from.position().index() && from.position().term() != term) {
      return false;
    }
    long time = from.time();
    for (long index = from.position().index() + 1; index <= last; index++) {
      Noted entry = slots.get(slotOf(index));
      if (entry == null || entry.position.index() != index || entry.position.term() != term) {
        return false;
      }
      Footprint footprint = entry.footprint();
      time = footprint.timeAfter(time);
      if (time >= from.quietBefore() || isRead.test(footprint)) {
        return false;
      }
      if (footprint.watermark() > from.lastCommitTs()) { // it might overtake the read
        return false;
      }
      for (TransactionId id : footprint.commits()) {
        if (isRead.test(prepared.getOrDefault(id, Footprint.EVERYTHING))) {
          return false;
        }
      }
    }
    return true;
  }

  private static int slotOf(long index) {
    return (int) index & (SLOTS - 1);
  }

  /** Notes an entry with a command that is about to be appended. */
  public void note(LogPosition position, ByteString logData) {
    LogPosition before =
        newest.getAndAccumulate(position, (old, next) -> isBefore(next, old) ? old : next);
    // Else it was read from the log, to be applied or skipped.
    if (!isBefore(position, before) && position.index() > applied.position().index()) {
      slots.set(slotOf(position.index()), new Noted(position, logData));
    }
  }

  private static boolean isBefore(LogPosition one, LogPosition other) {
    return one.term() == other.term() ? one.index() < other.index() : one.term() < other.term();
  }

  // ---- the thread that applies -----------------------------------------------------------------

  /** A command went into a batch of the store, with these outcomes. */
  public void carriedOut(Command command, List<Outcome> outcomes) {
    for (int i = 0; i < outcomes.size(); i++) {
      Request request = command.requests().get(i);
      Request inner = request instanceof Request.Once once ? once.request() : request;
      nextExpiry = maySetExpiry(inner) ? 0 : nextExpiry;
      nextLeaseEnd = Math.min(nextLeaseEnd, Footprint.firstLeaseEnd(inner, outcomes.get(i)));
      if (inner instanceof Request.Prepare prepare
          && outcomes.get(i) instanceof Outcome.Prepared done
          && done.preparedTs() > preparedUpTo) {
        preparedUpTo = done.preparedTs();
        remember(prepare);
      } else if (inner instanceof Request.Commit commit) {
        forget(commit.id());
      } else if (inner instanceof Request.Decide decide) {
        forget(decide.id());
      } else if (inner instanceof Request.Abort abort) {
        forget(abort.id());
      }
    }
  }

  private boolean maySetExpiry(Request request) {
    if (request instanceof Request.Commit commit) {
      return !preparedWithoutExpiry.contains(commit.id());
    } else if (request instanceof Request.Decide decide) {
      return !preparedWithoutExpiry.contains(decide.id());
    }
    return Footprint.maySetExpiry(request);
  }

  private void remember(Request.Prepare prepare) {
    forget(prepare.id());

    Footprint footprint = Footprint.of(new Command(0, List.of(prepare)));
    prepared.put(prepare.id(), footprint);
    if (!Footprint.maySetExpiry(prepare)) {
      preparedWithoutExpiry.add(prepare.id());
    }
    preparedBytes += footprint.bytes();
    if (preparedBytes > MAX_PREPARED_BYTES) { // transactions that expire end without a request
      forgetPrepared();
    }
  }

  private void forget(TransactionId id) {
    Footprint footprint = prepared.remove(id);
    preparedWithoutExpiry.remove(id);
    preparedBytes -= footprint == null ? 0 : footprint.bytes();
  }

  private void forgetPrepared() {
    prepared.clear();
    preparedWithoutExpiry.clear();
    preparedBytes = 0;
  }

  /** Reads see the store at this position from now on. May read the store. */
  public void applied(LogPosition position) {
    long now = store.lastCommitTs();
    preparedUpTo = now;
    if (nextExpiry <= now) {
      nextExpiry = store.nextGarbageTs(now).orElse(Long.MAX_VALUE); // there, only expiries
    }
    if (nextLeaseEnd <= now) {
      nextLeaseEnd = StateReads.nextLeaseEnd(store);
    }
    if (ceilingTerm != position.term()) {
      ceilingTerm = position.term();
      aboveCeiling = StateReads.ceiling(store).lowestFor(ceilingTerm);
    }
    long first = Math.max(applied.position().index(), position.index() - SLOTS) + 1;
    applied =
        new Applied(position, now, Math.max(now, aboveCeiling), Math.min(nextExpiry, nextLeaseEnd));
    for (long index = first; index <= position.index(); index++) {
      Noted entry = slots.get(slotOf(index));
      if (entry != null && entry.position.index() <= position.index()) {
        slots.compareAndSet(slotOf(index), entry, null);
      }
    }
  }

  /** As {@link #applied}, after the store was opened or replaced. */
  public void restart(LogPosition position) {
    forgetPrepared();
    nextExpiry = 0;
    nextLeaseEnd = 0;
    ceilingTerm = -1;
    applied(position);
  }
}
