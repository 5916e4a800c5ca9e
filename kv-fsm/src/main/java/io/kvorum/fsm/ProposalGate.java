// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm;

import org.apache.ratis.protocol.Message;

/**
 * A command whose sender must know whether it went into the log. {@link KvStateMachine} tells the
 * gate at the last moment before the command can be in the log, on the leader only: under the lock
 * of the log, right before the entry is appended.
 *
 * @hidden
 */
public interface ProposalGate extends Message {

  /**
   * The command is being appended: from now on it may commit. Called at most once; must not block.
   * A command that was dropped without this call is certainly in no log.
   */
  void pass();

  /** The clock hint that the command must keep, however old; 0: the leader's clock is stamped. */
  default long clockHint() {
    return 0;
  }

  /**
   * The command is committed, and waits to be applied. Must not block.
   *
   * @param loggedNanos when it was on the leader's own disk, as {@link System#nanoTime}; now if a
   *     majority without the leader was faster
   */
  default void committed(long loggedNanos) {}
}
