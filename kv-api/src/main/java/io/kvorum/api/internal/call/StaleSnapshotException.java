// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal.call;

import io.kvorum.api.UnavailableException;
import org.jspecify.annotations.Nullable;

/**
 * Marks the failure of a transaction's body that needs a commit which is newer than its snapshot.
 * The store then runs the body again, until the call's deadline.
 */
public final class StaleSnapshotException extends Exception {

  private static final long serialVersionUID = 1L;

  private StaleSnapshotException() {
    super("the transaction needs a newer snapshot");
  }

  /** The exception for the body to throw. */
  public static UnavailableException failure(String message) {
    return new UnavailableException(message, new StaleSnapshotException());
  }

  public static boolean isReasonOf(@Nullable Throwable thrown) {
    return thrown instanceof UnavailableException
        && thrown.getCause() instanceof StaleSnapshotException;
  }
}
