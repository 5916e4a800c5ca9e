// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.write;

import io.kvorum.fsm.wire.Commands;
import io.kvorum.fsm.wire.Request;
import java.util.List;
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
    List<Request> requests = command.size() > MAX_BYTES ? List.of() : Commands.requestsOf(command);
    return !requests.isEmpty()
        && requests.stream().allMatch(one -> isUrgent(one) && allowed.test(one));
  }

  static boolean isUrgent(Request request) {
    return switch (request) {
      case Request.Clock _, Request.BeginHistory _, Request.RaiseLevel _, Request.Erase _ -> true;
      case Request.Commit _, Request.Abort _, Request.Settled _ -> true;
      default -> false;
    };
  }
}
