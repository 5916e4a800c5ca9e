// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.lock;

/**
 * Carries the steps of a lease's entries to the store, and reports the outcome of each step to the
 * {@link LeaseRenewer}, once. Only the lease's thread uses a channel.
 */
sealed interface Channel permits LogChannel, TransactionChannel {

  /** Queues the entry. The entry chooses its step only when the channel sends it. */
  void add(Entry entry);
}
