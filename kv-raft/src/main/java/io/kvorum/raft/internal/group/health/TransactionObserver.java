// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.health;

import io.kvorum.raft.observe.TimeObserver;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** An observer that also sees the start of each transaction, as a tracer must. */
public interface TransactionObserver extends TimeObserver {

  /**
   * Called in the caller's thread, once for all runs of the body.
   *
   * @param isBlocking whether the body and the end of the call run in this thread, too
   * @return receives the call's exception at its end, or null after a success
   */
  Consumer<@Nullable Throwable> transactionStarted(boolean isBlocking);
}
