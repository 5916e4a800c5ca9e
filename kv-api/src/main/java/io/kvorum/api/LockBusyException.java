// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import io.kvorum.api.internal.text.KeyText;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;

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

  private final String[] holders;

  public LockBusyException(String lock, Duration wait) {
    this(lock, wait, List.of());
  }

  public LockBusyException(String lock, Duration wait, List<String> holders) {
    super("\"" + lock + "\" was not free within " + wait + heldBy(holders), null);
    this.holders = holders.toArray(String[]::new);
  }

  private static String heldBy(List<String> holders) {
    return holders.isEmpty()
        ? ""
        : holders.stream()
            .map(holder -> KeyText.of(holder.getBytes(StandardCharsets.UTF_8)))
            .collect(Collectors.joining(", ", "; it is held by ", ""));
  }

  /**
   * Returns the nodes or clients that held the lock just after the wait; for an election, the
   * candidate that was the leader. Empty if the lock had become free, or the store did not answer
   * within a second.
   */
  public List<String> holders() {
    return List.of(holders);
  }
}
