// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client;

import io.kvorum.api.Commit;
import io.kvorum.api.OutcomeUnknownException;
import io.kvorum.api.UnavailableException;
import io.kvorum.raft.internal.client.group.GroupClient;
import io.kvorum.raft.internal.group.AuditEvent;
import io.kvorum.raft.internal.group.Origin;
import io.kvorum.raft.internal.runtime.CompletionCause;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Waiting;
import java.time.Instant;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Reports one prefix delete to the audit log. Create it in the caller's thread. */
final class PrefixAudit {

  private final GroupClient group;
  private final Deadline deadline;
  private final AuditEvent event;
  private final long startedMillis;
  private volatile long before; // 0: the delete is one commit

  PrefixAudit(GroupClient group, byte[] prefix, Deadline deadline) {
    this.group = group;
    this.deadline = deadline;
    this.event = AuditEvent.of("delete-prefix", Origin.here()).with("prefix", prefix);
    this.startedMillis = deadline.ticker().epochMillis();
  }

  /** The delete takes many commits, and removes the keys that exist at this timestamp. */
  void deletesStateOf(long ts) {
    before = ts;
  }

  /** Reports the commit, and then completes with it. */
  CompletableFuture<Commit> after(Commit commit) {
    return report(commit, null).thenApply(reported -> commit);
  }

  /** Reports the error if keys may be gone, and then fails with it. */
  CompletableFuture<Commit> afterFailure(Throwable error) {
    return report(null, error).thenCompose(reported -> CompletableFuture.failedFuture(error));
  }

  /** Reports the end of the call, and waits for that while the call has time. */
  void await(@Nullable Commit commit, @Nullable Throwable error) {
    try {
      Object _ = Waiting.until(deadline, report(commit, error), UnavailableException::new);
    } catch (UnavailableException late) {
      // The report goes on. The caller must get the outcome of the delete.
    }
  }

  private CompletableFuture<Boolean> report(@Nullable Commit commit, @Nullable Throwable error) {
    AuditEvent ended;
    if (commit != null) {
      ended = before == 0 ? event.between(commit.timestamp() - 1, commit.timestamp()) : event;
    } else if (error != null && CompletionCause.of(error) instanceof OutcomeUnknownException) {
      ended = event.with("outcome", "unknown").with("started", Instant.ofEpochMilli(startedMillis));
    } else {
      return CompletableFuture.completedFuture(false); // refused: nothing has changed
    }
    if (before != 0) {
      // No "until": an undo would revert what others have written between the commits.
      ended = ended.with("timestamp", before);
    }
    return deadline
        .ticker()
        .completeOnTimeout(
            group.audit(ended).thenApply(logged -> true),
            false,
            Math.max(1, deadline.remainingMillis()),
            TimeUnit.MILLISECONDS);
  }
}
