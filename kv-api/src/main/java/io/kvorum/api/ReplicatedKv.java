// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import io.kvorum.api.internal.KeyOwner;
import io.kvorum.api.internal.StoreInternals;
import io.kvorum.api.internal.call.DefaultRead;
import io.kvorum.api.internal.call.Preconditions;
import io.kvorum.api.internal.range.CallCursor;
import java.io.InputStream;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The replicated store: the key-value data, as a node or a client offers it through {@code kv()}.
 *
 * <p><b>Writes</b> return when they are durable on a majority of the replicas and applied on the
 * leader. Commit timestamps rise strictly in the order of the log.
 *
 * <p><b>Reads</b> are linearizable on every replica unless their {@link ReadOptions} say otherwise.
 * A linearizable read sees every write that any replica acknowledged before the call. On a replica,
 * the read runs on the local data; only a number is sent over the network.
 *
 * <p><b>Expiry.</b> A value with an expiry is gone within about a second after that time, on every
 * replica and for every kind of read. Give the value a time to live: {@link #put(byte[], byte[],
 * Duration)}. Where an expiry is given as a timestamp, add milliseconds times 65,536 to the
 * timestamp of a recent commit. An expiry that has already passed, or looks like a time in another
 * unit, is refused with an {@link InvalidArgumentException}.
 *
 * <p><b>Limits.</b> A key has 1 to {@value MvccStore#MAX_KEY_BYTES} bytes. A value has up to {@link
 * StoreOptions#maxValueBytes}, or any length as a stream. A call beyond a limit ends with an {@link
 * InvalidArgumentException} that names the limit. Reads accept the empty key and report it as
 * absent.
 *
 * <p><b>Deadlines.</b> No call waits longer than its timeout, which {@link #withTimeout} sets. For
 * a stream, count or removal of a {@link KvListing}, the timeout bounds each step. A write that
 * ends with {@link TryLaterException}, {@link ConflictException} or {@link
 * InvalidArgumentException} has changed nothing and never will. {@link KvException} shows how to
 * handle each of them. When its thread is interrupted, a call ends as at its deadline.
 *
 * <p><b>Exactly once.</b> If the response to a write is lost, because the leader changed or a
 * connection broke, the write is sent again until its deadline. The write takes effect at most
 * once, and the call returns its first outcome. If the deadline passes first, the call ends with
 * {@link OutcomeUnknownException}, which names the write. {@link #outcomeOf} then gives the final
 * answer, on any replica.
 *
 * <p><b>Threads.</b> All methods may be called from any thread. The documentation of {@linkplain
 * io.kvorum.api this package} covers interrupts, a close during a call, and the common pool.
 * Methods whose name ends in {@code Async} do not block. Calls that are under way at the same time
 * take effect in any order, even if one thread began them. Their futures complete with the same
 * exceptions. An error that is known at once, such as a bad argument or an overload, may be thrown
 * by the call itself. Dependent actions run on threads of the library, unless the caller names an
 * executor. These actions may wait for other calls; the library then starts more threads, up to
 * 1,024 on a node. {@code join} and {@code get} on a returned future need none of these threads, so
 * the deadline holds even when all of them wait. That is also true of maps, counters and guarded
 * stores. A call that runs as a transaction needs one thread for its body; without one, it ends at
 * its deadline with {@link UnavailableException}. As with any {@code CompletableFuture}, the
 * caller's thread runs an action that is added to a completed future, and a thread in {@code join}
 * or {@code get} may run one that depends on the call through another future, such as that of
 * {@code allOf}.
 *
 * <p><b>Wrappers.</b> Only Kvorum implements this interface. To record, delay or refuse calls,
 * extend {@link ForwardingKv}. Dynamic proxies and spies work too, if they pass on every abstract
 * method.
 *
 * <p><b>Arrays and lists</b> are copied before a call returns, even an asynchronous call, so you
 * may use them again at once. Returned arrays belong to the caller.
 *
 * <pre>{@code
 * Commit commit = kv.put(key, value); // durable on a majority of the replicas
 * byte[] newest = kv.get(key); // linearizable, on whichever replica
 * kv.write(List.of(Mutation.put(key, value), Mutation.delete(oldKey))); // both or none
 * List<KeyValue> users = kv.scan(KeyRange.prefix(prefix), 100);
 * CompletableFuture<Commit> deleted = kv.withTimeout(Duration.ofMinutes(1)).deleteAsync(key);
 * }</pre>
 */
public interface ReplicatedKv {

  /** The shortest {@code progressEvery} of a watch. */
  Duration SHORTEST_PROGRESS = Duration.ofMillis(100);

  /** The longest {@code progressEvery} of a watch. */
  Duration LONGEST_PROGRESS = Duration.ofDays(1);

  /** Writes one value. */
  Commit put(byte[] key, byte[] value);

  /**
   * Writes one value that expires some time after its commit, see {@link Mutation#put(byte[],
   * byte[], Duration)}.
   */
  default Commit put(byte[] key, byte[] value, Duration timeToLive) {
    return write(List.of(Mutation.put(key, value, timeToLive)));
  }

  /** Deletes one key, whether or not it exists. */
  Commit delete(byte[] key);

  /**
   * Deletes every key with the prefix, as one commit; the empty prefix deletes everything. If
   * several groups hold such keys, it takes many commits. A failure among them is an {@link
   * OutcomeUnknownException} without a request id: call it again.
   *
   * <p>Within one group the delete takes effect at once, for any number of keys, and the replicas
   * write the tombstones in the background. If the tombstones of 256 large deletes are still being
   * written, the next such delete blocks the group's writes until it completes. Unlike {@link
   * KvMap#clear}, this call does not check who owns the keys.
   */
  Commit deletePrefix(byte[] prefix);

  /**
   * Writes all mutations as one commit: all or none, at one timestamp, visible together. The last
   * mutation of a key wins.
   *
   * @param mutations at least one
   */
  Commit write(List<Mutation> mutations);

  /**
   * Writes mutations and applies updates as one commit. If the condition of an update does not
   * hold, nothing is written. Updates are applied in their order, so a key may have several. For
   * example, an {@code add} of -1 followed by a {@code compareAndDelete} of zero writes nothing
   * unless the result is 0. To remove a counter at zero, make two calls.
   *
   * <p>This is one log entry without a read before it. The call instead runs as a transaction, with
   * the same result, in each of these cases: it is guarded; it spans groups; it compares more than
   * 64 KiB; or {@code expireAfter} renews more than 64 KiB. Concurrent adds do not starve an {@code
   * add}, {@code min}, {@code max} or {@code expireAfter} there either. Such a write reads its
   * numbers after the commit, one key at a time, and throws {@link OutcomeUnknownException} if that
   * fails. With more than 1,024 updates, it reads its keys first and may conflict.
   *
   * <p>After an {@link OutcomeUnknownException}, {@link #outcomeOf} tells whether the write was
   * applied, but not the numbers that resulted. Watches and mirrors see an update as a put or
   * delete.
   *
   * @param mutations may be empty; no mutation may have the key of an update
   * @param updates at least one
   */
  default UpdateResult write(List<Mutation> mutations, List<Update> updates) {
    return new UpdateBody(mutations, updates).run(this);
  }

  /** Applies one update, see {@link #write(List, List)}. */
  default UpdateResult update(Update update) {
    Preconditions.notNull(update, "update");
    return write(List.of(), List.of(update));
  }

  /** As {@link #putStream(byte[], InputStream, long)}, for a value that never expires. */
  default Commit putStream(byte[] key, InputStream value) {
    return putStream(key, value, 0);
  }

  /**
   * As {@link #putStream(byte[], InputStream, long)}, for a value that expires some time after its
   * commit. However long the stream takes, the time to live begins when the value becomes visible.
   *
   * @param timeToLive as in {@link Mutation#put(byte[], byte[], Duration)}
   */
  Commit putStream(byte[] key, InputStream value, Duration timeToLive);

  /**
   * Writes a value of any length, read from a stream to its end. The value is sent in chunks of up
   * to 4 MiB, one after the other, and becomes visible as a whole with the returned commit. A value
   * of up to just under a MiB is written as by {@link #put(byte[], byte[])}. A longer value is a
   * <i>large value</i>: {@link #openStream} reads it, and {@link #get} only reports its length.
   *
   * <p>The timeout applies to each chunk, and for the last step that makes the value visible, not
   * for the whole call. When too many writes are in flight, a chunk waits, within its timeout. If
   * the stream fails or a chunk is not accepted in time, nothing becomes visible. Each replica
   * holds a few chunks in memory at a time.
   *
   * <p>A node can write several streams at once. Each stream buffers one chunk, even while its
   * source blocks. Together, these buffers may use half of the byte limit of {@code maxInFlight},
   * and at most 32 MiB. Further streams wait, and throw {@link OverloadedException} at their
   * timeout. While a node serves other calls, it pauses uploads for up to 75% of the time. A chunk
   * is resent after 30 seconds or twice the node's {@code requestTimeout}, whichever is longer. On
   * a slow disk, give each chunk more time with {@link #withTimeout}.
   *
   * <p>Identical chunks are stored once. The chunks of a failed upload are deleted within minutes,
   * or after the node's {@code uploadTimeToLive}, ten minutes by default, if the writer died. Those
   * of a deleted value are removed a few minutes after the retention has passed. This cleanup waits
   * while an earlier upload is running, or while a group with data on the node is not open.
   *
   * <p>There is no asynchronous version, because a thread must read the stream.
   *
   * @param value read in the caller's thread, and not closed
   * @param expireAt the timestamp from which the value is invisible; 0 for never
   * @throws java.io.UncheckedIOException if the stream fails
   * @throws UnavailableException also if a chunk was not accepted in time
   * @throws OutcomeUnknownException only from the last step
   */
  Commit putStream(byte[] key, InputStream value, long expireAt);

  /**
   * Runs a serializable transaction. The body reads one snapshot, and its writes are committed only
   * if nothing that it has read has changed since. On a conflict the body runs again on a newer
   * snapshot, until this call's timeout. So the body must change nothing except through its {@link
   * Transaction}. The body does not run again once the outcome of a commit is unknown.
   *
   * <p>While transactions conflict, any run of a body may read writes that are still being
   * committed. Its result or exception counts only if it commits on top of those writes; otherwise
   * the body runs again. A call that has lost waits for a turn on its keys, or fails with {@link
   * OverloadedException} if as many calls wait as {@code maxInFlight} allows. A call that keeps
   * losing reserves its keys and ranges. Younger transactions then wait until it has committed, and
   * plain writes wait for about two of its runs.
   *
   * <p>In the body, write to this store through the {@link Transaction} only. Any other write to
   * this store, or a transaction in a transaction, throws {@link IllegalStateException}. Stores of
   * other nodes may be written; each run of the body then writes again.
   *
   * <p>The commit also checks the reads that the body makes through this store, or a map or counter
   * of it. Such a read shows committed data, so it throws {@link IllegalStateException} if it meets
   * a key that the transaction has written before the read began. An asynchronous read, a cursor or
   * a stream counts if the body began it, up to the point that it has reached when the body ends.
   * So do the reads of the stages that depend on a future of the body, such as {@code thenCompose}.
   * These are not checked: a read that names its {@link ReadOptions}, any other read that another
   * thread begins, a page whose token was made outside the run, a mirror and a watch. If a run
   * writes nothing and must be repeated, the checked reads use the snapshot of the next run; a scan
   * across groups then needs all groups.
   *
   * <p>A body that writes nothing costs no log entry. A body that throws ends the transaction,
   * writes nothing, and the caller gets the same throwable: an exception, checked or not, or an
   * error. In both cases the leader first confirms that the body has read one linearizable state;
   * otherwise the body runs again. If no leader confirms the reads in time, the call ends with
   * {@link UnavailableException}, and the body's throwable is attached as a suppressed exception.
   *
   * @return the result of the body, from the run that was committed
   * @throws IllegalStateException if the body writes to this store outside its transaction, or
   *     another thread has called the transaction; nothing of the transaction is written
   * @throws WriteConflictException if the last run before the timeout ended with a conflict, or the
   *     call's turn on a contended key would come too late
   * @throws KeyLockedException if another transaction had locked or reserved a key at the timeout
   * @throws UnavailableException also if every run took longer than the node's retention, or if no
   *     leader confirmed in time the reads of a body that has thrown or written nothing
   * @throws OutcomeUnknownException if the transaction may or may not have committed
   */
  <T extends @Nullable Object> T transact(Function<Transaction, T> body);

  /**
   * Returns the final outcome of a write that ended with {@link OutcomeUnknownException}. Every
   * replica gives the same answer, until the answer becomes {@link RequestOutcome.Forgotten}. If
   * the write has not taken effect yet, this call makes sure that it never will.
   *
   * <p>The group keeps an <i>outcome record</i> for each node or client that writes; this record
   * makes writes exactly-once. The record holds outcomes in doubt while that node or client is
   * alive, and by default for an hour after it was last active. This is true for a killed process,
   * too. An outage of the group does not count towards that hour. A node's setting {@code
   * outcomeTimeToLive} changes this time. After more than a hundred thousand later writes a process
   * may forget older outcomes. {@code Forgotten} does not mean that nothing was written.
   *
   * @throws UnavailableException if the answer was not found before the deadline
   * @throws InvalidArgumentException if no write can have this id
   */
  RequestOutcome outcomeOf(RequestId id);

  /**
   * Returns the newest value, linearizable, or null if there is none. Unlike a read with {@link
   * ReadOptions#linearizable()}, it relies on clocks on a node with local reads, and joins the
   * reads of a transaction whose body calls it.
   */
  default byte @Nullable [] get(byte[] key) {
    return get(key, DefaultRead.OPTIONS);
  }

  /**
   * Returns the value that a read with these options sees, or null if there is none.
   *
   * @throws LargeValueException if it is a large value, see {@link #openStream}
   */
  byte @Nullable [] get(byte[] key, ReadOptions options);

  /** Returns whether the key has a value, linearizable; a large value counts, too. */
  default boolean exists(byte[] key) {
    return exists(key, DefaultRead.OPTIONS);
  }

  /**
   * Returns whether a read with these options sees a value of the key; a large value counts, too.
   */
  default boolean exists(byte[] key, ReadOptions options) {
    try {
      return get(key, options) != null;
    } catch (LargeValueException e) {
      return true;
    }
  }

  /**
   * Returns the time at which the value of a key expires, by the clock of the group; linearizable.
   * Empty if the key has no value, or its value never expires. {@link Update#expireAfter} changes
   * the expiry.
   */
  default Optional<Instant> expiryOf(byte[] key) {
    try (MvccCursor cursor = CallCursor.of(openCursor(KeyRange.only(key)))) {
      return MapFormat.expiry(cursor.next() ? cursor.expireAt() : 0);
    }
  }

  /** Returns the newest values of these keys, all from one linearizable state. */
  default List<KeyValue> getAll(Collection<byte[]> keys) {
    return getAll(keys, DefaultRead.OPTIONS);
  }

  /**
   * Returns the values of these keys, all from the state that the read sees, in the order of the
   * keys. A key without a value is left out. The entry of a large value holds its length only.
   */
  List<KeyValue> getAll(Collection<byte[]> keys, ReadOptions options);

  /**
   * Returns the timestamp of the newest state, linearizable, see {@link
   * #readTimestamp(ReadOptions)}.
   */
  default long readTimestamp() {
    return readTimestamp(ReadOptions.linearizable());
  }

  /**
   * Returns the read timestamp that a read with these options would use now. Any number of reads
   * with {@link ReadOptions#at} then see this one state, and a {@link #watch(KeyRange, long) watch}
   * after the timestamp continues from that state without a gap.
   */
  default long readTimestamp(ReadOptions options) {
    return readTimestamp(KeyRange.all(), options);
  }

  /**
   * As {@link #readTimestamp(ReadOptions)}, for reads and watches within a range. In a sharded
   * store this call needs only the groups that hold the range, and promises nothing about other
   * keys.
   */
  long readTimestamp(KeyRange range, ReadOptions options);

  /** As {@link #readTimestamp(KeyRange, ReadOptions)}, without waiting. */
  CompletableFuture<Long> readTimestampAsync(KeyRange range, ReadOptions options);

  /**
   * Opens a snapshot of the newest state, linearizable. The caller must close it.
   *
   * @throws OverloadedException if 10,000 snapshots are open in this node or client, or so many of
   *     a group's open snapshots are younger than a minute
   * @since 0.11
   */
  default KvSnapshot snapshot() {
    ReplicatedKv call = withOneDeadline();
    long newest = call.readTimestamp();
    return new KvSnapshot(newest, StoreInternals.of(call));
  }

  /**
   * As {@link #snapshot(long)}, for a past moment; see {@link ReadOptions#at(Instant)}.
   *
   * @throws InvalidArgumentException if the moment is in the future, or several groups held the
   *     keys then: each stamps its own part of a transaction, so no moment shows one state of them
   * @since 0.11
   */
  default KvSnapshot snapshot(Instant moment) {
    ReplicatedKv call = withOneDeadline();
    long timestamp = ((ReadOptions.At) ReadOptions.at(moment)).timestamp();
    if (StoreInternals.of(call).groupsAt(timestamp) > 1) {
      throw new InvalidArgumentException(
          "a moment is no consistent state of a store with several groups; call snapshot(), or pass"
              + " a timestamp that readTimestamp() has returned");
    }
    return call.snapshot(timestamp);
  }

  /**
   * Opens a snapshot of a past state. The caller must close it.
   *
   * @param timestamp as in {@link ReadOptions#at(long)}. In a sharded store, take it from {@link
   *     #readTimestamp()} or from another snapshot
   * @throws ReadTimestampCompactedException if the watermark has passed the timestamp
   * @since 0.11
   */
  default KvSnapshot snapshot(long timestamp) {
    ReplicatedKv call = withOneDeadline();
    // A read refuses a timestamp that this store has not had.
    var _ = call.exists(new byte[0], ReadOptions.at(timestamp));
    return new KvSnapshot(timestamp, StoreInternals.of(call));
  }

  /** Returns the newest value as a stream, linearizable, or null if there is none. */
  default @Nullable LargeValue openStream(byte[] key) {
    return openStream(key, DefaultRead.OPTIONS);
  }

  /**
   * Opens the value that a read with these options sees, of any length, or null if there is none.
   * The caller must close the stream. The timeout applies to the opening only.
   */
  @Nullable LargeValue openStream(byte[] key, ReadOptions options);

  /**
   * Returns the first {@code limit} keys of the range, ascending, all from one linearizable point.
   * Empty when {@code limit <= 0}.
   */
  default List<KeyValue> scan(KeyRange range, int limit) {
    return scan(range, limit, DefaultRead.OPTIONS);
  }

  /**
   * Returns the first {@code limit} keys of the range, ascending, all from the state the read sees.
   * The entry of a large value holds its length only.
   */
  List<KeyValue> scan(KeyRange range, int limit, ReadOptions options);

  /**
   * Returns the last {@code limit} keys of the range, descending, all from one linearizable point.
   */
  default List<KeyValue> reverseScan(KeyRange range, int limit) {
    return reverseScan(range, limit, DefaultRead.OPTIONS);
  }

  /**
   * Returns the last {@code limit} keys of the range, descending, all from the state the read sees.
   */
  List<KeyValue> reverseScan(KeyRange range, int limit, ReadOptions options);

  /** As {@link #openCursor(KeyRange, ReadOptions)}, linearizable. */
  default MvccCursor openCursor(KeyRange range) {
    return openCursor(range, DefaultRead.OPTIONS);
  }

  /** As {@link #openCursor(KeyRange, boolean, ReadOptions)}, in ascending order. */
  default MvccCursor openCursor(KeyRange range, ReadOptions options) {
    return openCursor(range, false, options);
  }

  /**
   * Opens a cursor before the first key of the range, for scans of any length. However long it is
   * open, the cursor sees the state at its {@link MvccCursor#readTimestamp}, and its memory does
   * not grow with the range. The caller must close it. The timeout applies to the opening only.
   */
  MvccCursor openCursor(KeyRange range, boolean reverse, ReadOptions options);

  /** Returns the entries of a range, to read in pages or as a stream, in either direction. */
  default KvListing<KeyValue> entries(KeyRange range) {
    Preconditions.notNull(range, "range");
    return KvListing.of(this, MapFormat.RAW, range);
  }

  /**
   * Publishes the commits that change something in a range, above a timestamp: first the commits
   * that this replica still retains, then new commits as it applies them. Commits arrive in the
   * order of their timestamps, each once and complete. To resume after a subscription has ended, on
   * this replica or another, begin after the last event's timestamp; nothing is then left out or
   * repeated. {@link CommitEvent} shows a subscriber.
   *
   * <p>Events are read from the store when the subscriber requests them, so a slow subscriber
   * blocks nothing and costs no memory. If the watermark overtakes the subscriber, the subscription
   * ends with {@link ReadTimestampCompactedException}; then scan at a newer timestamp, and watch
   * after that timestamp. The node calls a subscriber on one of its threads, one signal after the
   * other. A subscriber that throws is cancelled, and the log says why. Expiry produces no event;
   * {@link Change.Put#expireAt} announces the expiry in advance.
   *
   * <p>A watch may lag behind a linearizable read, but shows only commits that are durable on a
   * majority. A subscriber that blocks delays only its own events, but occupies a shared thread. An
   * idle watch waits through an outage without an error. Once its node or client can read the range
   * again, the watch either delivers the events that it has missed, or fails. It does not hang,
   * even after its group has changed members, or was restored, recovered or retired.
   *
   * <p>A restore or a recovery leaves later commits out. A watch after such a commit ends with
   * {@link ReadTimestampCompactedException}, too, and so does a read at its timestamp. The same
   * holds for a timestamp that is older than the group. The check only compares times, so it cannot
   * recognize a commit that the old cluster has made after the new one started: stop the old
   * cluster first. In a new group, the check begins once every member has responded and the group's
   * history has an id.
   *
   * <p>The same exception follows a return of all disks to snapshots. Each replica notes the time
   * between the last commit that it has stored and its start, and refuses a watch that starts in
   * that time. So start a watch at a timestamp that a read or an event of its own range has given
   * you, or at that of a commit of the same store, and not at one from a clock. A replica that gets
   * its data from another one after that start lacks the note. A sharded store accepts the
   * timestamp of a commit that another of its groups still has; if it must ask a group that does
   * not answer, the watch ends with {@link UnavailableException}.
   *
   * <p>This call only checks its arguments. A subscription ends with onError: {@link
   * ReadTimestampCompactedException}; {@link OverloadedException} when too many are open on this
   * replica; {@link UnavailableException} when the node closes, when the replica has left the node,
   * or, at a client, when no member sends the next events within ten seconds; {@link
   * StoreFailedException} when the node fails; {@link IllegalArgumentException} after a request for
   * less than 1. A subscription never completes. A replica that refuses a subscription signals the
   * error before {@code subscribe} returns, in the calling thread.
   *
   * @param range only changes of these keys are published
   * @param afterTs 0 for all commits. If some are compacted, a {@link WatchSubscriber} is told so
   *     and gets the rest; any other subscriber gets the error. The timestamp may lie above the
   *     newest commit, and the watch then begins at that timestamp
   */
  Flow.Publisher<CommitEvent> watch(KeyRange range, long afterTs);

  /**
   * As {@link #watch(KeyRange, long)}, and also reports progress while nothing changes in the
   * range. An event without changes says that the subscriber has seen everything in the range up to
   * its timestamp. A watch of a quiet range can then resume after that timestamp, although the
   * watermark has passed the last change there. A progress event counts towards the requested
   * number, as any other event does.
   *
   * @param progressEvery the shortest time between an event and a progress event, from {@link
   *     #SHORTEST_PROGRESS} to {@link #LONGEST_PROGRESS}. Choose less than the retention. Nothing
   *     is reported while nothing is committed
   */
  Flow.Publisher<CommitEvent> watch(KeyRange range, long afterTs, Duration progressEvery);

  /** See {@link #put(byte[], byte[])}. */
  CompletableFuture<Commit> putAsync(byte[] key, byte[] value);

  /** See {@link #put(byte[], byte[], Duration)}. */
  default CompletableFuture<Commit> putAsync(byte[] key, byte[] value, Duration timeToLive) {
    return writeAsync(List.of(Mutation.put(key, value, timeToLive)));
  }

  /** See {@link #delete}. */
  CompletableFuture<Commit> deleteAsync(byte[] key);

  /** See {@link #deletePrefix}. */
  CompletableFuture<Commit> deletePrefixAsync(byte[] prefix);

  /** See {@link #write(List)}. */
  CompletableFuture<Commit> writeAsync(List<Mutation> mutations);

  /** See {@link #write(List, List)}. */
  default CompletableFuture<UpdateResult> writeAsync(
      List<Mutation> mutations, List<Update> updates) {
    return new UpdateBody(mutations, updates).runAsync(this);
  }

  /** See {@link #update}. */
  default CompletableFuture<UpdateResult> updateAsync(Update update) {
    Preconditions.notNull(update, "update");
    return writeAsync(List.of(), List.of(update));
  }

  /**
   * See {@link #transact}. The body runs on a thread of the library, as callbacks do. No thread
   * waits for the commit.
   */
  <T extends @Nullable Object> CompletableFuture<T> transactAsync(Function<Transaction, T> body);

  /** See {@link #outcomeOf}. */
  CompletableFuture<RequestOutcome> outcomeOfAsync(RequestId id);

  /** See {@link #get(byte[])}. */
  default CompletableFuture<byte @Nullable []> getAsync(byte[] key) {
    return getAsync(key, DefaultRead.OPTIONS);
  }

  /** See {@link #get(byte[], ReadOptions)}. */
  CompletableFuture<byte @Nullable []> getAsync(byte[] key, ReadOptions options);

  /** See {@link #scan(KeyRange, int)}. */
  default CompletableFuture<List<KeyValue>> scanAsync(KeyRange range, int limit) {
    return scanAsync(range, limit, DefaultRead.OPTIONS);
  }

  /** See {@link #scan(KeyRange, int, ReadOptions)}. */
  CompletableFuture<List<KeyValue>> scanAsync(KeyRange range, int limit, ReadOptions options);

  /** See {@link #reverseScan}. */
  CompletableFuture<List<KeyValue>> reverseScanAsync(
      KeyRange range, int limit, ReadOptions options);

  /**
   * Returns the keys with this prefix as a map with keys and values of your own types. It costs
   * nothing to create.
   *
   * <p>With its first write, the map enters the store's register of owners. From then on, no other
   * map, table, queue, counter or sequence may lie around or within its prefix, as long as it has
   * keys. A map that would break this rule throws {@link InvalidArgumentException} from its writes,
   * removals and listings. Maps with equal prefixes are one map. Counters and sequences may lie
   * within a map from text to {@link Codec#int64}, and are then its entries.
   *
   * @param prefix the beginning of all keys of the map, such as "users/"; end it with a separator
   */
  default <K, V> KvMap<K, V> map(String prefix, Codec<K> keys, Codec<V> values) {
    return new KvMap<>(this, new MapFormat<>(prefix, keys, values).registeredIn(this, false));
  }

  /**
   * As {@link #map}, for a prefix that overlaps the keys of another owner. Use it to read maps that
   * are stored so, and to copy them apart. The outer map shows the entries of the inner one too,
   * and refuses {@link KvMap#clear}. Nothing else is refused, not even a record with reordered
   * components. Once this map has written, its prefix refuses no neighbour either, until it is
   * empty and the register has forgotten it.
   *
   * @since 0.11
   */
  default <K, V> KvMap<K, V> overlappingMap(String prefix, Codec<K> keys, Codec<V> values) {
    return new KvMap<>(this, new MapFormat<>(prefix, keys, values).registeredIn(this, true));
  }

  /**
   * For the keys that a table, a queue or Kvorum itself owns: a map that the register of owners
   * neither checks nor notes.
   *
   * @hidden
   */
  default <K, V> KvMap<K, V> unregisteredMap(String prefix, Codec<K> keys, Codec<V> values) {
    return new KvMap<>(this, new MapFormat<>(prefix, keys, values));
  }

  /**
   * Returns the counter in one key. It costs nothing to create. Its first add enters it in the
   * register of owners, see {@link #map}.
   *
   * @param name its key, in UTF-8
   */
  default Counter counter(String name) {
    return Counter.of(this, KeyOwner.Kind.COUNTER, name);
  }

  /**
   * Returns a source of unique numbers. No map can clear its key, see {@link #map}.
   *
   * @param name the key of its counter, in UTF-8
   * @param blockSize how many numbers one write reserves, 1 or more
   */
  default Sequence sequence(String name, int blockSize) {
    return new Sequence(Counter.of(this, KeyOwner.Kind.SEQUENCE, name), blockSize);
  }

  /**
   * Returns a view of this store whose writes commit only if the guard still holds at the commit.
   * For example, the guard of a lock holds as long as no other holder has the lock. The guard is
   * evaluated in the order of the log, so this is true however late a write arrives.
   *
   * <p>A guarded write costs what a transaction costs. {@link #deletePrefix} and {@link #putStream}
   * cannot be guarded and throw UnsupportedOperationException: write a stream under a new key, then
   * put the name of that key.
   */
  default ReplicatedKv guardedBy(Guard guard) {
    Preconditions.notNull(guard, "guard");
    return new GuardedKv(this, guard);
  }

  /**
   * Returns whether a running transaction reads and writes this store, through whichever replica.
   * Each group is a store of its own, and so is the sharded store. Call it in the body of the
   * transaction.
   */
  boolean owns(Transaction transaction);

  /** Returns a view of this store with a different timeout for each call, from 1 ms to 1 hour. */
  ReplicatedKv withTimeout(Duration timeout);

  /**
   * Returns a view of this store whose calls all end within one timeout from now.
   *
   * @hidden
   */
  ReplicatedKv withOneDeadline();

  /**
   * Returns the guards of this view, the innermost first.
   *
   * @hidden
   */
  List<Guard> guards();

  /**
   * Leads to the node or client behind any number of wrappers. Call {@link StoreInternals#of}.
   *
   * @hidden
   */
  StoreInternals internals();
}
