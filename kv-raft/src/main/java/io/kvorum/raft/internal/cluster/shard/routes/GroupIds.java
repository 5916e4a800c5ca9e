// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster.shard.routes;

import io.kvorum.api.KvException;
import io.kvorum.api.OutcomeUnknownException;
import io.kvorum.api.RequestId;
import io.kvorum.raft.internal.client.group.GroupWrites;
import io.kvorum.raft.internal.runtime.CompletionCause;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * The ids of writes over all groups. Each group numbers its sessions by itself, so the id names the
 * group as well: its ordinal + 1 stands in the highest bits of the sequence, which no session of a
 * group ever reaches.
 */
public final class GroupIds {

  private static final int SEQUENCE_BITS = 48;
  private static final long SEQUENCE = (1L << SEQUENCE_BITS) - 1;

  private GroupIds() {}

  public static RequestId ofAll(RequestId inGroup, Shard shard) {
    return new RequestId(
        inGroup.session(), inGroup.sequence() | (shard.ordinal() + 1L) << SEQUENCE_BITS);
  }

  /** The given exception, with the write's store-wide id. */
  public static OutcomeUnknownException ofAll(OutcomeUnknownException inGroup, Shard shard) {
    Optional<RequestId> id = inGroup.requestId();
    return id.isEmpty()
        ? inGroup
        : new OutcomeUnknownException(
            "the outcome of the write in group " + shard.name() + " is not known",
            ofAll(id.get(), shard),
            inGroup);
  }

  /** The given write, with its store-wide id. */
  public static GroupWrites.Submitted ofAll(GroupWrites.Submitted inGroup, Shard shard) {
    return new GroupWrites.Submitted(
        inGroup.deadline(),
        (why, cause) -> {
          KvException end = inGroup.giveUp().because(why, cause);
          return end instanceof OutcomeUnknownException unknown ? ofAll(unknown, shard) : end;
        },
        inGroup
            .commit()
            .exceptionallyCompose(error ->
                CompletableFuture.failedFuture(
                    CompletionCause.of(error) instanceof OutcomeUnknownException unknown
                        ? ofAll(unknown, shard)
                        : error)));
  }

  /** The ordinal of the group; -1 if the id does not belong to a write over all groups. */
  public static int ordinal(RequestId ofAll) {
    return (int) (ofAll.sequence() >>> SEQUENCE_BITS) - 1;
  }

  public static RequestId inGroup(RequestId ofAll) {
    return new RequestId(ofAll.session(), ofAll.sequence() & SEQUENCE);
  }
}
