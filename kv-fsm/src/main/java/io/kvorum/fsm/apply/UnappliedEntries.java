// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.apply;

import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KvException;
import io.kvorum.api.LogPosition;
import io.kvorum.api.internal.CachedReader;
import io.kvorum.api.internal.call.ShortLock;
import io.kvorum.fsm.interpret.EndingValues;
import io.kvorum.fsm.interpret.Footprint;
import io.kvorum.fsm.interpret.ReadKeys;
import io.kvorum.fsm.interpret.StateReads;
import io.kvorum.fsm.wire.Command;
import io.kvorum.fsm.wire.Commands;
import io.kvorum.fsm.wire.Outcome;
import io.kvorum.fsm.wire.Request;
import io.kvorum.fsm.wire.TransactionId;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * The entries that a replica has appended and not applied. They tell a read whether it would see
 * the same after them, so that it need not wait. Any thread may note entries and ask; a question
 * reads the store only if the entries may end some value without writing it.
 *
 * <p>Invariants: (1) an entry is noted before this replica confirms or sends it. (2) An entry that
 * is not known here may change everything: one of Raft itself or of another term, one for which
 * there was no room, and one that was in the log at the start. These two are rule H3 of read
 * leases. (3) The bounds of {@code Applied} are never too late.
 */
public final class UnappliedEntries {
  /*
   * Implementation notes. Noting costs a write one small object. The first read that meets an entry
   * works out its footprint. A slot may still hold an entry that was truncated, but then one of an
   * earlier term than the read asks about.
   */

  /** A replica that is further behind than this makes its reads wait. A power of two. */
  private static final int SLOTS = 64;

  /** A longer entry is decoded only by a thread that may wait. */
  private static final int SHORT_BYTES = 1 << 20;

  /** A long entry is kept only while all entries together stay below this. */
  private static final long MAX_NOTED_BYTES = 64 << 20;

  private static final long MAX_PREPARED_BYTES = 4 << 20;

  private static final class Noted {
    final LogPosition position;
    private final ByteString logData;
    private final ShortLock lock = new ShortLock();
    private volatile @Nullable Footprint footprint;

    Noted(LogPosition position, ByteString logData) {
      this.position = position;
      this.logData = logData;
    }

    Footprint footprint(boolean mayWait) {
      Footprint known = footprint;
      if (known != null) {
        return known;
      } else if (!mayWait && logData.size() > SHORT_BYTES) {
        throw new CachedReader.Miss();
      }
      return decode();
    }

    private Footprint decode() {
      try (var _ = lock.hold()) {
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
  }

  /**
   * @param time at or above the time from which the next entry of this term goes on
   * @param nextExpiry no value of the applied state expires before it
   * @param nextLeaseEnd no lease with an announced key runs out before it
   */
  private record Applied(
      LogPosition position, long lastCommitTs, long time, long nextExpiry, long nextLeaseEnd) {}

  private final CheckpointableStore store;
  private final AtomicReferenceArray<@Nullable Noted> slots = new AtomicReferenceArray<>(SLOTS);
  private final AtomicReference<LogPosition> newest = new AtomicReference<>(LogPosition.NONE);
  private final Map<TransactionId, Footprint> prepared = new ConcurrentHashMap<>();
  private volatile Applied applied = new Applied(LogPosition.NONE, 0, 0, 0, 0);
  private volatile long begunIndex; // the store may show the entries up to here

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

  /** The index of the applied state. */
  public long appliedIndex() {
    return applied.position().index();
  }

  /**
   * The entries between the applied state and an index; null if some of them are not known.
   *
   * @param term of a leader whose log reaches that index
   */
  public @Nullable Span upTo(long term, long index) {
    while (true) {
      Applied from = applied;
      Span span = span(from, term, index);
      if (span != null || from.equals(applied)) { // else the missing entry may be applied by now
        return span;
      }
    }
  }

  private @Nullable Span span(Applied from, long term, long last) {
    if (last > from.position().index() && from.position().term() != term) {
      return null;
    }
    List<Noted> entries = new ArrayList<>();
    for (long index = from.position().index() + 1; index <= last; index++) {
      Noted entry = slots.get(slotOf(index));
      if (entry == null || entry.position.index() != index || entry.position.term() != term) {
        return null;
      }
      entries.add(entry);
    }
    return new Span(from, entries, last);
  }

  private static int slotOf(long index) {
    return (int) index & (SLOTS - 1);
  }

  /** Notes an entry with a command that is about to be appended. */
  public void note(LogPosition position, ByteString logData) {
    LogPosition before =
        newest.getAndAccumulate(position, (old, next) -> isBefore(next, old) ? old : next);
    // Else it was read from the log, to be applied or skipped.
    if (!isBefore(position, before)
        && position.index() > applied.position().index()
        && hasRoomFor(logData)) {
      slots.set(slotOf(position.index()), new Noted(position, logData));
    }
  }

  private boolean hasRoomFor(ByteString logData) {
    if (logData.size() <= SHORT_BYTES) {
      return true;
    }
    long bytes = logData.size();
    for (int slot = 0; slot < SLOTS; slot++) {
      Noted entry = slots.get(slot);
      bytes += entry == null ? 0 : entry.logData.size();
    }
    return bytes <= MAX_NOTED_BYTES;
  }

  private static boolean isBefore(LogPosition one, LogPosition other) {
    return one.term() == other.term() ? one.index() < other.index() : one.term() < other.term();
  }

  // ---- the thread that applies -----------------------------------------------------------------

  /** A command went into a batch of the store that is not committed yet. */
  public void carriedOut(long index, Command command, List<Outcome> outcomes) {
    begunIndex = index;
    for (int i = 0; i < outcomes.size(); i++) {
      Request request = command.requests().get(i);
      Request inner = request.unnumbered();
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
    applied = new Applied(position, now, Math.max(now, aboveCeiling), nextExpiry, nextLeaseEnd);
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

  /** Some entries that follow an applied state. Its answers stay true while they are applied. */
  public final class Span {
    private final Applied from;
    private final List<Noted> entries;
    private final long last;

    private Span(Applied from, List<Noted> entries, long last) {
      this.from = from;
      this.entries = entries;
      this.last = last;
    }

    /** An index from which on these keys look as they do after the span. May wait for the disk. */
    public long settlesAt(ReadKeys keys) {
      return settlesAt(keys, true);
    }

    /** As {@link #settlesAt(ReadKeys)}, but leaves any waiting to one of the readers. */
    public CompletableFuture<Long> settlesAt(ReadKeys keys, Executor readers) {
      try {
        return CompletableFuture.completedFuture(settlesAt(keys, false));
      } catch (CachedReader.Miss miss) {
        return CompletableFuture.completedFuture(keys).thenApplyAsync(this::settlesAt, readers);
      }
    }

    private long settlesAt(ReadKeys keys, boolean mayWait) {
      long time = from.time();
      List<UUID> closed = new ArrayList<>();
      for (Noted entry : entries) {
        Footprint footprint = entry.footprint(mayWait);
        // A higher watermark might overtake the read.
        if (writes(footprint, keys) || footprint.watermark() > from.lastCommitTs()) {
          return last;
        }
        time = footprint.timeAfter(time);
        closed.addAll(footprint.closedLeases());
      }
      try {
        EndingValues ending =
            new EndingValues(mayWait ? store : store.cached(), from.lastCommitTs(), time);
        if (time >= from.nextExpiry() && ending.mayExpire(keys)) {
          return last;
        } else if (time < from.nextLeaseEnd() && closed.isEmpty()) {
          return from.position().index();
        }
        return ending.mayLoseLease(keys, closed) ? last : Math.min(last, shownIndex());
      } catch (KvException | IllegalStateException e) {
        return last; // the store has moved on, failed or closed; the read itself finds out which
      }
    }

    private boolean writes(Footprint footprint, ReadKeys keys) {
      for (TransactionId id : footprint.commits()) {
        if (keys.meet(prepared.getOrDefault(id, Footprint.EVERYTHING))) {
          return true;
        }
      }
      return keys.meet(footprint);
    }

    /* The records that were just read are no newer than this, even after a checkpoint was installed. */
    private long shownIndex() {
      return Math.max(begunIndex, store.appliedPosition().index());
    }
  }
}
