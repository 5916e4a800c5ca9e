// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal;

import io.kvorum.api.Commit;
import org.jspecify.annotations.Nullable;

/**
 * The listeners that one run of a transaction's body has added. If {@code transact} ends with an
 * unknown outcome, it has called none of them, and a caller that learns of the commit can do so.
 */
public interface CommitListeners {

  int listenerCount();

  /** Calls all listeners; returns the first throwable, with the others suppressed, or null. */
  @Nullable Throwable committed(Commit commit);
}
