// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal.lock;

import io.kvorum.api.KeyRange;
import io.kvorum.api.internal.time.SkippedTime;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Submits the batches of leases to the logs of a store. A node has one such object for each of its
 * stores. No method blocks. Thread-safe.
 */
public interface LeaseLog {

  /** Why a lease has lost locks. */
  enum Loss {
    /** The owner of the lease got no renewal confirmed in time. */
    NOT_RENEWED,
    /** The group has ended the lease, because no renewal came. */
    EXPIRED,
    /** A lock's key was deleted or overwritten, by an operator for example. */
    REVOKED
  }

  /** Names this node. */
  String owner();

  /**
   * The group whose state machine can keep these keys for a lease. Null if they lie in several
   * groups.
   */
  @Nullable String groupOf(KeyRange keys);

  /** The group that holds a key, whether or not it keeps leases. */
  String holderOf(byte[] key);

  /**
   * Sends a batch, exempt from the limit of writes in flight. The batch may still be applied after
   * the future has failed.
   */
  CompletableFuture<LeaseReply> submit(String group, LeaseBatch batch, Duration timeout);

  /**
   * Checks that the calling thread may write this key and value.
   *
   * @throws io.kvorum.api.InvalidArgumentException if the key or the value is too long
   * @throws IllegalStateException in the body of a transaction
   */
  void checkCall(String call, byte[] key, byte[] value);

  /** Whether the replica has closed or failed, so that no batch will be carried out any more. */
  boolean hasStopped();

  /** The time that a test has skipped on this node. */
  SkippedTime skippedTime();

  /** Counts a claim as waiting for a lock, until the result is run, once. */
  Runnable countWaiter();

  /** Counts and logs a loss. */
  void lost(Loss loss, String details);
}
