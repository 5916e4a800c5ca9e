// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal;

import io.kvorum.api.KeyRange;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The way of leases into the logs of a store. A node has one for each of its stores. No method
 * blocks. Thread-safe.
 */
public interface LeaseLog {

  /** A {@link io.kvorum.api.ReplicatedKv} whose state machine keeps leases. */
  interface Source {

    LeaseLog leaseLog();

    /** That of each call of this view of the store. */
    Duration timeout();
  }

  /** Why a lease has lost locks. */
  enum Loss {
    /** Its owner got no renewal confirmed in time. */
    NOT_RENEWED,
    /** The group has ended it, because no renewal came. */
    EXPIRED,
    /** A lock's key was deleted or overwritten, by an operator for example. */
    REVOKED
  }

  /** Names this node. */
  String owner();

  /**
   * The group whose state machine can keep these keys. Null if there is none: a member runs an
   * earlier release, or the keys lie in several groups.
   */
  @Nullable String groupOf(KeyRange keys);

  /** The group that holds a key, whether or not it keeps leases. */
  String holderOf(byte[] key);

  /** Sends a batch, past the limit of writes in flight. It may be carried out after it failed. */
  CompletableFuture<LeaseReply> submit(String group, LeaseBatch batch, Duration timeout);

  /**
   * Refuses a call that would write this in the calling thread.
   *
   * @throws io.kvorum.api.InvalidArgumentException if the key or the value is too long
   * @throws IllegalStateException in the body of a transaction
   */
  void checkCall(String call, byte[] key, byte[] value);

  /** Whether the replica has closed or failed, so that no batch will be carried out any more. */
  boolean hasStopped();

  /** What a test has skipped of the time of this node. */
  SkippedTime skippedTime();

  /** Counts and logs a loss. */
  void lost(Loss loss, String details);
}
