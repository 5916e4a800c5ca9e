// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client;

import io.kvorum.api.Commit;
import io.kvorum.api.KeyRange;
import io.kvorum.api.Mutation;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.UnavailableException;
import io.kvorum.raft.internal.client.group.GroupClient;
import io.kvorum.raft.internal.client.group.GroupReads;
import io.kvorum.raft.internal.client.group.GroupWrites;
import io.kvorum.raft.internal.client.group.GroupWrites.Submitted;
import io.kvorum.raft.internal.client.txn.TransactionBackend;
import io.kvorum.raft.internal.group.read.NarrowTimestamp;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Waiting;
import java.io.InputStream;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/** One version of a store's routes: which groups hold which keys. Thread-safe. */
public interface Routing {

  /** Keys of one group. */
  record Piece(KeyRange keys, Target target, GroupReads reads) {}

  /** A group that gets writes. */
  interface Target {

    GroupClient access();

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

    /** Whether this node has a replica of the group. */
    boolean isLocal();

    /** Finds a timestamp for some keys of a scope in this group. It can be widened to the scope. */
    CompletableFuture<NarrowTimestamp> confirm(
        KeyRange scope, List<KeyRange> keys, ReadOptions options, Deadline deadline);

    /** Makes sure that the group holds a key, before a stream is read that cannot be read again. */
    void checkOwns(byte[] key, Deadline deadline);

    /** See {@link GroupWrites#stream}. */
    default Commit stream(
        Mutation.Put put,
        InputStream value,
        @Nullable LongSupplier unchangedSince,
        Consumer<byte[]> buffered,
        Duration timeout) {
      return writes().stream(put, value, unchangedSince, buffered, timeout);
    }
  }

  /** The group that holds a key now. */
  Target targetOf(byte[] key);

  /** The group that holds all these keys; null if they are of several. */
  @Nullable Target soleTarget(List<Mutation> mutations);

  /** The names of the groups that hold a range now, in the order of the keys. */
  List<String> groupsOf(KeyRange range);

  /** The writes of a group that this version or an earlier one has named. */
  GroupWrites writesOf(String group);

  /** The reads of the group that can answer for a key. */
  GroupReads readsOf(byte[] key, ReadOptions options);

  /** The groups and reads for a range, in the order of the keys. */
  List<Piece> pieces(KeyRange range, ReadOptions options);

  /** Finds one timestamp at which the groups of some ranges together show one state of them. */
  CompletableFuture<Long> timestampOf(List<KeyRange> keys, ReadOptions options, Deadline deadline);

  /**
   * Waits for a consistent snapshot of some ranges. The result tells, for a key in these ranges,
   * the timestamp at which its group shows that snapshot.
   */
  default ToLongFunction<byte[]> snapshotOf(
      List<KeyRange> keys, ReadOptions options, Deadline deadline) {
    long ts =
        Waiting.until(deadline, timestampOf(keys, options, deadline), UnavailableException::new);
    return key -> ts;
  }

  /** Runs the transactions of these groups. */
  TransactionBackend<?, ?> backend();
}
