// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster.services;

import io.kvorum.api.KvException;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.UpgradeIncompleteException;
import io.kvorum.fsm.wire.Reply;
import io.kvorum.fsm.wire.Request;
import io.kvorum.raft.internal.client.group.WriteResults;
import io.kvorum.raft.internal.cluster.ErasureState;
import io.kvorum.raft.internal.group.AuditEvent;
import io.kvorum.raft.internal.group.Origin;
import io.kvorum.raft.internal.net.protocol.NodeProto.ResultProto;
import io.kvorum.raft.internal.node.replica.Replica;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.raft.internal.runtime.Waiting;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * The call that erases now. It only puts a wish into the first group's log, which all groups
 * follow. So the erasure needs neither its caller nor this node afterwards. Thread-safe.
 */
public record ClusterErasure(NodeServices services) {
  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

  /** A snapshot that closes so soon refuses no call. */
  private static final Duration SNAPSHOT_PATIENCE = Duration.ofSeconds(3);

  /** See {@link io.kvorum.raft.KvCluster#erase}. */
  public Instant erase(Duration timeout, Origin origin) {
    Deadline deadline = first().context().scheduler().deadline(timeout);
    long wishTs = wish(deadline, origin);
    while (true) {
      ErasureState state = ErasureState.of(services.poll(), wishTs);
      if (state.isFulfilled()) {
        return state.erasedBefore();
      } else if (deadline.hasPassed()) {
        throw ErasureState.goesOn(state.waitsFor());
      }
      first().context().scheduler().pause(POLL_NANOS, "while erasing; the erasure goes on");
    }
  }

  /** Answers the call of {@code kv erase}. */
  ResultProto.Builder answer(long wishTs, Origin origin) {
    if (wishTs == 0) {
      Deadline deadline =
          first().context().scheduler().deadline(first().context().settings().requestTimeout());
      return ResultProto.newBuilder().setTimestamp(wish(deadline, origin));
    }
    ErasureState state = ErasureState.of(services.poll(), wishTs);
    return ResultProto.newBuilder()
        .setTimestamp(state.erasedTs())
        .setMore(!state.isFulfilled())
        .setText(state.waitsFor());
  }

  private long wish(Deadline deadline, Origin origin) {
    refuseForSnapshot(deadline);
    awaitLevel(deadline);
    Reply reply =
        Waiting.until(
            deadline,
            first().urgently(new Request.Erase(Request.Erase.Stage.WISH, 0), deadline),
            UnavailableException::new);
    long wishTs = WriteResults.commit(reply.position(), reply.outcomes().getFirst()).timestamp();
    first().context().audit().log(AuditEvent.of("erase", origin).with("timestamp", wishTs));
    return wishTs;
  }

  /* A group that has just begun is about to raise its level. */
  private void awaitLevel(Deadline deadline) {
    while (true) {
      KvException obstacle = first().level().obstacleTo(Request.ERASURE_LEVEL).orElse(null);
      if (obstacle == null) {
        return;
      } else if (obstacle instanceof UpgradeIncompleteException || deadline.hasPassed()) {
        throw obstacle;
      }
      first().context().scheduler().pause(POLL_NANOS, "before an erasure");
    }
  }

  private void refuseForSnapshot(Deadline deadline) {
    Scheduler scheduler = first().context().scheduler();
    Deadline end = deadline.atMost(SNAPSHOT_PATIENCE.toMillis());
    for (long began = scheduler.nanos(); ; scheduler.pause(POLL_NANOS, "before an erasure")) {
      long millis = TimeUnit.NANOSECONDS.toMillis(scheduler.nanos() - began);
      Optional<String> holder = ErasureState.snapshotHolder(services.poll(), millis);
      if (holder.isEmpty()) {
        return;
      } else if (end.hasPassed()) {
        throw new UnavailableException(
            "nothing was erased, because an older snapshot is open on "
                + holder.get()
                + "; close it, and try again",
            null);
      }
    }
  }

  private Replica first() {
    return services.replicas().first();
  }
}
