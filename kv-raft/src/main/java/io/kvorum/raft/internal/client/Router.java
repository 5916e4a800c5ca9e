// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client;

import io.kvorum.api.Commit;
import io.kvorum.api.CommitEvent;
import io.kvorum.api.KeyRange;
import io.kvorum.api.Mutation;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.RequestId;
import io.kvorum.api.RequestOutcome;
import io.kvorum.raft.internal.client.GroupWrites.Submitted;
import io.kvorum.raft.internal.read.TimestampSource;
import io.kvorum.raft.internal.runtime.Deadline;
import java.io.InputStream;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/** Tells a {@link KvClient} which groups hold which keys. Thread-safe. */
public interface Router {

  /** One version of the routes. */
  interface Routing {

    /** The group that holds a key now. */
    Target targetOf(byte[] key);

    /** The group that holds all these keys; null if they are of several. */
    @Nullable Target soleTarget(List<Mutation> mutations);

    /** The reads of the group that can answer for a key. */
    GroupReads readsOf(byte[] key, ReadOptions options);

    /** The groups and reads for a range, in the order of the keys. */
    List<Piece> pieces(KeyRange range, ReadOptions options);

    /**
     * Waits for a consistent snapshot of some ranges. The result tells, for a key in these ranges,
     * the timestamp at which its group shows that snapshot.
     */
    ToLongFunction<byte[]> snapshotOf(List<KeyRange> keys, ReadOptions options, Deadline deadline);
  }

  /** Keys of one group. */
  record Piece(KeyRange keys, Target target, GroupReads reads) {}

  /** A group that gets writes. */
  interface Target {

    GroupWrites writes();

    GroupReads reads();

    /**
     * Submits a write, and names it as the whole store does.
     *
     * @param way submits the write once
     * @param waitsForLocks whether the write must be sent again while a transaction locks one of
     *     its keys
     */
    Submitted submit(Function<Deadline, Submitted> way, boolean waitsForLocks, Deadline deadline);

    /** Makes sure that the group holds a key, before a stream is read that cannot be read again. */
    void checkOwns(byte[] key, Deadline deadline);

    /** See {@link GroupWrites#stream}. */
    Commit stream(Mutation.Put put, InputStream value, Duration timeout);
  }

  /** Makes a call in this thread, and again while a group answers that its keys have moved. */
  <T extends @Nullable Object> T call(Deadline deadline, Function<Routing, T> call);

  /** The asynchronous form of {@link #call}. */
  <T extends @Nullable Object> CompletableFuture<T> callAsync(
      Deadline deadline, Function<Routing, CompletableFuture<T>> call);

  /** Whether a write may be sent again after an asynchronous call has returned. */
  boolean resends();

  /** The router of an asynchronous write that begins now. */
  default Router ofAsyncWrite() {
    return this;
  }

  /** Finds one timestamp at which the groups of a range together show one state of it. */
  TimestampSource timestamps();

  /** Completes on a thread that must not be held up. */
  CompletableFuture<RequestOutcome> outcomeOf(RequestId id, Deadline deadline);

  /** See {@link GroupClient#watch}. */
  Flow.Publisher<CommitEvent> watch(KeyRange range, long afterTs, @Nullable Duration progressEvery);

  Transactions transactions();

  StoreLeases leases();

  /** The prefixes of the maps that were created on this store. */
  MapPrefixes prefixes();
}
