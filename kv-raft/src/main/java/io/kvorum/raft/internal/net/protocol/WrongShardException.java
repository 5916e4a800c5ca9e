// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.net.protocol;

import io.kvorum.api.KvException;
import io.kvorum.api.UnavailableException;
import io.kvorum.raft.internal.runtime.CompletionCause;

/**
 * A group was asked for keys that it does not hold, or is about to hand over; nothing was done.
 * This exception is the cause of the exception that the caller gets.
 */
public final class WrongShardException extends KvException {

  private static final long serialVersionUID = 1L;

  WrongShardException() {
    super("the keys belong to another group, or are being moved there");
  }

  /** For a caller who asked the group alone. */
  public static UnavailableException forCaller() {
    return new UnavailableException(
        "this group does not hold the requested keys. The store is sharded, so use KvNode.kv()"
            + " or KvGroups.sharded(), which route each key to its group",
        new WrongShardException());
  }

  /** Whether a call has failed for this reason. */
  public static boolean isReasonOf(Throwable error) {
    return CompletionCause.of(error).getCause() instanceof WrongShardException;
  }
}
