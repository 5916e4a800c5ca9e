// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.submit;

import io.kvorum.fsm.wire.Commands;
import io.kvorum.fsm.wire.Request;
import java.util.function.Predicate;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/**
 * Tells which commands nothing may hold up: short ones that let time pass, or end a transaction of
 * several groups. Others wait for them, and they do no harm twice.
 */
final class Urgency {

  private static final int LONGEST_BYTES = 256;

  private Urgency() {}

  /**
   * Whether a command is urgent.
   *
   * @param allowed of those requests that are
   */
  static boolean is(ByteString command, Predicate<Request> allowed) {
    if (command.size() > LONGEST_BYTES) {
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
        || request instanceof Request.Commit
        || request instanceof Request.Abort
        || request instanceof Request.Settled;
  }
}
