// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.lock;

/**
 * Carries the steps of a lease's entries to the store, and tells the {@link Keeper} how each has
 * ended, once. Only the lease's thread uses it.
 */
sealed interface Channel permits LogChannel, TransactionChannel {

  /** Queues the entry. Its step is the one that it wants when its turn has come. */
  void add(Entry entry);
}
