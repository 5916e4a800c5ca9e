// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

/**
 * The outcome of a write, as {@link ReplicatedKv#outcomeOf} reports it.
 *
 * <pre>{@code
 * RequestId id = RequestId.parse(text); // as OutcomeUnknownException.requestId() prints it
 * RequestOutcome outcome = kv.outcomeOf(id);
 * return switch (outcome) {
 *   case RequestOutcome.Committed done -> "committed at " + done.commit().timestamp();
 *   case RequestOutcome.Refused refused -> throw refused.reason();
 *   case RequestOutcome.NeverApplied _ -> "write it again";
 *   case RequestOutcome.Forgotten _ -> "it is too late to know";
 * };
 * }</pre>
 */
public sealed interface RequestOutcome {

  /** The write is committed. */
  record Committed(Commit commit) implements RequestOutcome {}

  /**
   * The write was refused, and changed nothing.
   *
   * @param reason the exception that the call would have ended with: {@link
   *     WriteConflictException}, {@link KeyLockedException}, {@link InvalidArgumentException}, or
   *     {@link UnavailableException} of a transaction that was older than the retention
   */
  record Refused(RuntimeException reason) implements RequestOutcome {}

  /** The write was not carried out, and never will be. */
  record NeverApplied() implements RequestOutcome {}

  /**
   * The outcome is no longer known, because the outcome record of the writing node or client has
   * expired, was closed, or never existed. The write may have been committed; the write will not be
   * carried out from now on.
   */
  record Forgotten() implements RequestOutcome {}
}
