// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client;

import io.kvorum.api.Commit;
import io.kvorum.api.KeyValue;
import io.kvorum.api.KvException;
import io.kvorum.api.Mutation;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.Update;
import io.kvorum.api.UpdateResult;
import io.kvorum.api.internal.call.Preconditions;
import io.kvorum.fsm.interpret.InterpreterLimits;
import io.kvorum.fsm.wire.Outcome;
import io.kvorum.fsm.wire.Reply;
import io.kvorum.fsm.wire.Request;
import io.kvorum.raft.internal.client.group.GroupReads;
import io.kvorum.raft.internal.client.group.GroupWrites;
import io.kvorum.raft.internal.client.group.WriteResults;
import io.kvorum.raft.internal.group.write.PendingWrite;
import io.kvorum.raft.internal.runtime.Deadline;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * One write with updates that goes into the log of one group. It may be submitted again after a
 * refusal. Its {@link GroupWrites.Submitted} completes when the log has decided, whether or not the
 * conditions held; {@link #result} then says whether they held.
 */
final class UpdateCall {

  /** Longer expected values are compared in a transaction, which keeps them out of the log. */
  private static final int EXPECTED_BYTES = 64 * 1024;

  private final List<Mutation> mutations;
  private final List<Update> updates;
  private volatile Outcome.@Nullable Unmet unmet;
  private volatile Outcome.@Nullable Updated updated;

  UpdateCall(List<Mutation> mutations, List<Update> updates) {
    Preconditions.notNull(mutations, "mutations");
    Preconditions.notNull(updates, "updates");
    updates.forEach(update -> Preconditions.notNull(update, "update"));
    this.mutations = mutations;
    this.updates = List.copyOf(updates);
  }

  List<Mutation> mutations() {
    return mutations;
  }

  /** The keys whose expiry the write renews. */
  List<byte[]> renewedKeys() {
    return updates.stream()
        .filter(update -> update.kind() == Update.Kind.EXPIRE)
        .map(Update::key)
        .toList();
  }

  /**
   * Whether the log may renew these values. A new expiry rewrites the whole value, and only a
   * transaction counts those bytes against the limits.
   */
  static boolean areShort(List<KeyValue> values) {
    return values.stream().mapToLong(KeyValue::valueLength).sum() <= EXPECTED_BYTES;
  }

  /** The one group whose log can apply the whole write; null if it must be a transaction. */
  Routing.@Nullable Target target(Routing routing) {
    List<Mutation> keys = new ArrayList<>(mutations);
    updates.forEach(update -> keys.add(new Mutation.Delete(update.key())));
    Routing.Target target = routing.soleTarget(keys);
    return target != null && suitsLog() ? target : null;
  }

  List<Update> updates() {
    return updates;
  }

  /** Whether a log can apply the write. If not, the write must be a transaction. */
  private boolean suitsLog() {
    return !updates.isEmpty()
        && updates.size() <= InterpreterLimits.WRITE_UPDATES
        && updates.stream().mapToLong(update -> update.expected().length).sum() <= EXPECTED_BYTES;
  }

  GroupWrites.Submitted submit(GroupWrites writes, Deadline deadline) {
    writes.check(mutations);
    updates.forEach(update -> writes.checks().value(update.value()));
    PendingWrite write = writes.carryOut(new Request.Write(mutations, updates), deadline);
    return new GroupWrites.Submitted(
        deadline, write::giveUp, write.reply().thenApply(this::decided));
  }

  private Commit decided(Reply reply) {
    Outcome outcome = reply.outcomes().get(0);
    unmet = outcome instanceof Outcome.Unmet latest ? latest : null; // not that of an earlier try
    if (outcome instanceof Outcome.Unmet refusal) {
      return new Commit(refusal.ts(), reply.position());
    }
    updated = outcome instanceof Outcome.Updated done ? done : null;
    return WriteResults.commit(reply.position(), outcome);
  }

  /**
   * The result for the caller.
   *
   * @param decided the result of the submitted write
   * @param group reads a value that is too long for an outcome
   */
  UpdateResult result(Commit decided, GroupReads group, Deadline deadline) {
    Outcome.Unmet refusal = unmet;
    if (refusal == null) {
      Outcome.Updated done = Objects.requireNonNull(updated);
      if (done.numbers().isEmpty() && updates.stream().anyMatch(UpdateCall::hasNumber)) {
        throw new KvException("the updates were applied, but an erasure has removed their results");
      }
      return UpdateResult.applied(done.hasWritten() ? decided : null, done.numbers());
    }
    return UpdateResult.unmet(
        refusal.index(),
        refusal.isLeftOut()
            ? group.get(keyOf(refusal), ReadOptions.at(refusal.ts()), deadline)
            : refusal.found());
  }

  /** The asynchronous form of {@link #result}. */
  CompletableFuture<UpdateResult> resultAsync(Commit decided, GroupReads group, Deadline deadline) {
    Outcome.Unmet refusal = unmet;
    return refusal == null || !refusal.isLeftOut()
        ? CompletableFuture.completedFuture(result(decided, group, deadline))
        : group
            .getAsync(keyOf(refusal), ReadOptions.at(refusal.ts()), deadline)
            .thenApply(found -> UpdateResult.unmet(refusal.index(), found));
  }

  private static boolean hasNumber(Update update) {
    return EnumSet.of(Update.Kind.ADD, Update.Kind.MIN, Update.Kind.MAX).contains(update.kind());
  }

  private byte[] keyOf(Outcome.Unmet refusal) {
    return updates.get(refusal.index()).key();
  }
}
