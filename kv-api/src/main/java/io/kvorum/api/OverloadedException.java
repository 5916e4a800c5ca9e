// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import java.time.Duration;

/**
 * This node has too much work in flight. Nothing was written. Wait, then try again.
 *
 * <p>Example: {@link TryLaterException}.
 */
public final class OverloadedException extends TryLaterException {

  private static final long serialVersionUID = 1L;

  private final Duration retryAfter;

  public OverloadedException(String message, Duration retryAfter) {
    super(message);
    this.retryAfter = retryAfter;
  }

  /** Returns a hint for how long to wait before trying again. */
  @Override
  public Duration retryAfter() {
    return retryAfter;
  }
}
