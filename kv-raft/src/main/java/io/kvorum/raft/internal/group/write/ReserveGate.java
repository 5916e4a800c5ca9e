// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.write;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KvException;
import io.kvorum.api.Mutation;
import io.kvorum.api.Update;
import io.kvorum.api.internal.lock.LeaseStep;
import io.kvorum.fsm.wire.CommandPart;
import io.kvorum.fsm.wire.Commands;
import io.kvorum.fsm.wire.Request;
import io.kvorum.fsm.wire.TransactionRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.function.ToLongFunction;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/**
 * Decides which commands of a group pass while less than the reserve is left: those that store no
 * value. Deletes are the way out of a full disk. Thread-safe.
 *
 * @param storedBytes about how much of this disk some keys take. A delete copies their values,
 *     which stay readable for the retention.
 */
public record ReserveGate(DiskReserve reserve, ToLongFunction<KeyRange> storedBytes) {

  /** The copy passes through the write-ahead log and a compaction. */
  private static final int COPIES = 2;

  /**
   * Asks for room for a command, which is decoded only while the disk is low.
   *
   * @throws io.kvorum.api.DiskFullException if there is no room
   */
  void check(WriteKind kind, ByteString content) {
    if (kind.isUrgent()) {
      return;
    }
    reserve.poll();
    if (!reserve.isLow()) {
      return;
    }
    ByteString command =
        kind == WriteKind.NUMBERED ? CommandPart.once(content, 1, 1, 0).command() : content;
    List<KeyRange> deleted = new ArrayList<>();
    long bytes;
    try {
      boolean passes =
          Commands.decode(command).requests().stream()
              .allMatch(one -> storesNoValue(one.unnumbered(), deleted));
      bytes = passes ? deleted.stream().mapToLong(storedBytes).sum() : -1;
    } catch (KvException | IllegalArgumentException | IllegalStateException e) {
      bytes = -1; // no command, or the store has stopped: refused like any other write
    }
    if (bytes < 0) {
      reserve.check();
    } else {
      reserve.checkSpare(COPIES * bytes);
    }
  }

  /* Adds the keys that the request deletes. */
  private static boolean storesNoValue(Request request, List<KeyRange> deleted) {
    return switch (request) {
      case Request.Lease lease -> lease.batch().steps().stream().noneMatch(LeaseStep::adds);
      case Request.DeletePrefix delete -> deleted.add(KeyRange.prefix(delete.prefix()));
      case Request.Write write ->
          areDeletes(write.mutations(), deleted) && areConditionalDeletes(write.updates(), deleted);
      case Request.OnePhase one -> onlyDeletes(one.transaction(), deleted);
      case Request.Prepare prepare -> onlyDeletes(prepare.transaction(), deleted);
      case Request.Decide _, Request.AbortUpload _, Request.Fence _ -> true;
      case Request.OpenSession _, Request.KeepAlive _, Request.CloseSession _ -> true;
      default -> Urgency.isUrgent(request);
    };
  }

  private static boolean onlyDeletes(TransactionRequest transaction, List<KeyRange> deleted) {
    return transaction.copies().isEmpty()
        && transaction.updates().isEmpty()
        && areDeletes(transaction.mutations(), deleted);
  }

  private static boolean areDeletes(List<Mutation> mutations, List<KeyRange> deleted) {
    mutations.forEach(mutation -> deleted.add(KeyRange.only(mutation.key())));
    return mutations.stream().allMatch(Mutation.Delete.class::isInstance);
  }

  private static boolean areConditionalDeletes(List<Update> updates, List<KeyRange> deleted) {
    updates.forEach(update -> deleted.add(KeyRange.only(update.key())));
    return updates.stream().allMatch(update -> update.kind() == Update.Kind.COMPARE_AND_DELETE);
  }
}
