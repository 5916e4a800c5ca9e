// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.write;

import io.kvorum.fsm.wire.Commands;
import io.kvorum.fsm.wire.Request;
import java.util.function.Predicate;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/**
 * Recognises the commands that nothing may hold up: short commands that let time pass, raise the
 * feature level, or end a transaction of several groups. Other callers wait for these commands, and
 * they are idempotent.
 */
final class Urgency {

  private static final int MAX_BYTES = 256;

  private Urgency() {}

  /**
   * Whether a command is urgent.
   *
   * @param allowed further restricts the urgent requests
   */
  static boolean is(ByteString command, Predicate<Request> allowed) {
    if (command.size() > MAX_BYTES) {
      return false;
    }
    try {
      return Commands.decode(command).requests().stream()
          .allMatch(request -> isUrgent(request) && allowed.test(request));
    } catch (RuntimeException e) {
      return false; // it is refused when it is proposed
    }
  }

  static boolean isUrgent(Request request) {
    return request instanceof Request.Clock
        || request instanceof Request.BeginHistory
        || request instanceof Request.RaiseLevel
        || request instanceof Request.Erase
        || request instanceof Request.Commit
        || request instanceof Request.Abort
        || request instanceof Request.Settled;
  }
}
