// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.runtime;

import io.kvorum.api.KvException;
import io.kvorum.api.StoreFailedException;
import io.kvorum.api.UnavailableException;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Whether a replica takes calls. Serving ends once: by a failure, the first of which is kept, or
 * because its owner closes it. Thread-safe.
 */
public final class Lifecycle {

  private final String replica;
  private final RecentUse activity;
  private final AtomicReference<Throwable> failure = new AtomicReference<>();
  private final AtomicBoolean closing = new AtomicBoolean();

  /**
   * @param activity sees the calls
   */
  public Lifecycle(String replica, RecentUse activity) {
    this.replica = replica;
    this.activity = activity;
  }

  /** Refuses a call on a replica that has failed or is closed, and counts it as a user's call. */
  public void check() {
    seen();
    checkQuietly();
  }

  /** Refuses as {@link #check} does, and counts nothing. */
  public void checkQuietly() {
    if (failure.get() != null || closing.get()) {
      throw refusal();
    }
  }

  /** Records work for users that is done without a call. */
  public void seen() {
    activity.seen();
  }

  /** Keeps a failure; true if it is the first. */
  public boolean fail(Throwable cause) {
    return failure.compareAndSet(null, cause);
  }

  /** Why the replica has stopped; empty while it has not failed. */
  public Optional<Throwable> failure() {
    return Optional.ofNullable(failure.get());
  }

  /** Begins closing; true for the first caller. */
  public boolean close() {
    return closing.compareAndSet(false, true);
  }

  public boolean isClosing() {
    return closing.get();
  }

  /**
   * The exception for a call that is not served: a new instance each time, as it carries the
   * caller's stack.
   */
  public KvException refusal() {
    Throwable cause = failure.get();
    return cause == null
        ? closed(replica)
        : new StoreFailedException(
            "replica " + replica + " has stopped because of a failure: " + cause, cause);
  }

  /** The exception for a call on a closed replica. */
  static KvException closed(String replica) {
    return new UnavailableException("replica " + replica + " is closed", null);
  }
}
