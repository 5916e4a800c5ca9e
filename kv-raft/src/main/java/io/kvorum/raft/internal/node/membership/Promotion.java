// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.membership;

import io.kvorum.api.GroupMember;
import io.kvorum.raft.internal.group.health.CaughtUp;
import io.kvorum.raft.internal.group.raft.MemberView;
import io.kvorum.raft.internal.group.raft.Newcomer;
import io.kvorum.raft.internal.group.raft.RaftGroup;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.net.rpc.PeerLinks;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Keeps a learner from becoming a voter until it holds the bytes of large values. Raft itself waits
 * for the log alone.
 *
 * <p>The leader asks in rounds, each for the entries that were committed at its beginning. After a
 * short round the learner has caught up.
 *
 * @param link to the learner, at its address
 * @param change of the members; the questions end with it
 */
record Promotion(
    Newcomer learner,
    PeerLinks link,
    RaftGroup server,
    MemberView memberView,
    Scheduler scheduler,
    CompletableFuture<?> change) {

  private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(200);
  private static final long ANSWER_MILLIS = 5_000;

  /** Begins a round. */
  void begin() {
    ask(server.commitIndex(), scheduler.deadline(CaughtUp.MAX_DELAY));
  }

  private void ask(long index, Deadline shortRound) {
    GroupMember seen = memberView.seen().get(learner.id());
    if (change.isDone()) {
      return;
    } else if (seen == null
        || seen.entriesBehind().orElse(Long.MAX_VALUE) > server.lastIndex() - index) {
      scheduler.later(PAUSE_NANOS, () -> ask(index, shortRound)); // the log comes first
      return;
    }
    CompletableFuture<Void> _ =
        link.call(learner.address(), new PeerRequest.HoldsBlobs(index, 0), scheduler, ANSWER_MILLIS)
            .thenAccept(response -> {
              if (!response.isAnswered()) {
                response.refusal().ifPresent(no -> memberView.explain(learner.id(), no.why()));
                scheduler.later(PAUSE_NANOS, () -> ask(index, shortRound));
              } else if (shortRound.hasPassed()) {
                begin();
              } else if (!change.isDone()) {
                memberView.release(learner.id());
              }
            });
  }
}
