// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.group;

import io.kvorum.api.KvException;
import io.kvorum.api.UnavailableException;

/**
 * The snapshot of a transaction was too old for its reads to be checked: a newer snapshot will do.
 */
public final class StartTooOldException extends KvException {

  private static final long serialVersionUID = 1L;

  public StartTooOldException(long oldest) {
    super(
        "the transaction's snapshot is older than "
            + oldest
            + ", the oldest timestamp that can be checked for conflicts");
  }

  /** The exception for the caller when no run came in time. */
  public UnavailableException forCaller() {
    return new UnavailableException(
        "the transaction could not commit because its snapshot became too old on every"
            + " attempt; shorten the transaction",
        this);
  }
}
