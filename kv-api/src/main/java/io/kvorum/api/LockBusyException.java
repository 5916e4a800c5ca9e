// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import java.time.Duration;

/**
 * The store has responded, but the lock had other holders for the whole wait. Any other {@link
 * UnavailableException} of a lock means that the store was not reached.
 *
 * <pre>{@code
 * try (HeldLock lock = lease.lock("import", Duration.ofMillis(100))) {
 *   return "imported with token " + lock.token();
 * } catch (LockBusyException e) {
 *   return "another process imports";
 * }
 * }</pre>
 */
public final class LockBusyException extends UnavailableException {

  private static final long serialVersionUID = 1L;

  public LockBusyException(String lock, Duration wait) {
    super("\"" + lock + "\" was not free within " + wait, null);
  }
}
