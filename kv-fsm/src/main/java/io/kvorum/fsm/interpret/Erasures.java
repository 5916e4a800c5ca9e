// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.interpret;

import io.kvorum.api.ConflictKind;
import io.kvorum.api.RaftBatch;
import io.kvorum.api.StoreReader;
import io.kvorum.fsm.wire.Outcome;
import io.kvorum.fsm.wire.Request;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The erasures of a group, as its log has them. Immutable.
 *
 * @param wishTs when an operator has last asked for one, in this log; 0: never
 * @param marks the last one that is done, and then those that have begun, the oldest first
 */
public record Erasures(long wishTs, List<Mark> marks) {
  public static final Erasures NONE = new Erasures(0, List.of(new Mark(0, 0, 0)));

  /** Beyond so many, a new mark takes the place of the newest. */
  private static final int MAX_MARKS = 1_000;

  private static final byte[] KEY = {RecordKeys.ERASURES};

  /**
   * The entry with which an erasure has begun. It erases what had ended by then.
   *
   * @param wishTs the newest wish that the group had heard of
   */
  public record Mark(long ts, long index, long wishTs) {}

  public Erasures {
    marks = List.copyOf(marks);
  }

  public static Erasures of(StoreReader store) {
    return decode(store.getRecord(KEY));
  }

  static Erasures of(RaftBatch batch) {
    return decode(batch.getRecord(KEY));
  }

  public Mark done() {
    return marks.getFirst();
  }

  public Mark newest() {
    return marks.getLast();
  }

  /** The mark that serves the newest wish; {@link #done} if that wish is fulfilled. */
  public Mark wished() {
    return marks.stream().filter(mark -> mark.wishTs == newest().wishTs).findFirst().orElseThrow();
  }

  /** The newest mark at or below a timestamp, or else {@link #done}. */
  public Mark upTo(long ts) {
    return marks.reversed().stream().filter(mark -> mark.ts <= ts).findFirst().orElse(done());
  }

  /**
   * Whether a group has copies of keys that another group holds. A delete there may not have
   * reached them yet, so no erasure can begin.
   */
  public static boolean hasCopies(@Nullable Holdings holdings) {
    return holdings != null
        && !holdings.parts().stream().allMatch(part -> Holdings.READABLE.contains(part.state()));
  }

  static Outcome step(
      RaftBatch batch, Request.Erase request, @Nullable Holdings holdings, long index, long now) {
    Erasures old = of(batch);
    List<Mark> marks = new ArrayList<>(old.marks);
    if (request.step() == Request.Erase.Stage.DONE) {
      long done = old.upTo(Math.min(request.ts(), batch.minRetainedTs())).ts;
      marks.removeIf(mark -> mark.ts < done);
    } else if (request.step() == Request.Erase.Stage.MARK) {
      if (hasCopies(holdings)) {
        return new Outcome.Conflict(ConflictKind.WRITE, RecordKeys.holdings());
      } else if (marks.size() == MAX_MARKS) {
        marks.removeLast();
      }
      marks.add(new Mark(now, index, Math.max(request.ts(), old.newest().wishTs)));
    }
    ByteBuffer record = ByteBuffer.allocate((1 + 3 * marks.size()) * Long.BYTES);
    record.putLong(request.step() == Request.Erase.Stage.WISH ? now : old.wishTs);
    marks.forEach(mark -> record.putLong(mark.ts).putLong(mark.index).putLong(mark.wishTs));
    batch.putRecord(KEY.clone(), record.array());
    batch.advanceTo(now);
    return new Outcome.Committed(now);
  }

  private static Erasures decode(byte @Nullable [] record) {
    if (record == null) {
      return NONE;
    }
    ByteBuffer bytes = ByteBuffer.wrap(record);
    long wishTs = bytes.getLong();
    List<Mark> marks = new ArrayList<>();
    while (bytes.hasRemaining()) {
      marks.add(new Mark(bytes.getLong(), bytes.getLong(), bytes.getLong()));
    }
    return new Erasures(wishTs, marks);
  }
}
