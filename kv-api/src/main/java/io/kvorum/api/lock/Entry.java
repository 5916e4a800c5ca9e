// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.lock;

import io.kvorum.api.Guard;
import io.kvorum.api.KeyRange;
import io.kvorum.api.internal.LeaseStep;
import io.kvorum.api.internal.StepResult;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A claim or an announcement of a lease. It says which step brings the store to the state that it
 * wants, and is told what came of the step. Only the lease's thread uses it.
 */
abstract sealed class Entry permits Claim, AnnouncedKey {

  final Keeper keeper;
  final UUID id;

  /** Completes once it is out of the store, or the store was not reached in time for that. */
  final CompletableFuture<Void> left = new CompletableFuture<>();

  /** Where its steps go; null until it is routed again. */
  @Nullable Channel channel;

  /** Whether the lease keeps it in the group of its channel, as far as replies have told. */
  boolean isAttached;

  /** Whether a step of it is queued, under way, or waits to be tried again. */
  boolean isSending;

  /** Whether it wants another step after that one. */
  boolean wantsMore;

  /** Whether a step of it may have been carried out, and whether one is under way. */
  boolean mayBeStored;

  boolean isUnderWay;

  boolean isLeaving;
  long leavingSince;
  int failures;

  /** When its last step was sent. */
  long sent;

  Entry(Keeper keeper) {
    this.keeper = keeper;
    this.id = keeper.nextId();
  }

  /** The keys that its group must hold. */
  abstract KeyRange keys();

  /** What each of its writes must pass; null for none. Any thread. */
  @Nullable Guard guard() {
    return null;
  }

  /** The step that keeps it in the store. */
  abstract LeaseStep stay();

  /** The step that takes it out. */
  abstract LeaseStep leave();

  /** The result of {@link #stay}, or a notice: HELD, WAITING, BUSY, LOST or DONE. */
  abstract void answered(StepResult result, Validity validity);

  /** A result that is in doubt, or came while it is leaving. Its next step must cover that. */
  void mayHave(StepResult result) {}

  /** A step to stay has failed. It is tried again, unless this makes the entry leave. */
  abstract void failed(RuntimeException why);

  /** Renewals of the lease no longer keep it. */
  void detached(boolean hasExpired) {}

  /** Called many times in each time to live. */
  abstract void tick(long now);

  /** The lease is being closed; the entry must leave. */
  abstract void close();
}
