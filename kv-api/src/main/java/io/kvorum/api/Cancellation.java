// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

/**
 * Stops a long operation between two steps. The store calls {@code isCancelled} often, from any
 * thread.
 *
 * <pre>{@code
 * Cancellation whenClosing = closing::get;
 * try {
 *   store.compact(store.lastCommitTs(), whenClosing);
 *   return true;
 * } catch (CancelledException e) { // the next call goes on
 *   return false;
 * }
 * }</pre>
 */
@FunctionalInterface
public interface Cancellation {

  /** Never cancels. */
  Cancellation NEVER = () -> false;

  /** Returns whether the operation should stop with a {@link CancelledException}. */
  boolean isCancelled();
}
