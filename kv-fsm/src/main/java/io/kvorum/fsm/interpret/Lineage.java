// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.interpret;

import io.kvorum.api.LogPosition;
import io.kvorum.api.RaftBatch;
import io.kvorum.api.StoreCorruptException;
import io.kvorum.api.StoreReader;
import io.kvorum.fsm.wire.Outcome;
import io.kvorum.fsm.wire.Request;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The histories that a store has been through, oldest first. Founding a group begins a history with
 * a random id. A restore or a recovery forks a history: the fork keeps the commits of its parent up
 * to some point, and the parent may have had later commits.
 *
 * <p>The lineage is a state record, so each checkpoint and backup carries it. It is empty below
 * {@link Request#HISTORY_LEVEL}.
 */
public record Lineage(List<History> histories) {

  private static final int HISTORY_BYTES = 7 * Long.BYTES + 1;

  /**
   * One history. Its parent stands before it in the lineage, unless the parent had no id.
   *
   * @param isFork false if a group got this id in its own log, and so left nothing out
   * @param begin its first log entry; the entries with lower indexes are the parent's
   * @param parentTs the last commit timestamp that it took over
   * @param beginTs its first commit timestamp
   * @param foundedTs no timestamp of the group is lower, also from before it got its id; 0 if that
   *     is not known, and for a fork
   */
  public record History(
      UUID id, boolean isFork, LogPosition begin, long parentTs, long beginTs, long foundedTs) {

    /** Without the time of the founding. */
    public History(UUID id, boolean isFork, LogPosition begin, long parentTs, long beginTs) {
      this(id, isFork, begin, parentTs, beginTs, 0);
    }

    /**
     * Whether a timestamp can only be of a group that existed before this one. Numbers that no
     * clock has made, such as 0, mean the beginning. So does the timestamp just below the first
     * commit.
     */
    public boolean isFoundedAfter(long ts) {
      return LogTime.millisOf(ts) > 0 && ts < foundedTs - 1;
    }

    /** Whether a commit with this timestamp can only be a commit that the fork left behind. */
    public boolean leavesOut(long ts) {
      return isFork && ts > parentTs && ts < beginTs;
    }
  }

  public Lineage {
    histories = List.copyOf(histories);
  }

  /** The lineage as far as the store has applied its log. */
  public static Lineage of(StoreReader store) {
    return decode(store.getRecord(RecordKeys.lineage()));
  }

  /** The key of the state record, for reading a store that is closed. */
  public static byte[] recordKey() {
    return RecordKeys.lineage();
  }

  /** The history that is being written. */
  public Optional<History> current() {
    return histories.isEmpty()
        ? Optional.empty()
        : Optional.of(histories.get(histories.size() - 1));
  }

  static Outcome begin(
      RaftBatch batch, Request.BeginHistory request, LogPosition position, long now) {
    InterpreterLimits.between(request.forkAt(), 0, Long.MAX_VALUE - 1, "forkAt");
    InterpreterLimits.between(request.foundedAt(), 0, Long.MAX_VALUE, "foundedAt");
    if (request.foundedAt() == Request.BeginHistory.FIRST_COMMAND && batch.lastCommitTs() != 0) {
      return new Outcome.Invalid("another command was the first one of the group");
    }
    long beginTs = Math.max(request.forkAt(), now);
    boolean isFork = request.forkAt() != 0;
    List<History> histories =
        new ArrayList<>(decode(batch.getRecord(RecordKeys.lineage())).histories());
    if (isFork || histories.isEmpty()) {
      long foundedTs = Math.min(request.foundedAt(), now);
      histories.add(
          new History(request.id(), isFork, position, batch.lastCommitTs(), beginTs, foundedTs));
      batch.putRecord(RecordKeys.lineage(), new Lineage(histories).encode());
    }
    FeatureLevel.raise(batch, Request.HISTORY_LEVEL);
    batch.advanceTo(beginTs);
    return new Outcome.Committed(beginTs);
  }

  /**
   * Has the fork that was just begun leave out everything after an earlier timestamp. Only for a
   * store without a running replica: no command does this.
   */
  public static void backdateFork(RaftBatch batch, long parentTs) {
    List<History> histories =
        new ArrayList<>(decode(batch.getRecord(RecordKeys.lineage())).histories());
    History fork = histories.remove(histories.size() - 1);
    histories.add(new History(fork.id(), true, fork.begin(), parentTs, fork.beginTs()));
    batch.putRecord(RecordKeys.lineage(), new Lineage(histories).encode());
  }

  /** The value of the state record; the package shows its grammar. */
  public byte[] encode() {
    ByteBuffer bytes = ByteBuffer.allocate(histories.size() * HISTORY_BYTES);
    for (History history : histories) {
      bytes
          .putLong(history.id().getMostSignificantBits())
          .putLong(history.id().getLeastSignificantBits())
          .put((byte) (history.isFork() ? 1 : 0))
          .putLong(history.begin().term())
          .putLong(history.begin().index())
          .putLong(history.parentTs())
          .putLong(history.beginTs())
          .putLong(history.foundedTs());
    }
    return bytes.array();
  }

  /**
   * Reads the format of {@link #encode}; null is the empty lineage.
   *
   * @throws StoreCorruptException if the bytes are cut
   */
  public static Lineage decode(byte @Nullable [] record) {
    ByteBuffer bytes = ByteBuffer.wrap(record == null ? new byte[0] : record);
    if (bytes.remaining() % HISTORY_BYTES != 0) {
      throw new StoreCorruptException(
          "stored data is damaged: the record of the group's history is truncated to "
              + bytes.remaining()
              + " bytes",
          null);
    }
    List<History> histories = new ArrayList<>();
    while (bytes.hasRemaining()) {
      histories.add(
          new History(
              new UUID(bytes.getLong(), bytes.getLong()),
              bytes.get() != 0,
              new LogPosition(bytes.getLong(), bytes.getLong()),
              bytes.getLong(),
              bytes.getLong(),
              bytes.getLong()));
    }
    return new Lineage(histories);
  }
}
