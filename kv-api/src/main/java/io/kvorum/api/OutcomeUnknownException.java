// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The deadline passed, or the node closed, before the outcome of the write was known. The write may
 * still commit, at most once. {@link ReplicatedKv#outcomeOf} gives the final answer.
 *
 * <p>Example: {@link KvException}.
 */
public final class OutcomeUnknownException extends KvException {

  private static final long serialVersionUID = 1L;

  private final @Nullable RequestId requestId;

  /** Creates the exception for a write that has no request id. */
  public OutcomeUnknownException(String message, @Nullable Throwable cause) {
    super(message, cause);
    this.requestId = null;
  }

  public OutcomeUnknownException(String message, RequestId requestId, @Nullable Throwable cause) {
    super(message + " (request " + requestId + ")", cause);
    this.requestId = requestId;
  }

  /**
   * Returns the id of the write, for {@link ReplicatedKv#outcomeOf}; present if a replica or client
   * in this process threw this exception for a single commit.
   */
  public Optional<RequestId> requestId() {
    return Optional.ofNullable(requestId);
  }
}
