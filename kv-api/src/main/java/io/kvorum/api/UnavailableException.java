// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The call was not carried out: there was no leader or no majority before its deadline, or this
 * replica is closed. A write that ends with this exception has changed nothing and never will.
 *
 * <p>Example: {@link TryLaterException}.
 */
public sealed class UnavailableException extends TryLaterException permits LockBusyException {

  private static final long serialVersionUID = 1L;

  /** About half the time in which a group replaces its leader. */
  private static final Duration SOON = Duration.ofMillis(500);

  public UnavailableException(String message, @Nullable Throwable cause) {
    super(message, cause);
  }

  /** Returns a hint for how long to wait before trying again, on this or another replica. */
  @Override
  public Duration retryAfter() {
    return SOON;
  }
}
