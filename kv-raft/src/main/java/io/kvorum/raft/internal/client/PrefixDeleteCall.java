// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client;

import io.kvorum.api.Commit;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KvException;
import io.kvorum.api.Mutation;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.OutcomeUnknownException;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.internal.range.CallCursor;
import io.kvorum.raft.internal.client.Routing.Piece;
import io.kvorum.raft.internal.client.Routing.Target;
import io.kvorum.raft.internal.client.group.GroupWrites;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.store.ArgumentChecks;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * One delete of a prefix. It is one commit if one group holds all such keys. If not, the keys are
 * deleted in many commits, because a group can only report the deletion of a whole prefix. The
 * result is the highest commit.
 */
final class PrefixDeleteCall {
  private static final byte[] FIRST_KEY = {0};

  private final KvClient client;
  private final Router router;
  private final byte[] prefix;
  private final Deadline deadline;
  private final PrefixAudit audit;

  PrefixDeleteCall(KvClient client, Router router, byte[] given, Deadline deadline) {
    ArgumentChecks.prefix(given, null);
    this.client = client;
    this.router = router;
    this.prefix = given.clone();
    this.deadline = deadline;
    this.audit = new PrefixAudit(router.group(), prefix, deadline);
  }

  Commit run() {
    Commit commit;
    try {
      commit =
          router.call(
              deadline,
              routing -> {
                GroupWrites.Submitted whole = deleteWhole(routing);
                return whole == null ? deleteEach() : whole.await();
              });
    } catch (OutcomeUnknownException e) {
      audit.await(null, e);
      throw e;
    }
    audit.await(commit, null);
    return commit;
  }

  CompletableFuture<Commit> start(Executor background) {
    return router
        .callAsync(
            deadline,
            routing -> {
              GroupWrites.Submitted whole = deleteWhole(routing);
              return whole == null
                  ? CompletableFuture.supplyAsync(this::deleteEach, background)
                  : whole.commit();
            })
        .exceptionallyCompose(audit::afterFailure)
        .thenCompose(audit::after)
        .copy(); // a caller that cancels does not stop the delete, so not its report either
  }

  /* Null if several groups hold such keys. */
  private GroupWrites.@Nullable Submitted deleteWhole(Routing routing) {
    List<Piece> pieces = routing.pieces(KeyRange.prefix(prefix), ReadOptions.linearizable());
    if (pieces.size() != 1) {
      return null;
    }
    Target target = pieces.get(0).target();
    return target.submit(until -> target.writes().deletePrefix(prefix, until), false, deadline);
  }

  /* Always deletes the first key, so that there is a commit to return. */
  private Commit deleteEach() {
    byte[] first = prefix.length == 0 ? FIRST_KEY : prefix;
    try (MvccCursor cursor =
        CallCursor.of(
            client
                .within(deadline)
                .openCursor(KeyRange.prefix(prefix), ReadOptions.linearizable()))) {
      audit.deletesStateOf(cursor.readTimestamp());
      return deleteRest(cursor, deleteFirst(first));
    }
  }

  private Commit deleteFirst(byte[] key) {
    try {
      return client.commit(List.of(new Mutation.Delete(key)), deadline);
    } catch (OutcomeUnknownException e) {
      throw unfinished(e);
    }
  }

  private Commit deleteRest(MvccCursor cursor, Commit first) {
    Commit highest = first;
    try {
      Batch deletes = new Batch();
      GroupWrites group = null;
      while (cursor.next()) {
        GroupWrites next =
            router.call(deadline, routing -> routing.targetOf(cursor.key()).writes());
        if (!deletes.isEmpty() && (next != group || deletes.isFull())) {
          highest = later(highest, client.commit(deletes.take(), deadline));
        }
        group = next;
        deletes.add(new Mutation.Delete(cursor.key()));
      }
      return deletes.isEmpty() ? highest : later(highest, client.commit(deletes.take(), deadline));
    } catch (KvException e) {
      throw unfinished(e);
    }
  }

  /* Without the request id of the step, whose outcome would be taken for that of the delete. */
  private static OutcomeUnknownException unfinished(KvException ofStep) {
    return new OutcomeUnknownException(
        "only some of the keys with the prefix may have been deleted; repeat the delete"
            + (ofStep instanceof OutcomeUnknownException ? "" : ": " + ofStep.getMessage()),
        ofStep);
  }

  private static Commit later(Commit one, Commit other) {
    return one.timestamp() >= other.timestamp() ? one : other;
  }
}
