// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import java.time.Duration;

/**
 * The disk has less free space than the reserve, so the write was refused. Nothing was written, and
 * reads still work. When space is freed, writes are accepted again without a restart. Deletes of
 * replicated keys may use the reserve. They need space before they free any, and are refused if
 * that space is missing.
 *
 * <p>The reserve keeps the disk from filling up. A disk that is really full stops the store with
 * {@link StoreFailedException}.
 *
 * <p>Example: {@link TryLaterException}.
 */
public final class DiskFullException extends TryLaterException {

  private static final long serialVersionUID = 1L;

  private final Duration retryAfter;

  public DiskFullException(String message, Duration retryAfter) {
    super(message);
    this.retryAfter = retryAfter;
  }

  /** Returns a hint for how long to wait before trying again. */
  @Override
  public Duration retryAfter() {
    return retryAfter;
  }
}
