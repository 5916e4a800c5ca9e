// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.group;

import io.kvorum.api.Commit;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyLockedException;
import io.kvorum.api.KvException;
import io.kvorum.api.LogPosition;
import io.kvorum.api.OverloadedException;
import io.kvorum.api.RequestOutcome;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.WriteConflictException;
import io.kvorum.api.internal.text.KeyText;
import io.kvorum.fsm.wire.Outcome;
import io.kvorum.raft.internal.net.protocol.WrongShardException;
import java.time.Duration;

/**
 * Translates the state machine's outcome of a write into a result or an exception for the caller.
 */
public final class WriteResults {

  private static final Duration RETRY_AFTER = Duration.ofSeconds(1);

  private WriteResults() {}

  /** The commit of an outcome; throws if the outcome is a refusal. */
  public static Commit commit(LogPosition position, Outcome outcome) {
    return switch (outcome) {
      case Outcome.Committed committed -> new Commit(committed.commitTs(), position);
      case Outcome.Updated updated -> new Commit(updated.commitTs(), position);
      case Outcome.Invalid invalid ->
          throw new InvalidArgumentException(KeyText.inRefusal(invalid.why()));
      case Outcome.Conflict conflict ->
          throw new WriteConflictException(conflict.kind(), conflict.key());
      case Outcome.Locked locked -> throw new KeyLockedException(locked.key());
      case Outcome.NotHeld _ -> throw WrongShardException.forCaller();
      case Outcome.StartTooOld old -> throw new StartTooOldException(old.oldest());
      case Outcome.Fenced _ ->
          throw new UnavailableException(
              "the write was not applied and never will be: outcomeOf was called while the"
                  + " write was still in flight, which cancels the write. It is safe to write again",
              null);
      case Outcome.UploadUnknown _ ->
          throw new UnavailableException(
              "the value was not written: the upload made no progress for too long and was aborted",
              null);
      case Outcome.UploadsOpen open ->
          throw new OverloadedException(
              "cannot start the upload: "
                  + open.count()
                  + " streams are being written in this group, which is the limit; try again later",
              RETRY_AFTER);
      default -> throw new KvException("internal error: unexpected outcome of a write: " + outcome);
    };
  }

  /** The transaction must run again on a newer snapshot. */
  public static KvException startTooOld(long oldest) {
    return new StartTooOldException(oldest);
  }

  /** The outcome of the first attempt, as far as the answer to a resent request shows it. */
  static RequestOutcome ofFirst(Outcome answer) {
    return switch (answer) {
      case Outcome.SessionUnknown _, Outcome.SequenceForgotten _ -> new RequestOutcome.Forgotten();
      case Outcome.Fenced _ -> new RequestOutcome.NeverApplied();
      case Outcome.Duplicate duplicate -> of(duplicate.position(), duplicate.earlier());
      // The question is invalid, not the write.
      case Outcome.Invalid invalid -> throw new InvalidArgumentException(invalid.why());
      default ->
          throw new KvException("internal error: unexpected response to outcomeOf: " + answer);
    };
  }

  private static RequestOutcome of(LogPosition position, Outcome outcome) {
    if (outcome instanceof Outcome.Fenced
        || outcome instanceof Outcome.Unmet
        || outcome instanceof Outcome.Aborted
        || outcome instanceof Outcome.AlreadyAborted
        || outcome instanceof Outcome.NotPrepared
        || outcome instanceof Outcome.NotHeld
        || outcome instanceof Outcome.UploadUnknown
        || outcome instanceof Outcome.UploadsOpen) {
      return new RequestOutcome.NeverApplied();
    }
    try {
      return new RequestOutcome.Committed(commit(position, outcome));
    } catch (StartTooOldException e) {
      return new RequestOutcome.Refused(e.forCaller());
    } catch (WriteConflictException | KeyLockedException | InvalidArgumentException e) {
      return new RequestOutcome.Refused(e);
    }
  }
}
