// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.write;

import io.kvorum.api.internal.call.Backoff;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The progress of a submission, changed under one lock. Calls no other object. Thread-safe.
 *
 * <p>Invariants: (1) at most one attempt is the current one, and none after the submission is
 * settled; (2) the submission is settled once; (3) the command may be in a log only if the current
 * attempt has begun or an earlier attempt was left in doubt, and doubt is never taken back.
 */
final class SubmissionState {

  private static final Backoff BACKOFF = Backoff.ofMillis(5, 100);

  // guarded by this
  private @Nullable SequenceNumber ticket;
  private @Nullable Attempt current;
  private boolean begun; // the current attempt
  private boolean doubt; // an earlier attempt may be in a log
  private boolean settled;
  private boolean mayTakeEffect; // as far as was known when it was settled
  private String problem = "the leader did not answer";
  private int retries;

  // ---- the number ----------------------------------------------------------------------------

  synchronized @Nullable SequenceNumber ticket() {
    return ticket;
  }

  /** Takes a number; false if the submission is settled and needs no number any more. */
  synchronized boolean take(SequenceNumber found) {
    if (settled) {
      return false;
    }
    ticket = found;
    return true;
  }

  /**
   * The session refused this attempt. Forgets number and attempt, if the attempt was the only one
   * that could have had an effect.
   *
   * @return whether the submission may go on with another number
   */
  synchronized boolean forgetNumber(Attempt attempt) {
    if (settled || doubt || current != attempt) {
      return false;
    }
    ticket = null;
    end();
    return true;
  }

  // ---- attempts ------------------------------------------------------------------------------

  /** Makes an attempt the current one; false if the submission is settled. */
  synchronized boolean next(Attempt attempt) {
    if (settled) {
      return false;
    }
    current = attempt;
    begun = false;
    return true;
  }

  /** The attempt may be in a log from now on; false if it was given up. */
  synchronized boolean begin(Attempt attempt) {
    if (settled || current != attempt) {
      return false;
    }
    begun = true;
    return true;
  }

  /** The attempt has ended; false if it was given up before, and leads to nothing. */
  synchronized boolean end(Attempt attempt, boolean inDoubt) {
    if (current != attempt) {
      return false;
    }
    end();
    doubt |= inDoubt;
    return true;
  }

  /** Gives up the current attempt if it is for a replica that does not lead any more. */
  synchronized boolean leave(Optional<String> leader) {
    Attempt attempt = current;
    if (settled
        || attempt == null
        || leader.isEmpty()
        || attempt.leader().isEmpty()
        || leader.equals(attempt.leader())) {
      return false;
    }
    doubt |= begun;
    end();
    problem = "the write was sent to " + attempt.leader().get() + ", which is no longer the leader";
    return true;
  }

  private void end() {
    current = null;
    begun = false;
  }

  /** Records why the submission has to wait, and returns for how long. */
  synchronized long pauseFor(String why, Scheduler scheduler) {
    problem = why;
    return scheduler.backoffNanos(BACKOFF, retries++);
  }

  /** Why the submission had to wait the last time. */
  synchronized String problem() {
    return problem;
  }

  // ---- the end -------------------------------------------------------------------------------

  synchronized boolean isSettled() {
    return settled;
  }

  synchronized boolean mayBeInLog() {
    return doubt || begun;
  }

  /** Once it is settled: whether the command has taken effect, or still may. */
  synchronized boolean mayTakeEffect() {
    return mayTakeEffect;
  }

  /** Settles the submission without an answer; false if it was settled before. */
  synchronized boolean settle() {
    return settle(mayBeInLog());
  }

  /** Settles the submission; false if it was settled before. */
  synchronized boolean settle(boolean isEffectPossible) {
    if (settled) {
      return false;
    }
    settled = true;
    mayTakeEffect = isEffectPossible;
    return true;
  }

  /** Settles the submission unless an earlier attempt may be in a log. */
  synchronized boolean settleUnlessInDoubt() {
    return !doubt && settle(false);
  }
}
