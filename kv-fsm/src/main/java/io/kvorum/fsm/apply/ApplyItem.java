// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.apply;

import io.kvorum.api.LogPosition;
import io.kvorum.fsm.wire.Command;
import io.kvorum.fsm.wire.Commands;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * One committed log entry on its way into the store.
 *
 * @param position of the entry
 * @param logData the encoded command; null for an entry without a command, of which only the
 *     position is written
 * @param decoded the command, when this replica has decoded it already
 * @param future completes with the encoded reply
 */
public record ApplyItem(
    LogPosition position,
    @Nullable ByteString logData,
    @Nullable Command decoded,
    CompletableFuture<Message> future) {

  /* The memory cost of an entry besides its log data, roughly. */
  private static final long OVERHEAD_BYTES = 128;

  public static ApplyItem ofCommand(
      LogPosition position, ByteString logData, @Nullable Command decoded) {
    return new ApplyItem(position, logData, decoded, new CompletableFuture<>());
  }

  public static ApplyItem ofPosition(LogPosition position) {
    return new ApplyItem(position, null, null, new CompletableFuture<>());
  }

  /** The command; null for an entry without a command. */
  @Nullable Command command() {
    if (logData == null || decoded != null) {
      return decoded;
    }
    return Commands.decode(logData);
  }

  /** The bytes that the entry counts against the limits of the queue and of an apply batch. */
  long bytes() {
    return OVERHEAD_BYTES + (logData == null ? 0 : logData.size());
  }
}
