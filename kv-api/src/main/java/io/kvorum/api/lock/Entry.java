// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.lock;

import io.kvorum.api.Guard;
import io.kvorum.api.KeyRange;
import io.kvorum.api.internal.lock.LeaseStep;
import io.kvorum.api.internal.lock.StepResult;
import io.kvorum.api.internal.time.HostTime;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A claim or an announcement of a lease. The entry chooses the step that brings the store to the
 * desired state, and receives the result of that step. Only the lease's thread uses an entry.
 */
abstract sealed class Entry permits Claim, AnnouncedKey {

  final LeaseRenewer renewer;
  final UUID id;

  /** Completes once the entry is removed from the store, or the removal has timed out. */
  final CompletableFuture<Void> left = new CompletableFuture<>();

  /** The channel for the entry's steps; null until the entry is routed again. */
  @Nullable Channel channel;

  /**
   * Whether the lease keeps the entry in the group of its channel, according to the replies so far.
   */
  boolean isAttached;

  /** Whether a step of the entry is queued, under way, or waiting for a retry. */
  boolean isSending;

  /** Whether the entry needs another step after the current step. */
  boolean wantsMore;

  /** Whether a step of the entry may have been carried out, and whether a step is under way. */
  boolean mayBeStored;

  boolean isUnderWay;

  /** Whether a later entry of the lease is to take its key. Transactions read it too. */
  volatile boolean isReplaced;

  boolean isLeaving;
  long leavingSince;
  int failures;

  /** When the entry's last step was sent. */
  HostTime sent;

  Entry(LeaseRenewer renewer, UUID id) {
    this.renewer = renewer;
    this.sent = renewer.now();
    this.id = id;
  }

  /** The keys that the entry's group must hold. */
  abstract KeyRange keys();

  /** The guard that each write of the entry must pass; null for none. Any thread. */
  @Nullable Guard guard() {
    return null;
  }

  /** The step that keeps the entry in the store. */
  abstract LeaseStep stay();

  /** The step that removes the entry from the store. */
  abstract LeaseStep leave();

  /** The result of {@link #stay}, or a notice: HELD, WAITING, BUSY, LOST or DONE. */
  abstract void answered(StepResult result, Validity validity);

  /**
   * Receives a result that is in doubt, or that arrived while the entry was leaving. The entry's
   * next step must allow for that result.
   */
  void mayHave(StepResult result) {}

  /**
   * A {@link #stay} step has failed. The step is retried, unless this call makes the entry leave.
   */
  abstract void failed(RuntimeException why);

  /** Renewals of the lease no longer keep the entry. */
  void detached(boolean hasExpired) {}

  /** Called many times in each time to live. */
  abstract void tick();

  /** The lease is being closed; the entry must leave. */
  abstract void close();
}
