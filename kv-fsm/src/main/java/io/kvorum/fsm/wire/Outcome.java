// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.wire;

import io.kvorum.api.ConflictKind;
import io.kvorum.api.LogPosition;
import io.kvorum.api.internal.lock.LeaseReply;
import io.kvorum.api.internal.text.KeyText;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The outcome of one request: the same value on every replica. */
public sealed interface Outcome {

  /** Whether the request has certainly not written its keys, and never will. */
  default boolean isRefusal() {
    return switch (this) {
      case Committed _,
          Updated _,
          Prepared _,
          AlreadyCommitted _,
          Leased _,
          SessionUnknown _,
          SequenceForgotten _ ->
          false;
      case Unmet _,
          Conflict _,
          Invalid _,
          Locked _,
          NotHeld _,
          Aborted _,
          AlreadyAborted _,
          NotPrepared _,
          StartTooOld _,
          Fenced _,
          UploadUnknown _,
          UploadsOpen _ ->
          true;
      case Duplicate duplicate -> duplicate.earlier().isRefusal();
    };
  }

  /** The request was carried out, at this commit timestamp. */
  record Committed(long commitTs) implements Outcome {}

  /**
   * A write with updates was carried out, at this commit timestamp.
   *
   * @param hasWritten false if all numbers stayed as they were
   * @param numbers the result of each add, min and max
   */
  record Updated(long commitTs, boolean hasWritten, List<Long> numbers) implements Outcome {
    public Updated {
      numbers = List.copyOf(numbers);
    }
  }

  /**
   * Refused: the condition of an update does not hold, or its key has a large value.
   *
   * @param ts a read at this timestamp sees the value that the update has found
   * @param index of the update
   * @param found the stored value of its key; null if there is none, or it is left out
   * @param isLeftOut whether the key has a value that is too long for an outcome
   */
  record Unmet(long ts, int index, byte @Nullable [] found, boolean isLeftOut) implements Outcome {
    @Override
    public boolean equals(Object o) {
      return o instanceof Unmet other
          && ts == other.ts
          && index == other.index
          && Arrays.equals(found, other.found)
          && isLeftOut == other.isLeftOut;
    }

    @Override
    public int hashCode() {
      return Objects.hash(ts, index, Arrays.hashCode(found), isLeftOut);
    }

    /** The length of the value: values stay out of logs. */
    @Override
    public String toString() {
      String value = found == null ? "nothing" : found.length + " bytes";
      return "Unmet[ts="
          + ts
          + ", index="
          + index
          + ", found="
          + (isLeftOut ? "left out" : value)
          + "]";
    }
  }

  /**
   * Refused: the key has a version newer than the request allows, or the value that was read has
   * expired.
   */
  record Conflict(ConflictKind kind, byte[] key) implements Outcome {

    @Override
    public boolean equals(Object o) {
      return o instanceof Conflict other && kind == other.kind && Arrays.equals(key, other.key);
    }

    @Override
    public int hashCode() {
      return Objects.hash(kind, Arrays.hashCode(key));
    }

    @Override
    public String toString() {
      return "Conflict[kind=" + kind + ", key=" + KeyText.hex(key) + "]";
    }
  }

  /** Refused: an argument is out of its limits; the text names it and the limit. */
  record Invalid(String why) implements Outcome {}

  /**
   * Refused: a prepared transaction that may still commit holds a lock that the request meets.
   *
   * @param key the key that is locked; of a locked range, the first key that both touch
   */
  record Locked(byte[] key, TransactionId holder) implements Outcome {

    @Override
    public boolean equals(Object o) {
      return o instanceof Locked other
          && Arrays.equals(key, other.key)
          && holder.equals(other.holder);
    }

    @Override
    public int hashCode() {
      return Objects.hash(Arrays.hashCode(key), holder);
    }

    @Override
    public String toString() {
      return "Locked[key=" + KeyText.hex(key) + ", holder=" + holder + "]";
    }
  }

  /**
   * Refused: the group does not hold the key, or is about to hand it over.
   *
   * @param key of a range, the first key that is not held
   */
  record NotHeld(byte[] key) implements Outcome {

    @Override
    public boolean equals(Object o) {
      return o instanceof NotHeld other && Arrays.equals(key, other.key);
    }

    @Override
    public int hashCode() {
      return Arrays.hashCode(key);
    }

    @Override
    public String toString() {
      return "NotHeld[key=" + KeyText.hex(key) + "]";
    }
  }

  /**
   * The transaction is prepared since this timestamp: a commit of it will not be refused.
   *
   * @param lifeMillis for how long after that timestamp, at least, no value that was read expires;
   *     0 if the transaction has no parts in other groups
   */
  record Prepared(long preparedTs, long lifeMillis) implements Outcome {}

  /** The transaction was aborted by this request, at this timestamp. */
  record Aborted(long abortedTs) implements Outcome {}

  /** The transaction had been committed before, at this commit timestamp. */
  record AlreadyCommitted(long commitTs) implements Outcome {}

  /** The transaction had been aborted before, by a request or because its locks expired. */
  record AlreadyAborted() implements Outcome {}

  /** Refused: the transaction to commit was never prepared here, or is long finished. */
  record NotPrepared() implements Outcome {}

  /**
   * Refused: the changes since the transaction's start timestamp are not known any more.
   *
   * @param oldest the lowest start timestamp that would have been accepted
   */
  record StartTooOld(long oldest) implements Outcome {}

  /**
   * The request was not carried out again: the session had sent this sequence before.
   *
   * @param earlier the first outcome
   * @param position the log entry that first carried the request
   */
  record Duplicate(Outcome earlier, LogPosition position) implements Outcome {}

  /** The sequence was taken by a {@link Request.Fence}: no other request with it takes effect. */
  record Fenced() implements Outcome {}

  /** Refused: the upload was never begun, is finished, was aborted, or given up. */
  record UploadUnknown() implements Outcome {}

  /**
   * Refused: so many uploads are open that no further upload can be begun.
   *
   * @param count the limit
   */
  record UploadsOpen(int count) implements Outcome {}

  /** The outcome of a {@link Request.Lease}. */
  record Leased(LeaseReply reply) implements Outcome {}

  /** Refused: the session was never opened, was closed, or has expired. */
  record SessionUnknown() implements Outcome {}

  /**
   * Refused: the session's owner had said that this sequence would not be sent again.
   *
   * @param oldest the lowest sequence that may still be sent
   */
  record SequenceForgotten(long oldest) implements Outcome {}
}
