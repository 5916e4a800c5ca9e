// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.interpret;

import io.kvorum.api.ConflictKind;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.Mutation;
import io.kvorum.api.RaftBatch;
import io.kvorum.fsm.interpret.Holdings.Part;
import io.kvorum.fsm.interpret.Holdings.State;
import io.kvorum.fsm.wire.Outcome;
import io.kvorum.fsm.wire.Request;
import io.kvorum.fsm.wire.TransactionRequest;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Hands ranges over from one group to another, and refuses writes that belong to another group. */
final class HandOvers {

  /** Most bytes of the holdings: as much as a state record may hold, with room to change them. */
  private static final int MAX_BYTES = 1 << 20;

  private final RaftBatch batch;
  private final Totals totals;
  private final Locks locks;
  private final Transactions transactions;
  private @Nullable Holdings holdings;

  HandOvers(RaftBatch batch, Totals totals, Locks locks, Transactions transactions) {
    this.batch = batch;
    this.totals = totals;
    this.locks = locks;
    this.transactions = transactions;
  }

  /* Null: the group is not part of a sharded store, and holds all keys. */
  @Nullable Holdings holdings() {
    if (holdings == null && totals.holdingsTs() != 0) {
      byte[] record = batch.getRecord(RecordKeys.holdings());
      holdings = record == null ? null : Holdings.decode(record);
    }
    return holdings;
  }

  // ---- writes --------------------------------------------------------------------------------

  /** The refusal of a write of keys that the group does not hold; null: the write may happen. */
  @Nullable Outcome ofWrites(List<Mutation> mutations) {
    Holdings held = holdings();
    if (held != null) {
      for (Mutation mutation : mutations) {
        if (!held.holds(mutation.key())) {
          return new Outcome.NotHeld(mutation.key());
        }
      }
    }
    return null;
  }

  /** The refusal for the reads and writes of a transaction, or null. */
  @Nullable Outcome ofTransaction(TransactionRequest transaction) {
    Holdings held = holdings();
    if (held == null) {
      return null;
    }
    for (byte[] key : transaction.readKeys()) {
      if (!held.holds(key)) {
        return new Outcome.NotHeld(key);
      }
    }
    Outcome refusal = ofRanges(transaction.readRanges());
    refusal = refusal == null ? ofWrites(transaction.mutations()) : refusal;
    return refusal == null ? ofWrites(Updates.asWrites(transaction.updates())) : refusal;
  }

  /** The refusal for all keys of some ranges, or null. */
  @Nullable Outcome ofRanges(List<KeyRange> ranges) {
    Holdings held = holdings();
    if (held != null) {
      for (KeyRange range : ranges) {
        byte[] other = held.firstOutside(range, part -> part.state() == State.HELD);
        if (other != null) {
          return new Outcome.NotHeld(other);
        }
      }
    }
    return null;
  }

  /** The refusal of data that is not part of this move, or not of it any more. */
  @Nullable Outcome ofReceived(byte[] key, long move) {
    Holdings held = holdings();
    boolean isOfMove =
        held != null
            && held.move() == move
            && held.parts().stream().anyMatch(part -> part.range().contains(key) && !isHeld(part));
    return isOfMove ? null : new Outcome.NotHeld(key);
  }

  private static boolean isHeld(Part part) {
    return Holdings.READABLE.contains(part.state());
  }

  // ---- steps ---------------------------------------------------------------------------------

  Outcome step(Request.HandOver request, long now) {
    InterpreterLimits.between(request.after(), 0, Long.MAX_VALUE - 2, "after");
    check(request);
    long then = Math.max(now, request.after() + 1);
    Outcome refusal =
        request.step() == Request.HandOver.Step.HOLD ? hold(request, now) : change(request, then);
    if (refusal != null) {
      return refusal;
    }
    batch.advanceTo(then);
    return new Outcome.Committed(then);
  }

  private static void check(Request.HandOver request) {
    boolean isFirst = request.step() == Request.HandOver.Step.HOLD;
    if (request.ranges().stream().anyMatch(KeyRange::isEmpty)
        || (!isFirst && request.ranges().size() != 1)) {
      throw new InvalidArgumentException(
          "a step of a hand-over needs one range with keys, it has " + request.ranges());
    }
  }

  /*
   * Repeating this step does no harm: its sender may have been interrupted. A group that holds
   * nothing so far must be empty: keys that its owner has written to the group alone would be
   * hidden, and then deleted.
   */
  private @Nullable Outcome hold(Request.HandOver request, long now) {
    if (holdings() != null) {
      return null;
    }
    if (request.ranges().isEmpty() && !isEmpty(now)) {
      return refused();
    }
    Holdings first = new Holdings(request.move(), List.of());
    for (KeyRange range : request.ranges()) {
      first = first.with(request.move(), range, List.of(new Part(range, State.HELD, 0)), 0);
    }
    put(first);
    return null;
  }

  private boolean isEmpty(long now) {
    try {
      return batch.firstKeyChanged(KeyRange.all(), batch.minRetainedTs(), now, 0) == null;
    } catch (InvalidArgumentException e) { // a key that is older
      return false;
    }
  }

  private @Nullable Outcome change(Request.HandOver request, long then) {
    Holdings known = holdings();
    if (known == null || request.move() < known.move()) {
      return refused();
    }
    KeyRange range = request.ranges().get(0);
    boolean isSame = request.move() == known.move();
    boolean fits =
        switch (request.step()) {
          case RECEIVE, FORGET -> isNone(known, range, HandOvers::isHeld);
          case TAKE -> isSame && isAll(known, range, part -> part.state() == State.RECEIVING);
          case CLOSE -> isAll(known, range, HandOvers::isHeld);
          case GIVE -> isSame && isAll(known, range, part -> part.state() == State.CLOSING);
          case REOPEN -> isAll(known, range, part -> part.state() != State.RECEIVING);
          case HOLD -> false;
        };
    if (!fits) {
      return refused();
    }
    if (request.step() == Request.HandOver.Step.GIVE) {
      Outcome locked = transactions.lockMet(() -> locks.onWriteRange(range), then);
      if (locked != null) {
        return locked;
      }
    }
    List<Part> after =
        switch (request.step()) {
          case RECEIVE -> List.of(new Part(range, State.RECEIVING, 0));
          case TAKE -> List.of(new Part(range, State.HELD, then));
          case CLOSE -> to(State.CLOSING, known, range);
          case GIVE -> to(State.GIVEN, known, range);
          case REOPEN -> to(State.HELD, known, range);
          case FORGET, HOLD -> List.of();
        };
    put(known.with(request.move(), range, after, batch.minRetainedTs()));
    return null;
  }

  private static List<Part> to(State state, Holdings known, KeyRange range) {
    return known.within(range).stream()
        .map(part -> new Part(part.range(), state, part.since()))
        .toList();
  }

  private static boolean isAll(Holdings known, KeyRange range, Predicate<Part> kind) {
    return known.firstOutside(range, kind) == null;
  }

  private static boolean isNone(Holdings known, KeyRange range, Predicate<Part> kind) {
    return known.within(range).stream().noneMatch(kind);
  }

  private void put(Holdings changed) {
    byte[] record = changed.encode();
    InterpreterLimits.between(record.length, 0, MAX_BYTES, "the length of the holdings");
    batch.putRecord(RecordKeys.holdings(), record);
    totals.holdingsTs(Math.max(totals.holdingsTs() + 1, batch.lastCommitTs() + 1));
    holdings = changed;
  }

  private static Outcome refused() {
    return new Outcome.Conflict(ConflictKind.WRITE, RecordKeys.holdings());
  }
}
