// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.wire;

import org.jspecify.annotations.Nullable;

/**
 * A request on its way, or the answer to one.
 *
 * @param connection that carries both
 * @param body a message of Ratis, or a request or answer of Kvorum's own service
 * @param request what an answer belongs to; null for a request
 */
public record Message(Connection connection, Object body, @Nullable Object request) {

  /** The connections that one replica makes to another. */
  public enum Lane {
    /** Entries and votes. */
    RAFT,
    HEARTBEATS,
    CHECKPOINT,
    /** Kvorum's own service. */
    CALLS
  }

  /** One connection, with the replica that has made it. */
  public record Connection(String caller, String callee, Lane lane) {
    public boolean joins(String replica) {
      return caller.equals(replica) || callee.equals(replica);
    }
  }

  public boolean isAnswer() {
    return request != null;
  }

  public String from() {
    return isAnswer() ? connection.callee() : connection.caller();
  }

  public String to() {
    return isAnswer() ? connection.caller() : connection.callee();
  }
}
