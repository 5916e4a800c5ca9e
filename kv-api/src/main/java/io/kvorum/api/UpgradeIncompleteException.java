// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import java.time.Duration;
import java.util.List;

/**
 * The call needs a feature that some replicas of the group do not support yet. Nothing was written.
 * Upgrade those replicas, or remove them from the group; the call works a few seconds later.
 *
 * <p>Example: {@link TryLaterException}.
 */
public final class UpgradeIncompleteException extends TryLaterException {

  private static final long serialVersionUID = 1L;
  private static final Duration RETRY_AFTER = Duration.ofSeconds(5);

  @SuppressWarnings("serial") // it holds a list that can be serialized
  private final List<String> members;

  public UpgradeIncompleteException(String message, List<String> members) {
    super(message);
    this.members = List.copyOf(members);
  }

  /** Returns the names of the members that must be upgraded, or do not respond. */
  public List<String> members() {
    return members;
  }

  @Override
  public Duration retryAfter() {
    return RETRY_AFTER;
  }
}
