// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.group;

import io.kvorum.api.Commit;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KvException;
import io.kvorum.api.Mutation;
import io.kvorum.api.OutcomeUnknownException;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.internal.call.Preconditions;
import io.kvorum.api.internal.lock.LeaseBatch;
import io.kvorum.api.internal.lock.LeaseReply;
import io.kvorum.fsm.interpret.LogTime;
import io.kvorum.fsm.wire.Commands;
import io.kvorum.fsm.wire.Outcome;
import io.kvorum.fsm.wire.Reply;
import io.kvorum.fsm.wire.Request;
import io.kvorum.raft.internal.group.blob.BlobReplicator;
import io.kvorum.raft.internal.group.raft.KnownLevel;
import io.kvorum.raft.internal.group.turns.Arbiter;
import io.kvorum.raft.internal.group.write.MoveThrottle;
import io.kvorum.raft.internal.group.write.PendingWrite;
import io.kvorum.raft.internal.group.write.WriteKind;
import io.kvorum.raft.internal.group.write.WritePipeline;
import io.kvorum.raft.internal.runtime.CompletionCause;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Lifecycle;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.raft.internal.runtime.Waiting;
import io.kvorum.store.ArgumentChecks;
import java.io.InputStream;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/** Submits writes to the log, and reports their outcomes. */
public final class GroupWrites {

  /** A body that begins on an older snapshot may count an expiry from a time long ago. */
  private static final long OLD_SNAPSHOT_MILLIS = 1_000;

  private final WritePipeline pipeline;
  private final KnownLevel level;
  private final LongSupplier now;
  private final WriteLimits limits;
  private final Lifecycle lifecycle;
  private final AtomicLong lastOwnCommitTs = new AtomicLong();
  private final BlobReplicator blobs;

  /**
   * @param now the approximate timestamp of a commit made now
   * @param blobs stores the bytes of large values on the voters
   */
  public GroupWrites(
      WritePipeline pipeline,
      KnownLevel level,
      LongSupplier now,
      WriteLimits limits,
      Lifecycle lifecycle,
      BlobReplicator blobs) {
    this.pipeline = pipeline;
    this.level = level;
    this.now = now;
    this.limits = limits;
    this.lifecycle = lifecycle;
    this.blobs = blobs;
  }

  /** A write on its way. Its future completes on a thread that must not be held up. */
  public record Submitted(
      Deadline deadline, PendingWrite.GiveUp giveUp, CompletableFuture<Commit> commit) {

    /** Waits for the write in the calling thread. */
    public Commit await() {
      return Waiting.until(deadline, commit, giveUp::because);
    }

    /**
     * For a call that goes on after the write that decides it. A caller that gives up need not wait
     * for the rest, because it can ask for the outcome.
     *
     * @param inDoubt as that write was submitted with; completes when the call ends
     */
    public Submitted keepingOutcome(CompletableFuture<Boolean> inDoubt) {
      CompletableFuture<Commit> whole =
          commit.whenComplete((done, error) ->
              inDoubt.complete(
                  error != null && CompletionCause.of(error) instanceof OutcomeUnknownException));
      return new Submitted(
          deadline,
          (why, cause) -> {
            KvException end = giveUp.because(why, cause);
            if (end instanceof OutcomeUnknownException && inDoubt.complete(true)) {
              whole.completeExceptionally(end);
            }
            return end;
          },
          whole);
    }
  }

  /** Copies of mutations: the arrays are the caller's again when an asynchronous call returns. */
  public static List<Mutation> copies(List<Mutation> mutations) {
    Preconditions.notNull(mutations, "mutations");
    return mutations.stream().map(GroupWrites::copy).toList();
  }

  private static Mutation copy(Mutation mutation) {
    Preconditions.notNull(mutation, "mutation");
    Preconditions.notNull(mutation.key(), "key");
    if (mutation instanceof Mutation.Put put) {
      Preconditions.notNull(put.value(), "value");
    }
    byte[] key = mutation.key().clone();
    return mutation instanceof Mutation.Put put
        ? new Mutation.Put(key, put.value().clone(), put.expireAt(), put.timeToLiveMillis())
        : new Mutation.Delete(key);
  }

  public void check(List<Mutation> mutations) {
    checks().apply(mutations, List.of(), 0, 0);
    Expiry.check(mutations, now.getAsLong());
  }

  public Submitted deletePrefix(byte[] prefix, Deadline deadline) {
    ArgumentChecks.prefix(prefix, null);
    return submit(new Request.DeletePrefix(prefix, null), deadline);
  }

  /**
   * Writes a value from a stream, in the calling thread.
   *
   * @param put the key and its expiry
   * @param unchangedSince as in {@code KvClient.putStreamIfUnchanged}; null: no condition
   * @param buffered gets the value if it is shorter than a blob
   */
  public Commit stream(
      Mutation.Put put,
      InputStream value,
      @Nullable LongSupplier unchangedSince,
      Consumer<byte[]> buffered,
      Duration timeout) {
    ArgumentChecks.writeKey(put.key());
    Preconditions.notNull(value, "value");
    ArgumentChecks.timestamp(put.expireAt(), "expireAt");
    Expiry.check(put.expireAt(), now.getAsLong());
    return stream(new StreamedPut(put, 0, unchangedSince, buffered), value, timeout);
  }

  /**
   * Writes a value that a move between groups brings, in the calling thread.
   *
   * @param put the key and its expiry
   * @param move as in {@link Request.Received}
   */
  public Commit receive(Mutation.Put put, InputStream value, long move, Duration timeout) {
    return stream(new StreamedPut(put, move, null, whole -> {}), value, timeout);
  }

  /** Replaces the chunks of an upload with references to blobs, in the calling thread. */
  Commit replace(long upload, InputStream value, Duration timeout) {
    checkServing();
    return new BlobWrite(this, blobs, timeout, new Relocation.Place(upload), value).run();
  }

  private Commit stream(StreamedPut put, InputStream value, Duration timeout) {
    checkServing();
    return new BlobWrite(this, blobs, timeout, put, value).run();
  }

  /**
   * Checks the expiries that a transaction is about to write.
   *
   * @return null if they can be written; otherwise an outcome that makes the body run again
   * @throws InvalidArgumentException if an expiry has passed, or is not a commit timestamp
   */
  public @Nullable Submitted checkExpiries(
      List<Mutation> mutations, long readTs, long millisOpen, Deadline deadline) {
    long at = now.getAsLong();
    long begun = LogTime.before(at, millisOpen);
    if (LogTime.before(begun, OLD_SNAPSHOT_MILLIS) > readTs
        && Expiry.anyEndedSince(readTs, mutations, at)) {
      return letTimePass(deadline);
    }
    Expiry.check(mutations, at);
    return null;
  }

  /*
   * In a group that has long been idle the newest snapshot is old, and so is an expiry that was
   * counted from its timestamp. The body runs again, on a fresh snapshot.
   */
  private Submitted letTimePass(Deadline deadline) {
    Submitted clock = submit(new Request.Clock(0), deadline);
    return new Submitted(
        deadline,
        (why, cause) -> {
          KvException end = clock.giveUp().because(why, cause);
          return end instanceof OutcomeUnknownException ? nothingWritten(end) : end;
        },
        clock
            .commit()
            .handle((passed, error) -> {
              if (error == null) {
                throw new StartTooOldException(passed.timestamp());
              }
              RuntimeException end = Waiting.forCaller(error);
              throw end instanceof OutcomeUnknownException ? nothingWritten(end) : end;
            }));
  }

  /* A caller that asked for the outcome of the clock entry would mistake it for its own. */
  private static KvException nothingWritten(RuntimeException ofClock) {
    return new UnavailableException("the group did not answer; nothing was written", ofClock);
  }

  Submitted submit(Request request, Deadline deadline) {
    return submit(request, Commands.request(request), deadline);
  }

  public Submitted submit(Request request, ByteString encoded, Deadline deadline) {
    PendingWrite write = carryOut(request, encoded, false, null, deadline);
    return new Submitted(deadline, write::giveUp, write.reply().thenApply(this::committed));
  }

  public Commit committed(Reply reply) {
    Commit commit = WriteResults.commit(reply.position(), reply.outcomes().get(0));
    noteOwn(commit.timestamp());
    return commit;
  }

  /** A write that was submitted here has committed. */
  public void noteOwn(long commitTs) {
    long _ = lastOwnCommitTs.accumulateAndGet(commitTs, Math::max);
  }

  /**
   * The newest commit of a plain write or a transaction that was submitted here; 0: none, or the
   * tail shows it. For a follower's transaction that is about to wait for it.
   */
  long ownCommitToAwait() {
    pipeline.awaitsOwnCommits();
    return arbiter().tail().isWhole() ? 0 : lastOwnCommitTs.get();
  }

  /**
   * Has the log carry out a request once, however often it is sent. Completes with the request's
   * outcome of any kind, or fails as {@link WritePipeline#write} does.
   */
  public PendingWrite carryOut(Request request, Deadline deadline) {
    return carryOut(request, null, deadline);
  }

  /**
   * As {@link #carryOut(Request, Deadline)}.
   *
   * @param callInDoubt see {@link WritePipeline#write}
   */
  public PendingWrite carryOut(
      Request request, @Nullable CompletableFuture<Boolean> callInDoubt, Deadline deadline) {
    // Encoded now: the caller may change its arrays later.
    return carryOut(request, Commands.request(request), false, callInDoubt, deadline);
  }

  /** As {@link #carryOut}, for a body that can run again: a mere prediction may refuse its run. */
  public PendingWrite commitRun(
      Request.OnePhase run, @Nullable CompletableFuture<Boolean> callInDoubt, Deadline deadline) {
    return carryOut(run, Commands.request(run), true, callInDoubt, deadline);
  }

  private PendingWrite carryOut(
      Request request,
      ByteString encoded,
      boolean isRun,
      @Nullable CompletableFuture<Boolean> callInDoubt,
      Deadline deadline) {
    if (StagedWrite.isNeeded(request, encoded, limits)) {
      return new StagedWrite(pipeline, limits, request, encoded, deadline)
          .begin(conditionOf(request), callInDoubt);
    }
    boolean mayBeRefused = isRun || !(request instanceof Request.OnePhase);
    return pipeline.write(encoded, conditionOf(request), mayBeRefused, callInDoubt, deadline);
  }

  /** See {@link GroupClient#urgently}. */
  CompletableFuture<Reply> urgently(Request request, Deadline deadline) {
    return pipeline.submit(WriteKind.URGENT, Commands.of(request), conditionOf(request), deadline);
  }

  private WritePipeline.Condition conditionOf(Request request) {
    int needed = request.level();
    return () -> level.obstacleTo(needed);
  }

  /** See {@link KnownLevel#obstacleTo}. */
  public Optional<KvException> obstacleTo(int needed) {
    return level.obstacleTo(needed);
  }

  /** Submits a batch of a lease, see {@link WriteKind#SIGN_OF_LIFE}. */
  public CompletableFuture<LeaseReply> lease(LeaseBatch batch, Deadline deadline) {
    Request request = new Request.Lease(batch);
    return pipeline
        .submit(WriteKind.SIGN_OF_LIFE, Commands.of(request), conditionOf(request), deadline)
        .thenApply(reply -> {
          if (reply.outcomes().get(0) instanceof Outcome.Leased leased) {
            return leased.reply();
          }
          throw new KvException("the group refused a lease operation: " + reply.outcomes().get(0));
        });
  }

  /** See {@link WritePipeline#throttle}. */
  public MoveThrottle throttle() {
    return pipeline.throttle();
  }

  public Arbiter arbiter() {
    return pipeline.arbiter();
  }

  public Scheduler scheduler() {
    return pipeline.scheduler();
  }

  /** The checks for this node's writes. */
  public ArgumentChecks checks() {
    return new ArgumentChecks(limits.valueBytes());
  }

  /** The checks for a lease's writes: its batches are never staged. */
  public ArgumentChecks leaseChecks() {
    return new ArgumentChecks(limits.entryValueBytes());
  }

  /** The longest value that is written in one piece. */
  int maxValueBytes() {
    return limits.valueBytes();
  }

  /*
   * Refuses to go on when the replica does not take calls any more. A large value does not count as
   * a call: it would otherwise throttle itself.
   */
  void checkServing() {
    lifecycle.checkQuietly();
  }

  Duration uploadTimeToLive() {
    return limits.uploadTimeToLive();
  }
}
