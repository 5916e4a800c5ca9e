// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.replica;

import io.kvorum.api.LogPosition;
import io.kvorum.api.UnavailableException;
import io.kvorum.fsm.wire.Commands;
import io.kvorum.fsm.wire.Request;
import io.kvorum.raft.internal.group.member.EligibilityCheck;
import io.kvorum.raft.internal.group.read.AppliedWaiters;
import io.kvorum.raft.internal.group.write.WriteKind;
import io.kvorum.raft.internal.group.write.WritePipeline;
import io.kvorum.raft.internal.node.membership.Membership;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Waiting;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.ObjLongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Has an entry committed that changes nothing, and waits until this replica has applied it. The
 * replica votes from then on, also while it still fetches blobs of large values: the others may
 * need its vote to have a leader. A replica that joins a group has itself added first: it could not
 * follow a leader otherwise.
 *
 * @param joinAddress where the others reach a replica that joins; null for a replica that is a
 *     member already
 */
record NoOpBarrier(
    WritePipeline pipeline,
    AppliedWaiters waiters,
    Membership membership,
    @Nullable String joinAddress)
    implements EligibilityCheck.Barrier {

  private static final Duration COMMIT_TIMEOUT = Duration.ofSeconds(10);
  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  @Override
  public LogPosition pass(BooleanSupplier goOn, ObjLongConsumer<String> committedBefore) {
    Deadline deadline = pipeline.scheduler().deadline(COMMIT_TIMEOUT);

    if (joinAddress != null) {
      membership.joinRequest().join(joinAddress, deadline, committedBefore);
    } else {
      membership.joinRequest().prepare(committedBefore); // an operator may be about to add it
    }
    LogPosition entry =
        Waiting.until(
                deadline,
                pipeline.submit(WriteKind.URGENT, Commands.of(new Request.Clock(0)), deadline),
                UnavailableException::new)
            .position();
    // A copy of the whole store may come first: it takes as long as it takes.
    CompletableFuture<LogPosition> applied = waiters.await(entry.index()); // it is hurried for that
    while (!applied.isDone()) {
      if (!goOn.getAsBoolean()) {
        throw new UnavailableException("the replica is closing", null);
      }
      pipeline.scheduler().park(POLL_NANOS);
    }
    LogPosition _ = Waiting.until(deadline, applied, UnavailableException::new);

    return entry;
  }

  @Override
  public boolean isMemberAt(LogPosition entry) {
    return joinAddress != null || membership.namesSelfSince(entry.index());
  }
}
