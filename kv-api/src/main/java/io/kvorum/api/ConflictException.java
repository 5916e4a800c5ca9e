// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

/**
 * The write conflicted with another write or transaction. Nothing was written. Read again, decide
 * again, and then write again.
 *
 * <pre>{@code
 * try {
 *   return "committed at " + kv.put(key, value).timestamp();
 * } catch (WriteConflictException e) { // e.key() has changed
 *   return "read again";
 * } catch (KeyLockedException e) { // a prepared transaction holds e.key()
 *   return "again, when it has ended";
 * } catch (LockLostException e) { // of a store that is guarded by a lock
 *   return "stop, the lock has another holder";
 * }
 * }</pre>
 */
public abstract sealed class ConflictException extends KvException
    permits WriteConflictException, KeyLockedException, LockLostException {

  private static final long serialVersionUID = 1L;

  ConflictException(String message) {
    super(message);
  }

  /** Returns the first key in conflict; a fresh array. */
  public abstract byte[] key();
}
