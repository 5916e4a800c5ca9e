// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.runtime;

import java.util.function.BooleanSupplier;

/**
 * Whether the calls of one kind get answers. A call only reads a field, unless it is the first one
 * after a sample. Thread-safe.
 */
public final class UnansweredCalls {

  private final BooleanSupplier hasOpenCalls;
  private volatile boolean isAsked;
  private volatile boolean isAnswered;

  public UnansweredCalls(BooleanSupplier hasOpenCalls) {
    this.hasOpenCalls = hasOpenCalls;
  }

  /** A call has begun. */
  public void asked() {
    if (!isAsked) {
      isAsked = true;
    }
  }

  /** A call has got a result or a refusal. A timeout is no answer. */
  public void answered() {
    if (!isAnswered) {
      isAnswered = true;
    }
  }

  /** Takes a sample: true if a call waits or has timed out, and no call has been answered since. */
  public boolean isUnmet() {
    if (isAnswered) {
      isAnswered = false;
      isAsked = false;
      return false;
    }
    if (!isAsked && hasOpenCalls.getAsBoolean()) {
      isAsked = true; // it began before the last answer to another call
    }
    return isAsked;
  }
}
